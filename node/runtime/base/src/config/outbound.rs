//! `[outbound]`: requests to URLs that users of the shop supply, such as those of imported images.

use serde::{Deserialize, Serialize};

use super::Cidr;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Outbound {
    /// Whether the node makes such requests at all.
    pub enabled: bool,
    /// The networks that it may connect to although they are not public.
    pub allowed_networks: Vec<Cidr>,
}

impl Default for Outbound {
    fn default() -> Outbound {
        Outbound { enabled: true, allowed_networks: Vec::new() }
    }
}
