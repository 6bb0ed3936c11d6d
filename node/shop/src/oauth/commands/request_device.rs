use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{ClientId, GrantId};
use crate::oauth::device::sweep;
use crate::oauth::{DeviceRequest, DeviceRequests, DeviceRequestsByCode, Outcome, registered};
use crate::rejection::{Halt, Rejection};
use crate::user::Scopes;

/// Stores the request of a device that shows a code (RFC 8628, section 3.1).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestDevice {
    pub client: ClientId,
    pub scopes: Scopes,
    /// The tag of the code that the device shows.
    pub code: [u8; 32],
}

impl Execute for RequestDevice {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if registered(&*ctx.tx, self.client)?.is_none() {
            return Err(Rejection::new(Code::GrantInvalid, "the app no longer exists").into());
        }
        sweep(ctx.tx, ctx.now)?;
        if ctx.tx.contains::<DeviceRequestsByCode>(&self.code)? {
            return Err(
                Rejection::new(Code::AlreadyExists, "another device is already using this code").into()
            );
        }
        let id = GrantId::fresh(&mut ctx.ids);
        let request =
            DeviceRequest { client: self.client, scopes: self.scopes, code: self.code, answer: None };
        ctx.tx.insert::<DeviceRequests>(&id, &request)?;
        ctx.tx.put::<DeviceRequestsByCode>(&self.code, &id)?;
        Ok(Outcome::DeviceWaits { id }.into())
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::RequestDevice;
    use crate::ids::{ClientId, GrantId};
    use crate::oauth::commands::fixtures::{create_app, grant_bench, granted, web_app};
    use crate::oauth::{
        AnswerDevice, DEVICE_MILLIS, DeviceAnswer, DeviceRequests, DeviceRequestsByCode, Outcome, Person,
        RedeemDevice,
    };
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{create_customer, personal};
    use crate::user::{Scope, Scopes, UpdateCustomer};

    fn request(harness: &mut Harness, client: ClientId, code: u8) -> GrantId {
        let scopes = Scopes::of(&[Scope::OpenId, Scope::OfflineAccess]);
        match harness.ok(RequestDevice { client, scopes, code: [code; 32] }) {
            crate::Outcome::Grant(Outcome::DeviceWaits { id }) => id,
            other => panic!("{other:?}"),
        }
    }

    fn refused(harness: &mut Harness, command: impl Into<crate::Command>) -> &'static str {
        harness.refused(command).code.as_str()
    }

    #[test]
    fn a_device_gets_what_the_person_has_allowed() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let other = create_app(&mut harness, web_app());
        let person = Person::Customer(create_customer(&mut harness, None, "ada@example.com"));
        let id = request(&mut harness, client, 7);
        let scopes = Scopes::default();
        assert_eq!(refused(&mut harness, RequestDevice { client, scopes, code: [7; 32] }), "already_exists");
        assert_eq!(refused(&mut harness, RedeemDevice { id, client }), "grant_invalid");
        let allowed = DeviceAnswer::Allowed { person, signed_in_at: harness.now() };
        assert_eq!(refused(&mut harness, AnswerDevice { code: [8; 32], answer: allowed }), "grant_invalid");
        harness.ok(AnswerDevice { code: [7; 32], answer: allowed });
        let again = AnswerDevice { code: [7; 32], answer: DeviceAnswer::Refused };
        assert_eq!(refused(&mut harness, again), "grant_invalid", "an answer is final");

        assert_eq!(refused(&mut harness, RedeemDevice { id, client: other }), "grant_invalid");
        let (opened, grant) = granted(harness.ok(RedeemDevice { id, client }));
        assert_eq!((opened, grant.person, grant.number), (id, person, 1));
        assert_eq!(granted(harness.ok(RedeemDevice { id, client })).1, grant, "a lost answer");
        assert_eq!(harness.view().scan::<DeviceRequests>(Span::all()).count(), 0);
    }

    #[test]
    fn a_refusal_and_the_time_end_a_request() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let id = request(&mut harness, client, 7);
        harness.ok(AnswerDevice { code: [7; 32], answer: DeviceAnswer::Refused });
        assert_eq!(refused(&mut harness, RedeemDevice { id, client }), "grant_invalid");
        let late = request(&mut harness, client, 8);
        harness.pass_millis(DEVICE_MILLIS);
        let answer = DeviceAnswer::Refused;
        assert_eq!(refused(&mut harness, AnswerDevice { code: [8; 32], answer }), "grant_invalid");
        assert_eq!(refused(&mut harness, RedeemDevice { id: late, client }), "grant_invalid");
        request(&mut harness, client, 9);
        assert_eq!(harness.view().scan::<DeviceRequests>(Span::all()).count(), 1, "old ones go");
        assert_eq!(harness.view().scan::<DeviceRequestsByCode>(Span::all()).count(), 1);
    }

    #[test]
    fn a_sign_out_ends_what_a_device_has_not_fetched_yet() {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let customer = create_customer(&mut harness, None, "ada@example.com");
        let id = request(&mut harness, client, 7);
        let person = Person::Customer(customer);
        let signed_in_at = harness.now();
        harness.ok(AnswerDevice { code: [7; 32], answer: DeviceAnswer::Allowed { person, signed_in_at } });
        let personal = personal("other@example.com");
        harness.ok(UpdateCustomer { id: customer, client: None, if_revision: 1, personal });
        assert_eq!(refused(&mut harness, RedeemDevice { id, client }), "grant_invalid");
    }
}
