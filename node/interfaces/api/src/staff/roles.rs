//! Routes for roles.

use shop::staff::DeleteRole;
use shopnode_api_types::Page;
use shopnode_app::staff::roles::all_roles;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListRoles, async |call, ()| {
        call.read(|view| Ok(Page { data: all_roles(view)?, next_cursor: None })).await?.answer()
    });
    api.add(op::PutRole, async |call, (name, body)| {
        let command = body.value.command(call.principal.scopes(), &name)?;
        Ok(call.execute(command, body.fingerprint).await?.no_content())
    });
    api.add(op::DeleteRole, async |call, name| {
        let command = DeleteRole { by: call.principal.scopes(), name };
        Ok(call.execute(command, call.no_body()).await?.no_content())
    });
}
