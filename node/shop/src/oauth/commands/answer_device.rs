use serde::{Deserialize, Serialize};

use super::open::begin;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::oauth::{DeviceAnswer, DeviceRequests, device_by_code};
use crate::rejection::{Halt, Rejection};

/// Stores what a person has answered to a device. The answer is final.
///
/// An allowed device has its grant from now on. So whatever signs the person out of all apps ends it too, before the device has
/// asked for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerDevice {
    /// The tag of the code that the person has typed.
    pub code: [u8; 32],
    pub answer: DeviceAnswer,
}

impl Execute for AnswerDevice {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some((id, mut request)) = device_by_code(&*ctx.tx, self.code, ctx.now)? else {
            return Err(Rejection::new(
                Code::GrantInvalid,
                "no device is waiting for approval with this code",
            )
            .into());
        };
        if let DeviceAnswer::Allowed { person, signed_in_at } = self.answer {
            begin(ctx, id, person, (request.client, request.scopes), signed_in_at)?;
        }
        request.answer = Some(self.answer);
        ctx.tx.put::<DeviceRequests>(&id, &request)?;
        Ok(crate::Outcome::Done)
    }
}
