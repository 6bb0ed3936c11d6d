//! Routes for the apps that a customer has signed in to.

use shopnode_app::customer::apps::{granted_apps, revoke_app};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListMyApps, async |call, ()| granted_apps(&call).await?.answer());
    api.add(op::ForgetMyApp, async |call, client| Ok(revoke_app(&call, client).await?.no_content()));
}
