//! Returns, exchanges and the return policy.

use shop::ids::{OrderId, ReturnId};
use shop::returns::ReturnSettings;
use shop::user::Scope::{OrdersEdit, OrdersPlace, OrdersShip, OrdersView, SettingsWrite};
use shopnode_api_types::returns::{
    CloseReturnInput, CreateReturnInput, OrderReturns, ReceiveReturnInput, RequestReturnInput,
    ReturnMessageInput, ReturnPreview, ReturnSettingsView, ReturnView, ReturnsQuery,
};

use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Named, Patch, Query};
use crate::schema::List;
use crate::{Field, Policy};

operations! {
    "orders":

    /// Lists returns, newest first.
    ListReturns: GET "/admin/v1/returns", Policy::only(OrdersView),
        (Query<ReturnsQuery>) -> 200 "Returns": List<ReturnView>;

    /// Returns a return.
    GetReturn: GET "/admin/v1/returns/{id}", Policy::only(OrdersView),
        (Named<ReturnId>) -> 200 "The return": ReturnView;

    /// Lists the returns of an order, and the units that can still be returned.
    ListOrderReturns: GET "/admin/v1/orders/{id}/returns", Policy::only(OrdersView).whole_list(),
        (Named<OrderId>) -> 200 "The returns": OrderReturns;

    /// Enters a return, which is approved at once. It can be received, refunded and exchanged in the same request.
    ///
    /// The return window does not apply.
    CreateReturn: POST "/admin/v1/orders/{id}/returns", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, Json<CreateReturnInput>) -> 201 "The return": ReturnView;

    /// Returns what entering this return would refund, and changes nothing.
    PreviewCreateReturn: POST "/admin/v1/orders/{id}/returns/preview", Policy::only(OrdersEdit).changes_nothing(),
        (Named<OrderId>, Json<CreateReturnInput>) -> 200 "The amounts": ReturnPreview;

    /// Approves a requested return.
    ApproveReturn: POST "/admin/v1/returns/{id}/approve", Policy::only(OrdersEdit),
        (Named<ReturnId>, MaybeJson<ReturnMessageInput>) -> 200 "The return": ReturnView;

    /// Rejects a return that has not arrived. A withdrawal cannot be rejected.
    RejectReturn: POST "/admin/v1/returns/{id}/reject", Policy::only(OrdersEdit),
        (Named<ReturnId>, MaybeJson<ReturnMessageInput>) -> 200 "The return": ReturnView;

    /// Cancels a return that has not arrived.
    CancelReturn: POST "/admin/v1/returns/{id}/cancel", Policy::only(OrdersEdit),
        (Named<ReturnId>, MaybeJson<ReturnMessageInput>) -> 200 "The return": ReturnView;

    /// Records which units have arrived, and restocks them. With `refund`, it also refunds and closes the return.
    ReceiveReturn: POST "/admin/v1/returns/{id}/receive", Policy::only(OrdersShip).key_required(),
        (Named<ReturnId>, MaybeJson<ReceiveReturnInput>) -> 200 "The return": ReturnView;

    /// Returns what receiving this return would refund, and changes nothing.
    PreviewReceiveReturn: POST "/admin/v1/returns/{id}/receive/preview", Policy::only(OrdersShip).changes_nothing(),
        (Named<ReturnId>, Json<ReceiveReturnInput>) -> 200 "The amounts": ReturnPreview;

    /// Closes a received return, with or without a refund.
    CloseReturn: POST "/admin/v1/returns/{id}/close", Policy::only(OrdersEdit).key_required(),
        (Named<ReturnId>, MaybeJson<CloseReturnInput>) -> 200 "The return": ReturnView;

    /// Returns what closing this return would refund, and changes nothing.
    PreviewCloseReturn: POST "/admin/v1/returns/{id}/close/preview", Policy::only(OrdersEdit).changes_nothing(),
        (Named<ReturnId>, Json<CloseReturnInput>) -> 200 "The amounts": ReturnPreview;

    "settings":

    /// Returns the return policy.
    GetReturnSettings: GET "/admin/v1/return-settings", Policy::only(OrdersView),
        () -> 200 "The policy": ReturnSettingsView, 304 "Not modified";

    /// Updates the return policy with a JSON merge patch (RFC 7396).
    PatchReturnSettings: PATCH "/admin/v1/return-settings", Policy::only(SettingsWrite).conditional(),
        (Patch<ReturnSettings> = "The fields to update") -> 200 "The updated policy": ReturnSettingsView;

    "store":

    /// Lists the returns of the caller's order, the units that can be returned now, and the shop's instructions.
    ListOwnReturns: GET "/store/v1/orders/{id}/returns",
        Policy::guest_or(OrdersPlace).looks_at(&[Field::OrderToken]).whole_list(),
        (Id<OrderId>) -> 200 "The returns": OrderReturns;

    /// Requests a return of shipped units, within the shop's return window.
    RequestReturn: POST "/store/v1/orders/{id}/returns",
        Policy::guest_or(OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        (Id<OrderId>, Json<RequestReturnInput>) -> 201 "The return": ReturnView;

    /// Cancels a return of the caller's order before it has arrived. Guests send the order's token.
    CancelOwnReturn: POST "/store/v1/returns/{id}/cancel", Policy::guest_or(OrdersPlace).looks_at(&[Field::OrderToken]),
        (Id<ReturnId>) -> 200 "The return": ReturnView;
}
