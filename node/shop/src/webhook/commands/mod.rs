//! The commands of webhook endpoints, one file each.

mod create;
mod delete;
mod replay;
mod report;
mod resend;
mod rotate_secret;
mod update;

use crate::ids::WebhookId;
use crate::webhook::{Endpoint, Progress, endpoint};
use crate::{Code, Ctx, Halt, Rejection};

crate::commands! {
    "webhook":
    "create" => create::CreateWebhook { adds_data: true, audited: true, restore: Discard, since: 9, summary: "created a webhook endpoint" },
    "update" => update::UpdateWebhook { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "changed a webhook endpoint" },
    "delete" => delete::DeleteWebhook { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "deleted a webhook endpoint" },
    "rotate_secret" => rotate_secret::RotateWebhookSecret { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "replaced a webhook secret" },
    "resend" => resend::ResendWebhook { adds_data: false, audited: false, restore: Discard, since: 9 },
    "replay" => replay::ReplayWebhook { adds_data: false, audited: false, restore: Discard, since: 9 },
    "report" => report::ReportDeliveries { adds_data: false, audited: false, restore: Discard, since: 9 },
}

fn find(ctx: &Ctx<'_, '_>, id: WebhookId) -> Result<(Endpoint, Progress), Halt> {
    endpoint(&*ctx.tx, id)?.ok_or_else(|| Rejection::new(Code::NotFound, "webhook endpoint not found").into())
}
