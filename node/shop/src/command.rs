//! The entries of the log: an envelope with one command. All of it is a format on disk: append-only,
//! positional.

mod compression;

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use storage::{Fault, codec};

use crate::actor::Actor;
use crate::authority::Authority;
use crate::ids::RequestId;
use crate::precondition::Precondition;
use crate::version::COMPRESSED_COMMANDS_SINCE;
use crate::{Ctx, Halt, Outcome};

/// How the shop recognises a repeated command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Dedupe {
    /// Not at all: repeating the command does no harm, because it checks the state that it expects (workers'
    /// commands).
    Idempotent,
    /// By the request id, kept for 10 minutes: a retry inside the cluster gets the stored response.
    Request,
    /// By the client's `Idempotency-Key`, kept for 7 days.
    Key {
        /// SHA-256 of principal, method, path and key.
        scope: [u8; 32],
        /// SHA-256 of the request's body.
        fingerprint: [u8; 32],
    },
}

/// The W3C trace context that a command carries (`traceparent`): trace id, parent span id, flags.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trace {
    pub trace_id: [u8; 16],
    pub span_id: [u8; 8],
    pub flags: u8,
}

impl Trace {
    /// Returns whether a collector records the trace (`sampled`, the lowest flag).
    pub fn is_sampled(&self) -> bool {
        self.flags & 1 != 0
    }

    /// Returns the trace id in hexadecimal.
    pub fn id_text(&self) -> String {
        format!("{:032x}", u128::from_be_bytes(self.trace_id))
    }
}

/// One entry of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    /// The store that the command is for: always 1 so far.
    pub store: u32,
    pub request: RequestId,
    pub actor: Actor,
    pub trace: Option<Trace>,
    pub dedupe: Dedupe,
    pub command: Command,
    /// The address that the request came from, for the audit trail. Only commands that it tells of have one, from
    /// active version 8 on.
    #[serde(skip)]
    pub address: Option<IpAddr>,
    /// What other tracing systems keep about the trace: at most 512 characters.
    #[serde(skip)]
    pub tracestate: Option<String>,
    /// What must hold for the command to be executed, from active version 11 on.
    #[serde(skip)]
    pub precondition: Option<Box<Precondition>>,
    /// The credentials that must still be valid, from active version 12 on.
    #[serde(skip)]
    pub authority: Option<Authority>,
}

/// The newest version byte before an encoded envelope. Version 2 puts the address before the fields of version 1, and
/// version 3 an optional address and the `tracestate`. Version 4 has both as options, and the precondition. Version 5 has the
/// authority, and then all three as options. Version 6 is one of the others, compressed. An envelope has the lowest
/// version that holds it.
pub const ENVELOPE_VERSION: u8 = 6;

impl Envelope {
    pub fn encode(&self) -> Result<Vec<u8>, Fault> {
        let mut bytes = match (&self.authority, &self.address, &self.tracestate, &self.precondition) {
            (None, None, None, None) => vec![1],
            (None, Some(address), None, None) => codec::encode_versioned(2, address)?,
            (None, address, Some(tracestate), None) => codec::encode_versioned(3, &(address, tracestate))?,
            (None, address, tracestate, Some(precondition)) => {
                codec::encode_versioned(4, &(address, tracestate, precondition))?
            }
            (Some(authority), address, tracestate, precondition) => {
                codec::encode_versioned(5, &(authority, address, tracestate, precondition))?
            }
        };
        bytes.extend(storage::encode(self)?);
        Ok(bytes)
    }

    /// As [`Envelope::encode`], but compressed if it has more than `most_bytes`. The result may still be larger than that.
    ///
    /// Records can be four times as large as log entries, and many commands carry a whole record. Larger entries would keep
    /// orders waiting on a slow link.
    pub fn encode_for_log(&self, most_bytes: usize, active_version: u32) -> Result<Vec<u8>, Fault> {
        let bytes = self.encode()?;
        if bytes.len() <= most_bytes || active_version < COMPRESSED_COMMANDS_SINCE {
            return Ok(bytes);
        }
        compression::compress(&bytes)
    }

    /// Decodes any envelope version up to this one. A newer version or an unknown command is a fault: this
    /// node is too old for the log. Damage does not get here, because the log guards its bytes with
    /// checksums.
    pub fn decode(bytes: &[u8]) -> Result<Self, Fault> {
        match bytes.split_first() {
            Some((&compression::VERSION, body)) => Self::decode_plain(&compression::decompress(body)?),
            _ => Self::decode_plain(bytes),
        }
    }

