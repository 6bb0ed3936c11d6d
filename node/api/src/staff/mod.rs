//! Routes for the shop's staff: members and roles, invitations, sessions, and a member's own credentials.

mod invitation;
mod me;
mod members;
mod passkeys;
mod roles;
mod settings;
mod sign_in;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = sign_in::routes(routes);
    let routes = invitation::routes(routes);
    let routes = me::routes(routes);
    let routes = members::routes(routes);
    let routes = roles::routes(routes);
    let routes = passkeys::routes(routes);
    settings::routes(routes)
}
