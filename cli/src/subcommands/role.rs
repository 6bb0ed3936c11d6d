//! `shopctl role`: the permissions of staff members.

use serde_json::Value;
use shopnode_operations::{self as op, Operation};

use super::client::{SCOPES, grant};
use super::lookup;
use crate::failure::Failure;
use crate::verb::{Layout, Request, Verb};

pub const NOUN: Verb = noun! {
    /// Create, list, change and delete staff roles
    "role":

    /// List built-in and custom roles
    "list" => read(op::ListRoles).shows(&[LIST.of("data")]);
    ..lookup::get(op::ListRoles);
    /// Create a role
    ///
    /// orders:view, orders:ship, orders:edit, payments:view, payments:write and reports:read are separate rights.
    /// orders:read includes orders:view, reports:read and exports. orders:write includes orders:ship, orders:edit and the
    /// refunds that these cause.
    "create"(
        /// Role name: lowercase letters, digits and -, e.g. night-shift
        name: String => path,
        ..SCOPES,
    ) => change(op::PutRole).says("saved the role {$name}") via create();
    /// Replace the scopes of a role, or create it. Changes take effect immediately
    "set"(
        /// Role name
        name: String => path,
        ..SCOPES,
    ) => change(op::PutRole).says("saved the role {$name}") via grant();
    /// Delete a role that is not assigned to anyone
    "delete"(name: String => path) => change(op::DeleteRole).says("deleted the role {$name}");
};

async fn create(request: Request<'_>) -> Result<(), Failure> {
    let roles: Value = request.context.client.fetch(&op::ListRoles.at([])).await?;
    if roles["data"].as_array().into_iter().flatten().any(|role| role["name"] == request.id()) {
        return Err(Failure::exists("role", request.id()));
    }
    grant(request).await
}

const LIST: Layout = table! {
    "NAME": text("name"),
    "MADE BY": choice("is_built_in", "shopnode", "the shop"),
    "SCOPES": list("scopes").joined_by(" "),
};
