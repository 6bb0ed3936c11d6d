//! The UserInfo endpoint (OpenID Connect Core, section 5.3).

use shopnode_app::oauth::userinfo::claims;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::Userinfo, async |call, ()| claims(&call).await?.answer());
    api.add(op::UserinfoByPost, async |call, ()| claims(&call).await?.answer());
}
