//! Routes for the audit trail, for staff.

use http::StatusCode;
use shop::audit::{SetRetention, queries};
use shop::user::Scope;
use shopnode_api_types::audit::{AuditChangeView, AuditEntryDetail, AuditEntryView, AuditRetention};
use shopnode_app::audit::{entry_not_found, list_entries, undo_change};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListAudit, async |call, query| list_entries(&call, query).await?.answer());
    api.add(op::GetAuditEntry, async |call, index| {
        let seen = call.read(move |view| {
            let (entry, changes) = queries::entry(view, index)?.ok_or_else(|| entry_not_found(index))?;
            let entry = AuditEntryView::of(view, index, &entry)?;
            let changes = changes.iter().map(AuditChangeView::of).collect::<Result<_, _>>()?;
            Ok(AuditEntryDetail { entry, changes })
        });
        seen.await?.answer()
    });
    api.add(op::UndoAuditEntry, async |call, index| Ok(undo_change(&call, index).await?.no_content()));
    api.add(op::GetAuditRetention, async |call, ()| {
        call.read(|view| Ok(AuditRetention { days: queries::retention(view)?.days })).await?.answer()
    });
    api.add(op::PutAuditRetention, async |call, body| {
        // A shorter time deletes entries.
        call.require(Scope::AuditRead)?;
        let days = body.value.days;
        call.execute(SetRetention { days }, body.fingerprint)
            .await?
            .answer(StatusCode::OK, &AuditRetention { days })
    });
}
