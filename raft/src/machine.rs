//! The replicated state machine, as raft calls it: bytes in, bytes out.

use storage::{Fault, Txn};

/// A committed command that is to be applied.
#[derive(Debug, Clone, Copy)]
pub struct Entry<'a> {
    /// The index of the entry in the log.
    pub index: u64,
    /// The term of the leader that proposed it.
    pub term: u64,
    /// The leader's stamp in milliseconds since the Unix epoch. It is earlier than that of the entry before
    /// only after [`Machine::rewound_to_ms`].
    pub now_ms: u64,
    /// The only randomness that `apply` may use.
    pub seed: [u8; 16],
    /// The active version, by which the command is computed.
    pub active_version: u32,
    /// Whether a caller on this node waits for the answer. If not, the answer may be empty.
    pub is_awaited: bool,
    /// The command.
    pub payload: &'a [u8],
}

/// A deterministic state machine. Every node calls it with the same entries in the same order, and must get
/// the same state and answers. It uses no clock, no randomness, no files and no iteration in hash order.
pub trait Machine: Send + 'static {
    /// Applies one command and returns the answer for its submitter. The transaction stands at a savepoint:
    /// [`Txn::rollback`] undoes the changes of this call. Changes that are left when the call returns are
    /// kept.
    ///
    /// # Errors
    /// A fault is fatal to the node. A refusal is an answer, not an error.
    fn apply(&mut self, tx: &mut Txn<'_>, entry: &Entry<'_>) -> Result<Vec<u8>, Fault>;

    /// Returns the new active version, if the entry that was just applied has changed it. Raft asks after
    /// each entry, and gets each change once. A version that [`crate::Config::supported_versions`] does not
    /// include stops the node.
    fn new_active_version(&mut self) -> Option<u32> {
        None
    }

    /// Returns the time from which the log continues, if the entry that was just applied has set it back. Raft asks
    /// after each entry, and gets each change once.
    fn rewound_to_ms(&mut self) -> Option<u64> {
        None
    }

    /// Notifies the machine that everything up to `index` is committed and visible to readers. Submitters get
    /// their answers after that.
    fn committed(&mut self, index: u64);

    /// Notifies the machine that a snapshot at `index` has replaced the state. The machine must drop
    /// everything derived from the old state.
    fn restored(&mut self, index: u64);
}
