//! Staff members and their roles.

use axum::response::Response;
use serde_json::json;
use shop::staff::{AssignRole, DeleteRole, RemoveMember, SetStanding, members, settings};
use shop::{Actor, detail};
use shopnode_api_types::Page as List;
use shopnode_api_types::staff::{RoleScopes, StaffQuery, StaffSettings, StaffView};
use shopnode_app::staff::members::{invite_member, reset_member};
use shopnode_app::staff::roles::all_roles;
use shopnode_gateway::Problem;

use super::{sign_in, unknown_action, with_secret};
use crate::kit::{Form, Page, Screen, done};

const MEMBERS_PER_PAGE: usize = 50;

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let (after, _) = page.query::<StaffQuery>(&[])?.read()?;
    let own = if let Actor::Staff(id) = page.call.principal.actor() { Some(id) } else { None };
    let content = page.call.read(move |view| {
        let list =
            List::of(members(view, after, MEMBERS_PER_PAGE)?, |(id, member)| StaffView::of(id, &member));
        let limits = StaffSettings::from(&settings(view)?);
        Ok(json!({"members": list, "roles": all_roles(view)?, "limits": limits, "own": own}))
    });
    Ok(page.show("settings/staff.html", content.await?.value).and(sign_in(&page)))
}

pub async fn change(page: Page, form: Form) -> Result<Response, Problem> {
    let call = &form.call;
    let fingerprint = form.fingerprint;
    let by = form.call.principal.scopes();
    if matches!(form.action(), "invite" | "reset") {
        let invited = async {
            let (_, invited) = match form.action() {
                "invite" if form.text("role").is_empty() => {
                    return Err(Problem::at(shop::Code::InvalidValue, "/role", detail!("choose a role")));
                }
                "invite" => invite_member(call, form.read()?, fingerprint).await?,
                _ => reset_member(call, form.parse("_id")?, fingerprint).await?,
            };
            Ok(json!({"invited": invited, "is_emailed": call.app.customers_sign_in()}))
        };
        let invited = invited.await;
        return Ok(with_secret(show(page).await?, &form, invited));
    }
    let saved = async {
        let id = || form.parse("_id");
        let command: shop::Command = match form.action() {
            "role" => AssignRole { by, id: id()?, role: form.text("role").to_owned() }.into(),
            "disable" => SetStanding { by, id: id()?, is_disabled: true }.into(),
            "enable" => SetStanding { by, id: id()?, is_disabled: false }.into(),
            "remove" => RemoveMember { by, id: id()? }.into(),
            "limit" => form.read::<StaffSettings>()?.command()?.into(),
            _ => return Err(unknown_action()),
        };
        call.execute(command, fingerprint).await?;
        Ok(done(&call.path, form.action()))
    };
    Ok(form.submit(saved, show(page)).await)
}

pub async fn show_roles(page: Page) -> Result<Screen, Problem> {
    let roles = page.call.read(|view| Ok(all_roles(view)?)).await?.value;
    Ok(page.show("settings/roles.html", json!({"roles": roles})).and(sign_in(&page)))
}

pub async fn change_role(page: Page, form: Form) -> Response {
    let saved = async {
        let by = form.call.principal.scopes();
        let name = form.text("_name");
        if form.action() == "delete" {
            form.call.execute(DeleteRole { by, name: name.to_owned() }, form.fingerprint).await?;
            return Ok(done(&form.call.path, "deleted"));
        }
        let command = form.read::<RoleScopes>()?.command(by, name);
        let command = command.map_err(|rejection| Problem::from(rejection).renamed("", "/_name"))?;
        let roles = form.call.read(|view| Ok(all_roles(view)?)).await?.value;
        // The command would replace that role, and change what its members may do.
        if form.action() == "add"
            && roles.iter().any(|role| role.name == name && role.scopes != command.scopes)
        {
            return Err(Problem::at(shop::Code::Conflict, "/_name", detail!("a role with this name exists")));
        }
        form.call.execute(command, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show_roles(page)).await
}
