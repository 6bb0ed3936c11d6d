//! Deletes the dry runs of customers and past orders when somebody is erased. Their files can name anybody in any encoding,
//! so all of them go.

use shop::Code;
use shop::ids::JobId;
use shop::import::{ErasePreview, Imports};
use shop::job::job;
use shop::version::ERASED_MENTIONS_SINCE;
use shopnode_files::import::{ContentKind, ImportOptions};
use shopnode_gateway::{Call, Problem};
use storage::{Fault, Read, Span, View};

/// The most imports that are searched, newest first. A dry run is kept for one day.
const MAX_SEARCHED: usize = 10_000;
/// The most commands of one request.
const MAX_STEPS: usize = 100;

/// Returns the newest dry run that has personal data.
pub(crate) fn personal_preview(view: &View<'_>) -> Result<Option<JobId>, Fault> {
    for entry in view.scan(Span::<Imports>::all().reversed()).take(MAX_SEARCHED) {
        let (id, import) = entry?;
        if job(view, id)?.is_some_and(|job| job.dry_run)
            && matches!(ImportOptions::of(&import)?.kind, Some(ContentKind::Customers | ContentKind::Orders))
        {
            return Ok(Some(id));
        }
    }
    Ok(None)
}

/// Deletes all such dry runs. Below their active version, they are left to expire.
pub(crate) async fn erase_previews(call: &Call) -> Result<(), Problem> {
    if call.app.health.active_version() < ERASED_MENTIONS_SINCE {
        return Ok(());
    }
    let mut next = call.read(|view| Ok(personal_preview(view)?)).await?.value;
    for _ in 0..MAX_STEPS {
        let Some(id) = next else { return Ok(()) };
        let done = call.execute_further(ErasePreview { id }).await?;
        next = call.read_after(done.index, |view| Ok(personal_preview(view)?)).await?.value;
    }
    let detail = "there are too many import previews to erase in one request: repeat it to erase the rest";
    Err(Problem::new(Code::OutcomeUnknown, detail).retry_after(1))
}
