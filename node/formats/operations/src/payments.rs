//! Payments, refunds and the providers' webhooks.

use shop::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use shop::user::Scope::{OrdersEdit, OrdersView, PaymentsView, PaymentsWrite};
use shopnode_api_types::order::{MarkPaidInput, OrderView};
use shopnode_api_types::payment::{
    AttemptView, CaptureInput, ClassifyRefundInput, OnlineMethodView, OnlineMethodsQuery, OrderRefundInput,
    OverdueView, PaymentsQuery, Received, RefundInput, RefundView, ReversalInput, UnmatchedView,
    WithheldRefundView,
};
use shopnode_api_types::{Empty, PageQuery};

use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Named, Query, Raw};
use crate::policy::WEBHOOK_BYTES;
use crate::schema::List;
use crate::{Field, Media, Policy};

operations! {
    "payments":

    /// Lists payment attempts, newest order first.
    ///
    /// The limit counts orders: a page contains all attempts of each order.
    ListPayments: GET "/admin/v1/payments", Policy::only(PaymentsView),
        (Query<PaymentsQuery>) -> 200 "Attempts": List<AttemptView>;

    /// Lists provider payments and refunds that do not match any order.
    ListUnmatchedPayments: GET "/admin/v1/payments/unmatched", Policy::only(PaymentsView),
        (Query<PageQuery>) -> 200 "Unmatched payments and refunds": List<UnmatchedView>;

    /// Returns a payment attempt.
    GetPayment: GET "/admin/v1/payments/{id}", Policy::only(PaymentsView),
        (Named<PaymentId>) -> 200 "The attempt": AttemptView;

    /// Captures all or part of an authorised payment.
    ///
    /// The provider releases the remainder.
    CapturePayment: POST "/admin/v1/payments/{id}/capture", Policy::only(PaymentsWrite).key_required(),
        (Named<PaymentId>, MaybeJson<CaptureInput>) -> 202 "The capture is in progress": AttemptView;

    /// Voids an authorised payment, which releases the funds without a charge.
    VoidPayment: POST "/admin/v1/payments/{id}/void", Policy::only(PaymentsWrite).key_required(),
        (Named<PaymentId>, MaybeJson<Empty>) -> 202 "The void is in progress": AttemptView;

    /// Refunds all or part of a captured payment.
    ///
    /// If a refund at the payment provider covers the amount, the response is that refund, with the warning `nothing_sent`.
    RefundPayment: POST "/admin/v1/payments/{id}/refunds", Policy::only(PaymentsWrite).key_required(),
        (Named<PaymentId>, MaybeJson<RefundInput>) -> 201 "The refund": RefundView,
        202 "A dispute covers the amount, so nothing was sent": WithheldRefundView;

    /// Refunds units, shipping or an amount across all payments of an order.
    ///
    /// Any amount that the other payments cannot cover is refunded to gift cards. If a refund at the payment provider or a
    /// dispute covers all of it, the order has the warning `nothing_sent`.
    RefundOrder: POST "/admin/v1/orders/{id}/refunds", Policy::only(PaymentsWrite).key_required(),
        (Named<OrderId>, MaybeJson<OrderRefundInput>) -> 200 "The order with its refunds": OrderView;

    /// Marks an order as paid outside the shop, for example by invoice or in cash.
    MarkOrderPaid: POST "/admin/v1/orders/{id}/mark-paid", Policy::only(PaymentsWrite).key_required(),
        (Named<OrderId>, MaybeJson<MarkPaidInput>) -> 200 "The updated order": OrderView;

    /// Reverses all or part of a manual payment that was recorded by mistake.
    ///
    /// Unsent refunds of the missing money end, and the rest is due again. The customer is not told.
    ReversePayment: POST "/admin/v1/payments/{id}/reverse", Policy::only(PaymentsWrite).key_required(),
        (Named<PaymentId>, MaybeJson<ReversalInput>) -> 200 "The attempt": AttemptView;

    /// Records what a refund at the payment provider was for.
    ///
    /// Until then, the shop gives back only what it owes either way. `goodwill` sends the money that has waited.
    ClassifyRefund: POST "/admin/v1/refunds/{id}/classify", Policy::only(PaymentsWrite).key_required(),
        (Named<RefundId>, Json<ClassifyRefundInput>) -> 200 "The refund": RefundView;

    /// Lists the orders whose manual payment is overdue, oldest first.
    ///
    /// A page can be short or empty and still have a `next_cursor`.
    ListOverdueOrders: GET "/admin/v1/orders/overdue", Policy::only(OrdersView),
        (Query<PageQuery>) -> 200 "Overdue orders": List<OverdueView>;

    /// Reminds the customer of an overdue payment, by email.
    SendPaymentReminder: POST "/admin/v1/orders/{id}/remind", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, MaybeJson<Empty>) -> 204 "The reminder is queued";

    /// Records that staff have sent the refund of a manual payment, or the money of a failed refund.
    ///
    /// Until then the refund is `pending`. This request triggers the refund email to the customer.
    ///
    /// For a failed refund, the response is a new refund with `by_transfer`.
    MarkRefundSent: POST "/admin/v1/refunds/{id}/mark-sent", Policy::only(PaymentsWrite).key_required(),
        (Named<RefundId>, MaybeJson<Empty>) -> 200 "The refund": RefundView;

    /// Removes an unmatched payment or refund from the list, after staff have resolved it with the provider.
    ResolveUnmatchedPayment: POST "/admin/v1/payments/unmatched/{id}/resolve",
        Policy::only(PaymentsWrite).key_required(),
        (Id<UnmatchedId>, MaybeJson<Empty>) -> 204 "The entry was removed from the list";

    "store":

    /// Lists the providers on whose pages a shopper can pay an amount.
    ListOnlineMethods: GET "/store/v1/payment-methods", Policy::open().whole_list(),
        (Query<OnlineMethodsQuery>) -> 200 "The card processor, then connected providers": List<OnlineMethodView>;

    "hooks":

    /// Receives a webhook event from Stripe.
    StripeWebhook: POST "/hooks/stripe",
        Policy::open().reads(Media::Any, Some(WEBHOOK_BYTES)).looks_at(&[Field::Signature]),
        (Raw = "An event, signed in `Stripe-Signature`") -> 200 "The event is committed": Received;

    /// Receives a webhook event from PayPal.
    ///
    /// The shop trusts nothing in it, and looks up the payment that it names.
    PaypalWebhook: POST "/hooks/paypal", Policy::open().reads(Media::Any, Some(WEBHOOK_BYTES)),
        (Raw = "An event") -> 200 "The event is handled or ignored": Received;

    /// Receives a webhook event from the sandbox, which uses Stripe's protocol.
    SandboxWebhook: POST "/hooks/sandbox",
        Policy::open().reads(Media::Any, Some(WEBHOOK_BYTES)).looks_at(&[Field::Signature]),
        (Raw = "An event, signed in `Stripe-Signature`") -> 200 "The event is committed": Received;
}
