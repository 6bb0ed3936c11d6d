//! The event feed, topics, consumer groups, jobs, settings and the guard's rules.

mod events;
mod groups;
mod guard;
mod jobs;
mod settings;
mod topics;

pub(crate) use jobs::job_accepted;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = events::routes(routes);
    let routes = topics::routes(routes);
    let routes = groups::routes(routes);
    let routes = jobs::routes(routes);
    let routes = settings::routes(routes);
    guard::routes(routes)
}
