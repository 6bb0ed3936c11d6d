use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::Code;
use shop::ids::OrderId;
use shop::order::{Contact, CorrectContact, Order};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::user::Address;
use utoipa::ToSchema;

use crate::user::{read_email, read_phone, read_recipient_address};
use crate::{Checks, from_value, merge_patch};

/// The fields that `PATCH /admin/v1/orders/{id}/contact` can change with a merge patch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ContactPatch {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    #[schema(value_type = Option<String>)]
    pub phone: Private<Option<String>>,
    #[schema(value_type = Option<Address>)]
    pub shipping_address: Private<Option<Address>>,
    #[schema(value_type = Option<Address>)]
    pub billing_address: Private<Option<Address>>,
    /// Accepts an address for which the shipping would differ, or for which the tax provider may have other local rates.
    /// The order's amounts never change.
    pub keep_amounts: bool,
}

impl ContactPatch {
    /// Returns the command for a patch of the order that was read at this revision.
    pub fn command(order: OrderId, current: &Order, patch: Value) -> Result<CorrectContact, Rejection> {
        let Some(Private(old)) = &current.personal else {
            let detail = format!("the personal data of order {} is erased", current.number);
            return Err(Rejection::new(Code::Conflict, detail));
        };
        let before = json!({
            "email": old.email, "phone": old.phone,
            "shipping_address": old.shipping_address, "billing_address": old.billing_address,
        });
        let new: Self = from_value(merge_patch(before, patch))?;
        let mut checks = Checks::new();
        // What is not changed stays as it is, even if today's checks would refuse it.
        let mut address = |pointer: &str, new: Option<Address>, old: &Option<Address>| {
            let is_pickup = pointer == "/shipping_address" && current.pickup().is_some();
            if new == *old {
                new
            } else {
                new.map(|typed| read_recipient_address(&mut checks, pointer, &typed, is_pickup))
            }
        };
        let shipping_address = address("/shipping_address", new.shipping_address.0, &old.shipping_address);
        let billing_address = address("/billing_address", new.billing_address.0, &old.billing_address);
        let country =
            shipping_address.as_ref().or(billing_address.as_ref()).map(|address| address.country.as_str());
        let phone = match new.phone.0 {
            Some(typed) if old.phone.as_ref() != Some(&typed) => {
                Some(read_phone(&mut checks, "/phone", &typed, country))
            }
            unchanged => unchanged,
        };
        let email = if new.email.0 == old.email {
            new.email.0
        } else {
            read_email(&mut checks, "/email", &new.email.0)
        };
        checks.finish()?;
        let contact = Private(Contact { email, phone, shipping_address, billing_address });
        Ok(CorrectContact { order, if_revision: current.revision, contact, keep_amounts: new.keep_amounts })
    }
}
