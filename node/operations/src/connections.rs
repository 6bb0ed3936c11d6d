//! Connected payment providers, carriers and extensions.

use shop::catalog::Slug;
use shop::user::Scope::SettingsWrite;
use shopnode_api_types::connections::{ConnectionPatch, ConnectionView};

use crate::Policy;
use crate::declare::operations;
use crate::input::{Id, Json};
use crate::schema::List;

operations! { "settings":
    /// Lists the connected payment providers, carriers and extensions (at most 20).
    ListConnections: GET "/admin/v1/connections", Policy::only(SettingsWrite),
        () -> 200 "The connections, in one page": List<ConnectionView>;

    /// Returns a connection with its last failures.
    GetConnection: GET "/admin/v1/connections/{name}", Policy::only(SettingsWrite),
        (Id<Slug>) -> 200 "The connection": ConnectionView;

    /// Updates a connection, offers it, or stops offering it.
    ///
    /// Requires the scope `*`.
    UpdateConnection: PATCH "/admin/v1/connections/{name}", Policy::staff(SettingsWrite).recent().conditional(),
        (Id<Slug>, Json<ConnectionPatch>) -> 200 "The connection": ConnectionView;

    /// Removes a connection.
    ///
    /// Requires the scope `*`. Rejected while one of its payments, refunds or labels is unfinished.
    RemoveConnection: DELETE "/admin/v1/connections/{name}", Policy::staff(SettingsWrite).recent(),
        (Id<Slug>) -> 204 "The connection and its credentials are deleted";
}
