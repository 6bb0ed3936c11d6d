//! Routes for the shop's staff: members and roles, invitations, sessions, and a member's own credentials.

use crate::adapter::Api;

mod invitation;
mod me;
mod members;
mod passkeys;
mod roles;
mod settings;
mod sign_in;

pub fn routes(api: &mut Api) {
    sign_in::routes(api);
    invitation::routes(api);
    me::routes(api);
    members::routes(api);
    roles::routes(api);
    passkeys::routes(api);
    settings::routes(api);
}
