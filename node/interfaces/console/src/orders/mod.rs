//! Orders: their list, one order with what staff do to it, and packing and shipping many at once.

mod batch;
mod changes;
mod detail;
mod list;
mod overdue;
mod past;
mod payments;

use shopnode_gateway::Routes;
use shopnode_operations as op;

pub use self::batch::{named, selected, shown_revision};
pub use self::changes::{at_typed_line, take_lines};
pub use self::detail::{get, order_screen, submit};
pub use self::list::count;
use crate::kit::ConsoleRoutes;

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/orders", list::show, op::ListOrders)
        .post("/console/orders", list::change_view, op::SaveOrdersView)
        .get("/console/orders/print", batch::print, op::GetPackingList)
        .get("/console/orders/overdue", overdue::list, op::ListOverdueOrders)
        .post("/console/orders/overdue", overdue::remind, op::SendPaymentReminder)
        .get("/console/orders/past", past::list, op::ListPastOrders)
        .get("/console/orders/ship", batch::review, op::FulfilOrders)
        .post("/console/orders/ship", batch::ship, op::FulfilOrders)
        .get("/console/orders/{id}", detail::show, op::GetOrder)
        .get("/console/orders/{id}/emails/{seq}", detail::email, op::GetNotificationText)
        .post("/console/orders/{id}/resend", changes::resend, op::ResendOrderEmail)
        .post("/console/orders/{id}/ship", changes::ship, op::FulfilOrder)
        .post("/console/orders/{id}/tracking", changes::set_tracking, op::SetTracking)
        .post("/console/orders/{id}/deliver", changes::deliver, op::DeliverFulfilment)
        .post("/console/orders/{id}/contact", changes::correct, op::CorrectOrderContact)
        .post("/console/orders/{id}/notes", changes::note, op::AddOrderNote)
        .post("/console/orders/{id}/cancel", payments::cancel, op::CancelOrder)
        .post("/console/orders/{id}/capture", payments::capture, op::CapturePayment)
        .post("/console/orders/{id}/mark-paid", payments::mark_paid, op::MarkOrderPaid)
        .post("/console/orders/{id}/refund-sent", payments::mark_refund_sent, op::MarkRefundSent)
        .post("/console/orders/{id}/reverse-payment", payments::reverse, op::ReversePayment)
        .post("/console/orders/{id}/classify-refund", payments::classify_refund, op::ClassifyRefund)
}
