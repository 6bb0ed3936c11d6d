//! Orders, their changes and their shipments.

use shop::ids::{FulfilmentId, OrderId};
use shop::past_order::PastOrder;
use shop::user::Scope::{CustomersWrite, OrdersEdit, OrdersPlace, OrdersShip, OrdersView, PaymentsWrite};
use shopnode_api_types::Empty;
use shopnode_api_types::email::ResendInput;
use shopnode_api_types::line_field::FieldCorrection;
use shopnode_api_types::order::{
    CancelInput, ContactPatch, EditInput, EditPreview, FulfilmentInput, LedgerEntryView, NoteInput, NoteView,
    OrderAdjustmentInput, OrderAdjustmentPreview, OrderPatch, OrderView, OrdersQuery, OwnOrdersQuery,
    PackingList, PackingQuery, PlaceOrderInput, PriceExplanation, ShipmentResult, ShipmentsInput,
    TimelineStepView, TrackingInput,
};
use shopnode_api_types::past_order::{MyPastOrdersQuery, PastOrdersQuery};
use shopnode_api_types::payment::{AttemptView, OrderRefundInput, PaymentInput, RefundPreview};

use crate::declare::operations;
use crate::headers::INVOICES_KEPT_UNTIL;
use crate::input::{Id, Json, MaybeJson, Named, Patch, Query};
use crate::schema::{CountedList, HTML, List};
use crate::{Field, Policy};

