//! What the batches of shipments and of labels share.

use shop::ids::OrderId;
use shop::precondition::{Precondition, Resource};
use shop::{Code, detail};
use shopnode_api_types::order::ShipmentError;
use shopnode_gateway::{Call, Problem};

/// Returns a call whose command is rejected if the order no longer has this revision.
pub(crate) fn at_revision(call: Call, order: OrderId, revision: Option<u64>) -> Call {
    let Some(revision) = revision else { return call };
    call.with_precondition(Precondition { resource: Resource::Order(order), revisions: vec![revision] })
}

/// Describes why one order of a batch has failed.
pub(crate) fn order_error(problem: &Problem) -> ShipmentError {
    let detail = match problem.code() {
        Code::PreconditionFailed => {
            detail!("the order has changed meanwhile: check it, and try again").into()
        }
        _ => problem.detail().clone(),
    };
    ShipmentError { code: problem.code().as_str().to_owned(), detail }
}