    fn decode_plain(bytes: &[u8]) -> Result<Self, Fault> {
        let (authority, address, tracestate, precondition, body) = match bytes.split_first() {
            Some((1, body)) => (None, None, None, None, body),
            Some((2, body)) => {
                let (address, body) = codec::decode_front(body)?;
                (None, Some(address), None, None, body)
            }
            Some((3, body)) => {
                let ((address, tracestate), body) = codec::decode_front(body)?;
                (None, address, Some(tracestate), None, body)
            }
            Some((4, body)) => {
                let ((address, tracestate, precondition), body) = codec::decode_front(body)?;
                (None, address, tracestate, Some(precondition), body)
            }
            Some((5, body)) => {
                let ((authority, address, tracestate, precondition), body) = codec::decode_front(body)?;
                (Some(authority), address, tracestate, precondition, body)
            }
            Some((&newer, _)) => {
                let what = "command envelope";
                let known = ENVELOPE_VERSION;
                return Err(Fault::NewerVersion { what, found: newer, known });
            }
            None => return Err(Fault::corrupt("a command envelope", "the envelope is empty")),
        };
        let envelope: Self = storage::decode(body).map_err(|fault| match fault {
            Fault::Corrupt { detail, .. } => Fault::NewerKind { what: "a command in the log", detail },
            fault => fault,
        })?;
        Ok(Self { address, tracestate, precondition, authority, ..envelope })
    }
}

/// Executes a command: checks it first, then changes the state through `ctx`. An `Err` changes nothing.
pub trait Execute {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt>;
}

/// The properties that a command declares in [`commands!`](crate::commands).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Properties {
    /// A stable name for metrics, logs and spans, like `order.place`.
    pub name: &'static str,
    /// What its sender did, in a merchant's words: `deleted a product`. A restore reports the commands that are audited or
    /// repeated, so those must declare it. For others it defaults to the name.
    pub summary: &'static str,
    /// Whether the command adds data that can wait while disks are nearly full. It is `false` for commands that free
    /// space, that finish work in progress, or that staff need in order to sign in and free space. The leader checks this
    /// before it proposes a command; apply never does.
    pub adds_data: bool,
    /// Whether the audit trail records the command when staff or an API client sends it. It is `false` for what shoppers,
    /// consumers, workers and nodes send. The trail is replicated, so a change needs a new active version.
    pub audited: bool,
    pub restore: AfterRestore,
    /// Whether the command erases personal data. Each node then purges the copies in its log and files.
    pub erases: bool,
    /// The lowest active version at which the command may be in the log. Older releases cannot decode it, so no node
    /// proposes it earlier, and apply rejects it on every node alike.
    pub since: u32,
}

/// What becomes of a command when the shop is restored to a moment before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AfterRestore {
    /// It is undone. Right only for a command that takes no right away and erases no personal data.
    Discard,
    /// It is submitted again. If it can grant rights too, `narrow.rs` in `services/restore` leaves those out.
    Repeat,
    /// It cannot be submitted again. `access.rs` there finds what it took away by comparing the two states.
    Compare,
}

macro_rules! slices {
    ($($variant:ident: $slice:ident,)*) => {
        /// All commands, by slice. Stored by position: append only.
        #[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum Command { $($variant(crate::$slice::Command),)* }

        // A derived `clone` is inlined, so each crate that calls it would compile that of every command.
        impl Clone for Command {
            #[inline(never)]
            fn clone(&self) -> Self {
                match self { $(Self::$variant(command) => Self::$variant(command.clone()),)* }
            }
        }

        $(impl From<crate::$slice::Command> for Command {
            fn from(command: crate::$slice::Command) -> Self {
                Self::$variant(command)
            }
        })*

        impl Command {
            /// The names of the commands of each slice, in stored order.
            pub const NAMES: &[&[&str]] = &[$(crate::$slice::Command::NAMES,)*];

            pub fn properties(&self) -> Properties {
                match self { $(Self::$variant(command) => command.properties(),)* }
            }
        }

        impl Execute for Command {
            fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
                match self { $(Self::$variant(command) => command.execute(ctx),)* }
            }
        }
    };
}

