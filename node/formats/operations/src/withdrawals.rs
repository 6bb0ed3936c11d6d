//! Withdrawals.

use shop::ids::WithdrawalId;
use shop::user::Scope::{OrdersEdit, OrdersPlace, OrdersView};
use shopnode_api_types::Empty;
use shopnode_api_types::withdrawal::{
    AcceptWithdrawalInput, ResolveWithdrawalInput, WithdrawalInput, WithdrawalReceipt, WithdrawalView,
    WithdrawalsQuery,
};

use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Query};
use crate::schema::List;
use crate::{Field, Policy};

operations! {
    "store":

    /// Declares a withdrawal from a contract.
    ///
    /// It is recorded and acknowledged by email, whether or not `contract` names an order.
    DeclareWithdrawal: POST "/store/v1/withdrawals",
        Policy::guest_or(OrdersPlace).key_required().looks_at(&[Field::OrderToken]),
        (Json<WithdrawalInput>) -> 200 "The time of the declaration": WithdrawalReceipt;

    "orders":

    /// Lists withdrawals, newest first.
    ListWithdrawals: GET "/admin/v1/withdrawals", Policy::only(OrdersView),
        (Query<WithdrawalsQuery>) -> 200 "Withdrawals": List<WithdrawalView>;

    /// Returns a withdrawal.
    GetWithdrawal: GET "/admin/v1/withdrawals/{id}", Policy::only(OrdersView),
        (Id<WithdrawalId>) -> 200 "The withdrawal": WithdrawalView;

    /// Matches a withdrawal to an order and its units.
    ///
    /// Units that have shipped become an approved return. The others cannot ship. No money moves.
    AcceptWithdrawal: POST "/admin/v1/withdrawals/{id}/accept", Policy::only(OrdersEdit),
        (Id<WithdrawalId>, MaybeJson<AcceptWithdrawalInput>) -> 204 "The withdrawal is accepted";

    /// Cancels and refunds the withdrawn units that have not shipped.
    CancelWithdrawnItems: POST "/admin/v1/withdrawals/{id}/cancel-items", Policy::only(OrdersEdit).key_required(),
        (Id<WithdrawalId>, MaybeJson<Empty>) -> 204 "The units are canceled";

    /// Records that the withdrawn units had already left.
    ///
    /// They are marked as shipped, and become an approved return.
    ShipWithdrawnItems: POST "/admin/v1/withdrawals/{id}/ship-items", Policy::only(OrdersEdit).key_required(),
        (Id<WithdrawalId>, MaybeJson<Empty>) -> 204 "The units are shipped";

    /// Ends a withdrawal by hand.
    ///
    /// Its order can ship again. Declining it rejects the return that it has opened, which emails the customer. Otherwise no
    /// email is sent.
    ResolveWithdrawal: POST "/admin/v1/withdrawals/{id}/resolve", Policy::only(OrdersEdit),
        (Id<WithdrawalId>, Json<ResolveWithdrawalInput>) -> 204 "The withdrawal is resolved";
}
