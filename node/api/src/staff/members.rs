//! Routes for managing staff: members, their roles, and invitations.

use axum::response::Response;
use http::StatusCode;
use shop::ids::StaffId;
use shop::staff::{AssignRole, RemoveMember, SetStanding, by_email, member, members, sign_in_methods};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::staff::{RoleInput, StaffInput, StaffInvited, StaffQuery, StaffView};
use shopnode_app::staff::member_not_found;
use shopnode_app::staff::members::{invite_member, reset_member};
use shopnode_gateway::{Call, Empty, Json, MaybeJson, Policy, Problem, Query, Routes, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let change = Policy::staff(Scope::StaffWrite).recent();
    routes
        .add(routes!(list), Policy::staff(Scope::StaffWrite))
        .add(routes!(invite), change)
        .add(routes!(get), Policy::staff(Scope::StaffWrite))
        .add(routes!(remove), change)
        .add(routes!(assign_role), change)
        .add(routes!(disable), change)
        .add(routes!(enable), change)
        .add(routes!(reset), change)
}

/// Lists staff members, including disabled ones.
#[utoipa::path(
    get, path = "/admin/v1/staff", tag = "staff", operation_id = "list_staff",
    params(StaffQuery),
    responses((status = 200, description = "Staff members", body = Page<StaffView>))
)]
async fn list(call: Call, Query(query): Query<StaffQuery>) -> Result<Response, Problem> {
    let (email, (after, limit)) = (query.email()?, query.read()?);
    let seen = call.read(move |view| {
        let Some(email) = email else {
            return Ok(Page::of(members(view, after, limit)?, |(id, member)| StaffView::of(id, &member)));
        };
        let data = by_email(view, &email)?.map(|(id, member)| StaffView::of(id, &member));
        Ok(Page { data: data.into_iter().collect(), next_cursor: None })
    });
    seen.await?.answer()
}

/// Invites a new staff member.
///
/// The link is returned only in this response. It can be used once and expires after 7 days.
#[utoipa::path(
    post, path = "/admin/v1/staff", tag = "staff", operation_id = "invite_staff",
    request_body = StaffInput,
    responses((status = 201, description = "The staff member and the invitation link", body = StaffInvited))
)]
async fn invite(call: Call, body: Json<StaffInput>) -> Result<Response, Problem> {
    let (done, view) = invite_member(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::CREATED, &view)
}

/// Returns a staff member.
#[utoipa::path(
    get, path = "/admin/v1/staff/{id}", tag = "staff", operation_id = "get_staff",
    params(Named<StaffId>),
    responses((status = 200, description = "The staff member", body = StaffView))
)]
async fn get(call: Call, Named(id): Named<StaffId>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let member = member(view, id)?.ok_or_else(member_not_found)?;
        Ok(StaffView::whole(id, &member, sign_in_methods(view, id, &member)?))
    });
    seen.await?.answer()
}

/// Removes a staff member and all their personal data.
#[utoipa::path(
    delete, path = "/admin/v1/staff/{id}", tag = "staff", operation_id = "remove_staff",
    params(Named<StaffId>),
    responses((status = 204, description = "The staff member was removed, and all their sessions were revoked"))
)]
async fn remove(call: Call, Named(id): Named<StaffId>) -> Result<Response, Problem> {
    let command = RemoveMember { by: call.principal.scopes(), id };
    Ok(call.execute(command, call.no_body()).await?.no_content())
}

/// Assigns a role to a staff member.
///
/// The role takes effect with the next request.
#[utoipa::path(
    put, path = "/admin/v1/staff/{id}/role", tag = "staff", operation_id = "assign_staff_role",
    params(Named<StaffId>),
    request_body = RoleInput,
    responses((status = 204, description = "The role was assigned"))
)]
async fn assign_role(
    call: Call,
    Named(id): Named<StaffId>,
    body: Json<RoleInput>,
) -> Result<Response, Problem> {
    let command = AssignRole { by: call.principal.scopes(), id, role: body.value.role };
    Ok(call.execute(command, body.fingerprint).await?.no_content())
}

/// Disables a staff member, and revokes all their sessions on every node.
#[utoipa::path(
    post, path = "/admin/v1/staff/{id}/disable", tag = "staff", operation_id = "disable_staff",
    params(Named<StaffId>),
    request_body = Option<Empty>,
    responses((status = 204, description = "The staff member can no longer sign in"))
)]
async fn disable(call: Call, Named(id): Named<StaffId>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    let command = SetStanding { by: call.principal.scopes(), id, is_disabled: true };
    Ok(call.execute(command, body.fingerprint).await?.no_content())
}

/// Re-enables a staff member, who must then sign in again.
#[utoipa::path(
    post, path = "/admin/v1/staff/{id}/enable", tag = "staff", operation_id = "enable_staff",
    params(Named<StaffId>),
    request_body = Option<Empty>,
    responses((status = 204, description = "The staff member can sign in"))
)]
async fn enable(call: Call, Named(id): Named<StaffId>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    let command = SetStanding { by: call.principal.scopes(), id, is_disabled: false };
    Ok(call.execute(command, body.fingerprint).await?.no_content())
}

/// Re-invites a staff member who has lost their password, phone or invitation.
///
/// All their previous credentials become invalid.
#[utoipa::path(
    post, path = "/admin/v1/staff/{id}/reset", tag = "staff", operation_id = "reset_staff",
    params(Named<StaffId>),
    request_body = Option<Empty>,
    responses((status = 201, description = "The invitation link, which is returned only in this response", body = StaffInvited))
)]
async fn reset(call: Call, Named(id): Named<StaffId>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    let (done, view) = reset_member(&call, id, body.fingerprint).await?;
    done.answer(StatusCode::CREATED, &view)
}
