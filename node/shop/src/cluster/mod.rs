//! The machines of the cluster: nodes, join tokens, certificate authorities, the autopilot's settings, their
//! shared configuration, and the raises of the active version.
//!
//! The slice owns the nodes' identities. It does not own the voters: those are in the log's own membership,
//! which follows these records. It never sees a token's secret or an authority's key. The node makes them,
//! and this slice stores hashes and sealed bytes.

mod authority;
mod commands;
mod disk;
mod event;
mod node;
mod outcome;
mod queries;
mod raise;
mod rewind;
mod settings;
mod shared_config;
mod token;
mod upgrade_hold;

pub use authority::{Authorities, Authority, MAX_CERTIFICATE_BYTES, MAX_SEALED_BYTES};
pub use commands::*;
pub use disk::{DiskSpace, Room};
pub use event::{Event, hex};
pub use node::{
    MAX_ADDRESS_BYTES, MAX_NAME_CHARS, MAX_NODES, MAX_VERSION_BYTES, NodeInfo, NodeRecord, Nodes, Standing,
};
pub use outcome::Outcome;
pub use queries::{
    authorities, autopilot, join_token, join_tokens, node, nodes, preferred_zones, raise, shared_config,
    trusted_authorities,
};
pub use raise::{Raise, Raises};
pub use rewind::{FurthestRewind, Rewind, rewound_from};
pub use settings::{Autopilot, ClusterSettings, ClusterSettingsTable};
pub use shared_config::{ConfigChanges, SharedConfig, SharedConfigTable, SharedSetting, SharedValue};
pub use token::{
    DEFAULT_TOKEN_LIFETIME_MS, JoinToken, JoinTokens, MAX_JOIN_TOKENS, MAX_TOKEN_LIFETIME_MS,
    MIN_TOKEN_LIFETIME_MS, Redeemed, TokenState,
};
