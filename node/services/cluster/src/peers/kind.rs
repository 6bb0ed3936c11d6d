//! The kinds of requests between nodes. Nodes of different versions rely on these numbers: append, retire, never reuse.
//! The numbers 1 and 14 are retired.

use net::Kind;

/// Asks for a node's status: see [`super::status`].
pub const STATUS: Kind = Kind(2);
/// Submits a membership change to the leader: see [`super::membership`].
pub const ORDER: Kind = Kind(5);
/// Publishes the callers' usage of their rate limits: see [`super::usage`]. The numbers 3 and 4 are reserved for
/// certificates and digests.
pub const USAGE: Kind = Kind(6);
/// Passes a read on to another node: see [`super::read`].
pub const READ: Kind = Kind(7);
/// Asks a node to compact its state: see [`super::compact`].
pub const COMPACT: Kind = Kind(8);
/// Asks which authority signed a node's certificate: see [`super::authority`].
pub const AUTHORITY: Kind = Kind(9);
/// Reads a node's clock: see [`super::clock`].
pub const CLOCK: Kind = Kind(10);
/// Opens a channel of commands for the leader: see [`super::forward_batcher`].
pub const SUBMIT_MANY: Kind = Kind(11);
/// Forwards a consumer's heartbeat: see [`super::heartbeat`].
pub const HEARTBEAT: Kind = Kind(12);
/// Which blobs a node has, and the channels that transfer one: see [`super::blobs`].
pub const HAS_BLOBS: Kind = Kind(13);
pub const GIVE_BLOB: Kind = Kind(15);
pub const TAKE_BLOB: Kind = Kind(16);
/// Confirms that a node's clock is right: see [`super::clock`].
pub const CONFIRM_CLOCK: Kind = Kind(17);
/// Searches a node's logs, spans or samples: see [`super::search`].
pub const SEARCH: Kind = Kind(18);
/// Shares hits of the storefront: see [`super::traffic`].
pub const TRAFFIC: Kind = Kind(19);
/// As the requests for blobs, for the pieces of private files. The state lists those.
pub const HAS_PIECES: Kind = Kind(20);
pub const GIVE_PIECE: Kind = Kind(21);
pub const TAKE_PIECE: Kind = Kind(22);
/// Compares the blobs of two nodes: see [`super::inventory`].
pub const COMPARE_BLOBS: Kind = Kind(23);
pub const COMPARE_PIECES: Kind = Kind(24);
/// Asks for a node's configuration: see [`super::config`].
pub const CONFIG: Kind = Kind(25);
/// Claims or releases the floating address: see [`super::floating`].
pub const FLOATING: Kind = Kind(26);
/// Opens a channel for a client's request: see [`super::relay`].
pub const RELAY: Kind = Kind(27);
/// Exchanges the ledger of alerts: see [`super::alerts`].
pub const ALERTS: Kind = Kind(28);
/// Asks when an upgrade will be finalized: see [`super::finalization`].
pub const FINALIZATION: Kind = Kind(29);
