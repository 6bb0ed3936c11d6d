//! Shipping labels.

use shop::ids::{LabelId, OrderId};
use shop::user::Scope::{OrdersShip, OrdersView};
use shopnode_api_types::label::{
    CancelLabelInput, CarrierServiceView, CarrierServicesQuery, LabelFileQuery, LabelInput, LabelResult,
    LabelView, LabelsInput, LabelsQuery,
};
use shopnode_api_types::{Empty, Problem};

use crate::Policy;
use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Named, Query};
use crate::schema::{List, PDF, PROBLEM};

operations! {
    "orders":

    /// Requests a shipping label for one parcel.
    ///
    /// The label is bought in the background: read it until it is no longer `requested`. The purchase ships its units, even if
    /// the payment is disputed or not captured, so check the order's `warnings` first.
    BuyLabel: POST "/admin/v1/orders/{id}/labels", Policy::only(OrdersShip).key_required(),
        (Named<OrderId>, MaybeJson<LabelInput>) -> 201 "The requested label": LabelView;

    /// Requests a label for each of up to 250 orders.
    ///
    /// Each order succeeds or fails by itself, so check each result's `error`.
    BuyLabels: POST "/admin/v1/labels", Policy::only(OrdersShip).key_required(),
        (Json<LabelsInput>) -> 200 "One result for each order, in the order of the request": List<LabelResult>;

    /// Lists labels, newest first.
    ///
    /// With `status`, a page can be empty although more follow.
    ListLabels: GET "/admin/v1/labels", Policy::only(OrdersView),
        (Query<LabelsQuery>) -> 200 "Labels": List<LabelView>;

    /// Returns a label.
    GetLabel: GET "/admin/v1/labels/{id}", Policy::only(OrdersView),
        (Id<LabelId>) -> 200 "The label": LabelView;

    /// Returns up to 250 labels as one PDF, in the order in which they are named.
    ///
    /// The files are fetched from the carrier. If any cannot be included, there is no PDF, and `errors` names each. The status is
    /// 503 if a retry can help.
    PrintLabels: GET "/admin/v1/label-file", Policy::only(OrdersView).download(),
        (Query<LabelFileQuery>) -> 200 "The file": String as PDF, 409 "A label has no usable file": Problem as PROBLEM;

    /// Cancels a label.
    ///
    /// Once the carrier accepts the cancellation, the label's units can be shipped again.
    CancelLabel: POST "/admin/v1/labels/{id}/cancel", Policy::only(OrdersShip),
        (Id<LabelId>, MaybeJson<CancelLabelInput>) -> 200 "The label": LabelView;

    /// Asks the carrier about a label now, instead of at the next poll or retry.
    RefreshLabel: POST "/admin/v1/labels/{id}/refresh", Policy::only(OrdersShip),
        (Id<LabelId>, MaybeJson<Empty>) -> 204 "The call is scheduled";

    /// Records that staff have dealt with a label that needs attention.
    ///
    /// It needs attention again when the carrier reports another problem.
    AcknowledgeLabel: POST "/admin/v1/labels/{id}/acknowledge", Policy::only(OrdersShip),
        (Id<LabelId>, MaybeJson<Empty>) -> 204 "The label no longer needs attention";

    /// Lists the services of a connected carrier.
    ListCarrierServices: GET "/admin/v1/carrier-services", Policy::only(OrdersView).whole_list(),
        (Query<CarrierServicesQuery>) -> 200 "Services": List<CarrierServiceView>,
        409 "The shop has no address to send from": Problem as PROBLEM;
}
