//! `If-Match` and `ETag` (RFC 9110, section 13.1.1) for the operations whose handlers do not deal with them.

use std::sync::Arc;

use http::header::IF_MATCH;
use shop::Code;
use shop::audit::UndoChange;
use shop::precondition::Precondition;
use shopnode_api_types::IfMatch;
use shopnode_gateway::{Call, Problem, Tagged, expected_revision};

use super::resources::resource;
use crate::adapter::{Handler, Received};

/// Wraps the handler of a write.
pub fn checked(path: &'static str, handler: Handler) -> Handler {
    Arc::new(move |mut received: Received| {
        if !received.call.headers.contains_key(IF_MATCH) {
            return handler(received);
        }
        let handler = Arc::clone(&handler);
        Box::pin(async move {
            let id = received.ids.as_slice().first().map(String::as_str);
            received.call = check(received.call.clone(), path, id).await?;
            handler(received).await
        })
    })
}

/// Wraps the handler of a read.
pub fn tagged(path: &'static str, handler: Handler) -> Handler {
    Arc::new(move |mut received: Received| {
        let handler = Arc::clone(&handler);
        Box::pin(async move {
            let id = received.ids.as_slice().first().map(String::as_str);
            let resource = resource(&received.call, path, id).await?.ok_or_else(no_tag)?;
            // The tag is read first. If it were newer than the body, a write could undo a change that its sender never saw.
            let revision = received.call.read_records(|view| Ok(resource.revision(view)?)).await?.value;
            received.call = received.call.local();
            handler(received).await?.tagged(revision)
        })
    })
}

/// Returns the call with its precondition. Apply decides, but a handler may call a provider first, or submit nothing.
/// So a tag that is stale already is refused here.
async fn check(call: Call, path: &str, id: Option<&str>) -> Result<Call, Problem> {
    let IfMatch::OneOf(revisions) = expected_revision(&call.headers)? else { return Ok(call) };
    let fresh = call.linearizable();
    let resource = resource(&fresh, path, id).await?.ok_or_else(no_tag)?;
    let precondition = Precondition { resource, revisions };
    if let Err(stale) = fresh.read_records(|view| Ok(precondition.check(view))).await?.value {
        // A repetition gets its stored response. Only the key counts, not the command.
        if !call.is_repeated(UndoChange { commands: Vec::new() }).await? {
            return Err(stale.into());
        }
    }
    Ok(call.with_precondition(precondition))
}

fn no_tag() -> Problem {
    Problem::new(Code::PreconditionFailed, "this resource has no ETag: omit If-Match, or send `*`")
}
