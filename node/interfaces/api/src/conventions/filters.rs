//! Gives a handler its filters under the names that it declares.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::ready;
use http::Uri;
use shop::Code;
use shopnode_gateway::{Problem, form_pairs};
use shopnode_operations::query::Alias;

use crate::adapter::{Handler, Received};

pub fn with_aliases(aliases: Vec<Alias>, handler: Handler) -> Handler {
    Arc::new(move |mut received: Received| match rename(&aliases, received.request.uri_mut()) {
        Ok(()) => handler(received),
        Err(problem) => ready(Err(problem)).boxed(),
    })
}

fn rename(aliases: &[Alias], uri: &mut Uri) -> Result<(), Problem> {
    let invalid = |detail: String| Problem::new(Code::InvalidParameter, detail);
    let mut pairs = form_pairs(uri.query().unwrap_or_default());
    for &Alias { name, declared, value } in aliases {
        let Some(at) = pairs.iter().position(|(given, _)| given == name) else { continue };
        if pairs.iter().filter(|(given, _)| given == name || given == declared).count() > 1 {
            return Err(invalid(format!("{name}: send this filter once, as `{name}` or as `{declared}`")));
        }
        let (_, given) = pairs.remove(at);
        let meant = match value {
            None => given,
            Some(value) if value == given => "true".to_owned(),
            Some(value) => {
                return Err(invalid(format!("{name}: this list can only be filtered by `{value}`")));
            }
        };
        pairs.push((declared.to_owned(), meant));
        *uri = super::with_query(uri, &pairs)?;
    }
    Ok(())
}