operations! {
    "orders":

    /// Lists or searches orders.
    ListOrders: GET "/admin/v1/orders", Policy::only(OrdersView),
        (Query<OrdersQuery>) -> 200 "Orders": CountedList<OrderView>;

    /// Returns an order.
    GetOrder: GET "/admin/v1/orders/{id}", Policy::only(OrdersView),
        (Named<OrderId>) -> 200 "The order": OrderView, 304 "Not modified";

    /// Returns the timeline of an order, oldest step first.
    ///
    /// Each step includes the index of its log entry.
    GetOrderTimeline: GET "/admin/v1/orders/{id}/timeline", Policy::only(OrdersView).whole_list(),
        (Named<OrderId>) -> 200 "The order's timeline, in one page": List<TimelineStepView>;

    /// Returns the ledger of an order: each change of the sale, and each movement of money.
    GetOrderLedger: GET "/admin/v1/orders/{id}/ledger", Policy::only(OrdersView).whole_list(),
        (Named<OrderId>) -> 200 "The entries as they were recorded, in one page": List<LedgerEntryView>;

    /// Cancels an order from which nothing has shipped, or individual unshipped units.
    ///
    /// The amount paid for them is refunded.
    CancelOrder: POST "/admin/v1/orders/{id}/cancel", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, MaybeJson<CancelInput>) -> 200 "The updated order": OrderView;

    /// Ships lines of an order, or everything that has not shipped yet.
    ///
    /// The request succeeds even if the payment is disputed or not captured, so check the order's `warnings` first.
    FulfilOrder: POST "/admin/v1/orders/{id}/fulfilments", Policy::only(OrdersShip).key_required(),
        (Named<OrderId>, MaybeJson<FulfilmentInput>) -> 201 "The updated order": OrderView;

    /// Marks a shipment as delivered.
    DeliverFulfilment: POST "/admin/v1/fulfilments/{id}/deliver", Policy::only(OrdersShip).key_required(),
        (Named<FulfilmentId>, MaybeJson<Empty>) -> 200 "The updated order": OrderView;

    /// Erases the personal data of an order. The order itself is retained.
    ///
    /// Use this for guest orders. Erasing a customer also erases the personal data in that customer's orders.
    EraseOrder: POST "/admin/v1/orders/{id}/erase", Policy::staff(CustomersWrite),
        (Named<OrderId>) -> 204 "The personal data was erased, by this or an earlier request" [INVOICES_KEPT_UNTIL];

    /// Updates an order's details and internal details with a JSON merge patch (RFC 7396).
    PatchOrder: PATCH "/admin/v1/orders/{id}", Policy::only(OrdersEdit).conditional(),
        (Named<OrderId>, Patch<OrderPatch>) -> 204 "The order was updated";

    /// Adds items to a confirmed order, and removes unshipped units.
    ///
    /// The difference is refunded, or the customer is asked for it by email.
    EditOrder: POST "/admin/v1/orders/{id}/edits", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, Json<EditInput>) -> 200 "The updated order": OrderView;

    /// Previews an edit.
    ///
    /// Nothing is stored.
    PreviewOrderEdit: POST "/admin/v1/orders/{id}/edits/preview", Policy::only(OrdersEdit).changes_nothing(),
        (Named<OrderId>, Json<EditInput>) -> 200 "What the edit would do": EditPreview;

    /// Explains the prices, discounts, shipping and tax of an order in sentences.
    ///
    /// The sentences are in English, or in German if `Accept-Language` prefers it.
    ExplainOrderPrice: GET "/admin/v1/orders/{id}/price", Policy::only(OrdersView),
        (Named<OrderId>) -> 200 "The explanation": PriceExplanation;

    /// Corrects an order's addresses, email address or phone number with a JSON merge patch (RFC 7396).
    ///
    /// The order's amounts never change. An address for which the tax or the shipping would differ is rejected with
    /// `conflict`, unless `keep_amounts` is true. An address that changes how or where the order
    /// is taxed is always rejected.
    ///
    /// For an order with gift cards, a new email address also requires `payments:write`, and a recent sign-in of staff.
    /// A new email address ends the order's link and its `order_token`.
    CorrectOrderContact: PATCH "/admin/v1/orders/{id}/contact", Policy::only(OrdersEdit).conditional(),
        (Named<OrderId>, Patch<ContactPatch>) -> 204 "The order was corrected";

    /// Corrects the values of a line's fields, or of the checkout fields.
    ///
    /// Amounts and issued invoices do not change. To add or remove a field with a surcharge, edit the order instead.
    CorrectOrderFields: PATCH "/admin/v1/orders/{id}/fields", Policy::only(OrdersEdit).conditional(),
        (Named<OrderId>, Patch<FieldCorrection>) -> 204 "The order was corrected";

    /// Adds, corrects or removes the tracking of a shipment.
    SetTracking: PUT "/admin/v1/fulfilments/{id}/tracking", Policy::only(OrdersShip),
        (Named<FulfilmentId>, Json<TrackingInput>) -> 200 "The updated order": OrderView;

    /// Sends an email about an order again, to the order's current address.
    ResendOrderEmail: POST "/admin/v1/orders/{id}/resend", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, MaybeJson<ResendInput>) -> 204 "The email is queued";

    /// Lists the notes of an order, oldest first.
    ListOrderNotes: GET "/admin/v1/orders/{id}/notes", Policy::only(OrdersView).whole_list(),
        (Named<OrderId>) -> 200 "The notes, in one page": List<NoteView>;

    /// Adds a note to an order.
    ///
    /// No customer can read it, and erasing the order deletes it.
    AddOrderNote: POST "/admin/v1/orders/{id}/notes", Policy::only(OrdersShip),
        (Named<OrderId>, Json<NoteInput>) -> 204 "The note was added";

    /// Deletes a note.
    DeleteOrderNote: DELETE "/admin/v1/orders/{id}/notes/{note}", Policy::only(OrdersShip),
        (Named<OrderId>, Id<u32> = "The note's `id`") -> 204 "The note was deleted";

    /// Returns the pick list and the packing slips of some orders.
    GetPackingList: GET "/admin/v1/packing-list", Policy::only(OrdersView),
        (Query<PackingQuery>) -> 200 "What to fetch and pack": PackingList;

    /// Ships everything that is left of each of several orders.
    ///
    /// Each order succeeds or fails by itself, so check each result's `error`.
    FulfilOrders: POST "/admin/v1/fulfilments", Policy::only(OrdersShip).key_required(),
        (Json<ShipmentsInput>) -> 200 "One result for each order, in the order of the request": List<ShipmentResult>;

    /// Lists the orders that were imported from another system, newest first.
    ListPastOrders: GET "/admin/v1/past-orders", Policy::staff(OrdersView),
        (Query<PastOrdersQuery>) -> 200 "Past orders": List<PastOrder>;

    "payments":

    /// Previews a refund.
    ///
    /// Nothing is stored.
    PreviewOrderRefund: POST "/admin/v1/orders/{id}/refunds/preview", Policy::only(PaymentsWrite).changes_nothing(),
        (Named<OrderId>, MaybeJson<OrderRefundInput>) -> 200 "What the refund would do": RefundPreview;

    /// Reduces a price, corrects the tax, or writes off what is unpaid.
    ///
    /// The amount first comes off what is due, and the rest is refunded.
    /// A reduction stays with what the customer keeps, so it comes off the last items that come back.
    AdjustOrder: POST "/admin/v1/orders/{id}/adjustments", Policy::only(PaymentsWrite).key_required(),
        (Named<OrderId>, Json<OrderAdjustmentInput>) -> 200 "The updated order": OrderView;

    /// Previews an adjustment.
    ///
    /// Nothing is stored.
    PreviewOrderAdjustment: POST "/admin/v1/orders/{id}/adjustments/preview",
        Policy::only(PaymentsWrite).changes_nothing(),
        (Named<OrderId>, Json<OrderAdjustmentInput>) -> 200 "What the adjustment would do": OrderAdjustmentPreview;

    "store":

    // The provider adds its own parameters, among them the payment's client secret. The page reads none of them.
    /// Shows the status of an order after the shopper confirmed a payment at the bank.
    ReturnFromBank: GET "/store/v1/orders/{id}/return", Policy::open().linearizable().takes_any_query(),
        (Id<String, OrderId>)
        -> 200 "A page with the status of the order": String as HTML,
           404 "A page stating that the order does not exist": String as HTML;

    /// Places an order in a single request, with its lines, address and payment.
    PlaceOrder: POST "/store/v1/orders", Policy::guest_or(OrdersPlace).key_required(),
        (Json<PlaceOrderInput>) -> 201 "The order, with an `order_token` for guests": OrderView;

    /// Lists the client's own orders.
    ///
    /// Staff also need the scope `orders:view`.
    ListOwnOrders: GET "/store/v1/orders", Policy::only(OrdersPlace),
        (Query<OwnOrdersQuery>) -> 200 "Orders": List<OrderView>;

    /// Returns one of the caller's own orders.
    GetOwnOrder: GET "/store/v1/orders/{id}", Policy::guest_or(OrdersPlace).looks_at(&[Field::OrderToken]),
        (Id<OrderId>) -> 200 "The order": OrderView, 304 "Not modified";

    /// Starts a new payment for an unpaid order.
    PayOrder: POST "/store/v1/orders/{id}/payment-attempts",
        Policy::guest_or(OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        (Id<OrderId>, Json<PaymentInput>) -> 201 "The attempt": AttemptView;

    /// Gives up the payment that waits on a provider's page, so that the order can be paid in another way.
    ///
    /// Retrieve the order until that payment has ended. If the customer has paid by then, the payment counts. Any other
    /// unfinished payment is rejected with `payment_in_progress`.
    CancelOwnPayment: POST "/store/v1/orders/{id}/cancel-payment",
        Policy::guest_or(OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        (Id<OrderId>, MaybeJson<Empty>) -> 200 "The updated order": OrderView;

    /// Cancels one of the caller's own orders, if nothing has shipped.
    ///
    /// Any amount paid is refunded.
    CancelOwnOrder: POST "/store/v1/orders/{id}/cancel",
        Policy::guest_or(OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        (Id<OrderId>, MaybeJson<Empty>) -> 200 "The updated order": OrderView;

    /// Lists the customer's orders that were imported from another system, newest first.
    ListMyPastOrders: GET "/store/v1/me/past-orders", Policy::account(),
        (Query<MyPastOrdersQuery>) -> 200 "Past orders": List<PastOrder>;
}
