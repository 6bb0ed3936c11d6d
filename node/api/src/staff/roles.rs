//! Routes for roles.

use axum::response::Response;
use shop::staff::DeleteRole;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::staff::{RoleScopes, RoleView};
use shopnode_app::staff::roles::all_roles;
use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::StaffWrite))
        .add(routes!(put), Policy::staff(Scope::StaffWrite).recent())
        .add(routes!(delete), Policy::staff(Scope::StaffWrite).recent())
}

/// Lists all roles in one page: built-in roles first, then custom roles.
#[utoipa::path(
    get, path = "/admin/v1/roles", tag = "staff", operation_id = "list_roles",
    responses((status = 200, description = "Roles", body = Page<RoleView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    call.read(|view| Ok(Page { data: all_roles(view)?, next_cursor: None })).await?.answer()
}

/// Creates a role, or updates its scopes.
///
/// The change takes effect for its members with their next request.
#[utoipa::path(
    put, path = "/admin/v1/roles/{name}", tag = "staff", operation_id = "put_role",
    params(("name" = String, Path, description = "Lowercase letters, digits and `-`")),
    request_body = RoleScopes,
    responses((status = 204, description = "The role was saved"))
)]
async fn put(call: Call, PathId(name): PathId<String>, body: Json<RoleScopes>) -> Result<Response, Problem> {
    let command = body.value.command(call.principal.scopes(), &name)?;
    Ok(call.execute(command, body.fingerprint).await?.no_content())
}

/// Deletes a role that is not assigned to any staff member.
#[utoipa::path(
    delete, path = "/admin/v1/roles/{name}", tag = "staff", operation_id = "delete_role",
    params(("name" = String, Path)),
    responses((status = 204, description = "The role was deleted"))
)]
async fn delete(call: Call, PathId(name): PathId<String>) -> Result<Response, Problem> {
    let command = DeleteRole { by: call.principal.scopes(), name };
    Ok(call.execute(command, call.no_body()).await?.no_content())
}
