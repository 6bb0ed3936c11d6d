//! Draft orders and payment links.

use shop::ids::{DraftId, OrderId};
use shop::user::Scope::{OrdersEdit, OrdersView};
use shopnode_api_types::Problem;
use shopnode_api_types::order::{
    DraftInput, DraftView, DraftsQuery, PaymentLink, PaymentLinkInput, PlaceDraftInput, PlacedDraft,
    SavedDraft,
};
use shopnode_api_types::pricing::QuoteView;

use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Named, Query};
use crate::schema::{List, PROBLEM};
use crate::{Field, Policy};

operations! {
    "orders":

    /// Lists draft orders, newest first.
    ///
    /// All routes for drafts and payment links also require the scope `orders:place`.
    ListDrafts: GET "/admin/v1/drafts", Policy::only(OrdersView),
        (Query<DraftsQuery>) -> 200 "Drafts": List<DraftView>;

    /// Returns a draft order.
    ///
    /// Once the draft is placed, the response is `conflict` with the order's number.
    GetDraft: GET "/admin/v1/drafts/{id}", Policy::only(OrdersView),
        (Id<DraftId>) -> 200 "The draft": DraftView;

    /// Prices the content of a draft order without saving it.
    QuoteDraft: POST "/admin/v1/draft-quotes", Policy::only(OrdersView).changes_nothing(),
        (Json<DraftInput>) -> 200 "What the order would cost now": QuoteView;

    /// Creates a draft order.
    CreateDraft: POST "/admin/v1/drafts", Policy::only(OrdersEdit),
        (Json<DraftInput>) -> 201 "The draft's id": SavedDraft;

    /// Replaces the content of a draft order.
    ReplaceDraft: PUT "/admin/v1/drafts/{id}", Policy::only(OrdersEdit).conditional(),
        (Id<DraftId>, Json<DraftInput>) -> 200 "The draft's new revision": SavedDraft;

    /// Deletes a draft order.
    DeleteDraft: DELETE "/admin/v1/drafts/{id}", Policy::only(OrdersEdit).conditional(),
        (Id<DraftId>) -> 204 "The draft was deleted";

    /// Turns a draft into an order, and removes the draft.
    ///
    /// A draft becomes at most one order. With `If-Match`, only that revision is placed.
    PlaceDraft: POST "/admin/v1/drafts/{id}/place",
        Policy::only(OrdersEdit).key_required().looks_at(&[Field::Revision]),
        (Id<DraftId>, Json<PlaceDraftInput>) -> 201 "The order, and its payment link": PlacedDraft;

    // Whoever has the link can cancel the order.
    /// Returns the link with which the buyer of an unpaid order can pay.
    GetPaymentLink: GET "/admin/v1/orders/{id}/payment-link", Policy::only(OrdersEdit),
        (Named<OrderId>) -> 200 "The link": PaymentLink,
           409 "`conflict`: the order cannot be paid on its page": Problem as PROBLEM;

    /// Extends the payment link of an unpaid order, and optionally emails it to the buyer.
    RequestPayment: POST "/admin/v1/orders/{id}/payment-link", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, MaybeJson<PaymentLinkInput>) -> 200 "The link": PaymentLink;
}
