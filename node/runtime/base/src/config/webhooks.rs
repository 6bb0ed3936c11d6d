//! `[webhooks]`: where the shop may send its events.

use serde::{Deserialize, Serialize};

use super::Cidr;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Webhooks {
    /// The networks that endpoints may be in although they are not public.
    pub allow_networks: Vec<Cidr>,
}
