//! Orders: their list, one order with what staff do to it, and packing and shipping many at once.

mod batch;
mod changes;
mod detail;
mod list;
mod past;
mod payments;

use shop::user::Scope;
use shopnode_gateway::{Policy, Routes};

pub use self::detail::order_screen;
pub use self::list::count;
use crate::kit::ConsoleRoutes;

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    let pay = Policy::only(Scope::PaymentsWrite);
    routes
        .get("/console/orders", list::show, read)
        .post("/console/orders", list::change_view, write)
        .get("/console/orders/print", batch::print, read)
        .get("/console/orders/past", past::list, read)
        .get("/console/orders/ship", batch::review, write)
        .post("/console/orders/ship", batch::ship, write)
        .get("/console/orders/{id}", detail::show, read)
        .get("/console/orders/{id}/emails/{seq}", detail::email, read)
        .post("/console/orders/{id}/resend", changes::resend, write)
        .post("/console/orders/{id}/ship", changes::ship, write)
        .post("/console/orders/{id}/tracking", changes::set_tracking, write)
        .post("/console/orders/{id}/deliver", changes::deliver, write)
        .post("/console/orders/{id}/contact", changes::correct, write)
        .post("/console/orders/{id}/notes", changes::note, write)
        .post("/console/orders/{id}/cancel", payments::cancel, write)
        .post("/console/orders/{id}/capture", payments::capture, pay)
        .post("/console/orders/{id}/mark-paid", payments::mark_paid, pay)
        .post("/console/orders/{id}/refund-sent", payments::mark_refund_sent, pay)
}
