//! Orders in the HTTP API.

mod cancel;
mod claim;
pub(crate) mod fulfil;
mod list;
mod patch;
mod place;
mod timeline;
mod view;

pub use cancel::CancelInput;
pub use claim::{ClaimInput, UnclaimedOrderView, UnclaimedOrdersQuery};
pub use fulfil::{FulfilmentInput, FulfilmentLineInput};
pub use list::{MyOrdersQuery, OrdersQuery, OwnOrdersQuery, RefundFilter};
pub use patch::OrderPatch;
pub use place::{LineInput, PlaceCartInput, PlaceOrderInput, Placing};
pub use timeline::TimelineStepView;
pub use view::{FulfilmentLineView, FulfilmentView, LineView, OrderView};
