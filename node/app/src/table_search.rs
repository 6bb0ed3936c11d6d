//! Searches a whole table that has no index for the question.

use shop::Code;
use shopnode_gateway::{Call, Problem};
use storage::{Fault, Read, Span, Table, View};

/// Reading a large table takes seconds, in which a rush of orders could expire a single view.
const RECORDS_PER_VIEW: usize = 500;
const MAX_RECORDS: usize = 5_000_000;

/// Returns what `pick` makes of the records, from the last key to the first. It fails rather than skip any.
pub(crate) async fn search_table<T: Table, R: Send + 'static>(
    call: &Call,
    pick: impl Fn(&View<'_>, T::Key, T::Value) -> Result<Option<R>, Fault> + Clone + Send + 'static,
) -> Result<Vec<R>, Problem> {
    let mut found = Vec::new();
    let mut span = Span::<T>::all().reversed();
    for page in 0..MAX_RECORDS / RECORDS_PER_VIEW {
        let pick = pick.clone();
        let read = move |view: &View<'_>| {
            let mut picked = Vec::new();
            let mut rest = None;
            for (count, entry) in (1..=RECORDS_PER_VIEW).zip(view.scan(span)) {
                let (key, value) = entry?;
                rest = (count == RECORDS_PER_VIEW).then(|| Span::<T>::all().reversed().resume_after(&key));
                picked.extend(pick(view, key, value)?);
            }
            Ok::<_, Problem>((picked, rest))
        };
        let seen = if page == 0 { call.read(read).await } else { call.app.read_local(read).await };
        let (picked, rest) = seen?.value;
        found.extend(picked);
        let Some(rest) = rest else { return Ok(found) };
        span = rest;
    }
    let detail = format!("the request is incomplete, because {} has too many records to search", T::NAME);
    Err(Problem::new(Code::LimitReached, detail))
}
