//! The event feed, topics and consumer groups.

use crate::adapter::Api;

mod events;
mod groups;
mod topics;

pub fn routes(api: &mut Api) {
    events::routes(api);
    topics::routes(api);
    groups::routes(api);
}
