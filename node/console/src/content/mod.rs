//! Pages, menus, redirects and the theme.

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    routes
}
