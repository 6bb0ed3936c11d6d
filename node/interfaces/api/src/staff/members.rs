//! Routes for managing staff: members, their roles, and invitations.

use http::StatusCode;
use shop::staff::{AssignRole, RemoveMember, SetStanding, by_email, member, members, sign_in_methods};
use shopnode_api_types::Page;
use shopnode_api_types::staff::StaffView;
use shopnode_app::staff::member_not_found;
use shopnode_app::staff::members::{invite_member, reset_member};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListStaff, async |call, query| {
        let email = query.email()?;
        let (after, limit) = query.read()?;
        let seen = call.read(move |view| {
            let Some(email) = email else {
                return Ok(Page::of(members(view, after, limit)?, |(id, member)| StaffView::of(id, &member)));
            };
            let data = by_email(view, &email)?.map(|(id, member)| StaffView::of(id, &member));
            Ok(Page { data: data.into_iter().collect(), next_cursor: None })
        });
        seen.await?.answer()
    });
    api.add(op::InviteStaff, async |call, body| {
        let (done, view) = invite_member(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::CREATED, &view)
    });
    api.add(op::GetStaff, async |call, id| {
        let seen = call.read(move |view| {
            let member = member(view, id)?.ok_or_else(member_not_found)?;
            Ok(StaffView::whole(id, &member, sign_in_methods(view, id, &member)?))
        });
        seen.await?.answer()
    });
    api.add(op::RemoveStaff, async |call, id| {
        let command = RemoveMember { by: call.principal.scopes(), id };
        Ok(call.execute(command, call.no_body()).await?.no_content())
    });
    api.add(op::AssignStaffRole, async |call, (id, body)| {
        let command = AssignRole { by: call.principal.scopes(), id, role: body.value.role };
        Ok(call.execute(command, body.fingerprint).await?.no_content())
    });
    api.add(op::DisableStaff, async |call, (id, body)| {
        let command = SetStanding { by: call.principal.scopes(), id, is_disabled: true };
        Ok(call.execute(command, body.fingerprint).await?.no_content())
    });
    api.add(op::EnableStaff, async |call, (id, body)| {
        let command = SetStanding { by: call.principal.scopes(), id, is_disabled: false };
        Ok(call.execute(command, body.fingerprint).await?.no_content())
    });
    api.add(op::ResetStaff, async |call, (id, body)| {
        let (done, view) = reset_member(&call, id, body.fingerprint).await?;
        done.answer(StatusCode::CREATED, &view)
    });
}