slices! {
    User: user,
    Catalog: catalog,
    Inventory: inventory,
    Cart: cart,
    Order: order,
    Payment: payment,
    Broker: broker,
    Notification: email,
    Cluster: cluster,
    Sms: sms,
    Staff: staff,
    Grant: oauth,
    Audit: audit,
    Certificate: certificate,
    Passkey: passkey,
    Pricing: pricing,
    Storefront: storefront,
    View: views,
    Import: import,
    Invoice: invoice,
    Return: returns,
    Withdrawal: withdrawal,
    Webhook: webhook,
    PastOrder: past_order,
    Restore: restore,
    Subscriber: subscriber,
    Meta: meta,
    Label: label,
    Traffic: traffic,
}

impl Command {
    /// Returns a stable name for metrics, logs and spans, like `order.place`.
    pub fn name(&self) -> &'static str {
        self.properties().name
    }
}

/// Declares a slice's commands in stored order, each with its [`Properties`]:
///
/// ```text
/// "put_page" => put_page::PutPage { adds_data: true, audited: true, restore: Discard, since: 9, summary: "saved a page" },
/// ```
///
/// Declare the modules outside the macro, because `cargo fmt` does not expand it.
#[macro_export]
macro_rules! commands {
    ($slice:literal: $(
        $name:literal => $module:ident::$command:ident {
            adds_data: $adds_data:literal, audited: $audited:literal, restore: $restore:ident
            $(, erases: $erases:literal)? $(, since: $since:literal)? $(, summary: $summary:literal)?
        },
    )*) => {
        $($(const _: () = assert!($since <= $crate::VERSIONS.most, "this release does not support the command's version");)?)*

        $($(const _: () = assert!(
            !$erases || matches!($crate::command::AfterRestore::$restore, $crate::command::AfterRestore::Repeat),
            "a restore must repeat an erasure"
        );)?)*

        $(const _: () = {
            let is_repeated = matches!($crate::command::AfterRestore::$restore, $crate::command::AfterRestore::Repeat);
            let summary: &[&str] = &[$($summary)?];
            let is_reported = $audited || is_repeated;
            assert!(!is_reported || !summary.is_empty(), concat!("the command `", $name, "` needs a `summary`"));
        };)*

        $(pub use $module::$command;)*

        /// The commands of this slice. Stored by position: append only.
        #[allow(clippy::enum_variant_names, reason = "a variant has the name of its command")]
        #[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        pub enum Command { $($command($command),)* }

        $(impl From<$command> for $crate::Command {
            fn from(command: $command) -> Self {
                Command::$command(command).into()
            }
        })*

        impl Command {
            /// The names of all commands of this slice, in stored order.
            pub const NAMES: &'static [&'static str] = &[$(concat!($slice, ".", $name),)*];

            pub fn properties(&self) -> $crate::command::Properties {
                match self {
                    $(Self::$command(_) => $crate::command::Properties {
                        name: concat!($slice, ".", $name),
                        summary: [$($summary,)? concat!($slice, ".", $name)][0],
                        adds_data: $adds_data,
                        audited: $audited,
                        restore: $crate::command::AfterRestore::$restore,
                        erases: false $(|| $erases)?,
                        since: $crate::version::declared(&[$($since)?]),
                    },)*
                }
            }

            /// Returns a stable name for metrics, logs and spans.
            pub fn name(&self) -> &'static str {
                self.properties().name
            }
        }

        impl $crate::command::Execute for Command {
            fn execute(&self, ctx: &mut $crate::Ctx<'_, '_>) -> Result<$crate::Outcome, $crate::Halt> {
                match self { $(Self::$command(command) => $crate::command::Execute::execute(command, ctx),)* }
            }
        }
    };
}

#[cfg(test)]
mod tests {
    use crate::Command;
    use crate::broker::{CreateTopic, TrimEvents};
    use crate::lease::{AcquireLease, Fence};

    #[test]
    fn what_adds_data_can_wait() {
        let check = |command: Command, expect| {
            assert_eq!(command.properties().adds_data, expect, "{}", command.name())
        };
        check(CreateTopic { name: "t".into(), partitions: 1, retention_days: None }.into(), true);
        check(AcquireLease { queue: "mail".into(), holder: 1 }.into(), false);
        let fence = Fence { queue: "retention".into(), epoch: 1 };
        check(TrimEvents { fence, below: 9 }.into(), false);
    }
}
