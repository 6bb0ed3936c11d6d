//! The files that orders have bought.

use shop::ids::OrderId;
use shop::user::Scope::{OrdersPlace, OrdersView};
use shopnode_api_types::Problem;
use shopnode_api_types::order::DownloadView;
use shopnode_api_types::private_file::PrivateFileBytes;

use crate::declare::operations;
use crate::input::{Id, Named};
use crate::schema::{BYTES, List, PROBLEM};
use crate::{Field, Policy};

operations! {
    "orders":

    /// Lists the lines of an order that have files, and whether the buyer can download them.
    ListOrderDownloads: GET "/admin/v1/orders/{id}/downloads", Policy::only(OrdersView).whole_list(),
        (Named<OrderId>) -> 200 "The lines in one page, without links": List<DownloadView>;

    "store":

    /// Lists the downloads of one of the caller's own orders in one page.
    ListOwnDownloads: GET "/store/v1/orders/{id}/downloads",
        Policy::guest_or(OrdersPlace).looks_at(&[Field::OrderToken]).whole_list(),
        (Id<OrderId>) -> 200 "The lines that have files": List<DownloadView>;

    /// Returns a purchased file. Use the `url` from the order's downloads.
    GetDownload: GET "/store/v1/downloads/{token}/{name}", Policy::open().linearizable().takes_any_query().download(),
        (Id<String> = "The link's token", Id<String> = "Any name")
        -> 200 "The file": PrivateFileBytes as BYTES, 206 "The byte range requested with `Range`", 304 "Not modified",
            403 "The order gives no access now": Problem as PROBLEM, 416 "The range begins after the end of the file";
}
