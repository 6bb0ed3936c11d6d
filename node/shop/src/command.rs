//! The entries of the log: an envelope with one command. All of it is a format on disk: append-only,
//! positional.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use storage::{Fault, codec};

use crate::actor::Actor;
use crate::ids::RequestId;
use crate::{
    audit, broker, cart, catalog, certificate, cluster, grant, inventory, notification, order, passkey,
    payment, pricing, sms, staff, user,
};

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

/// The active version from which commands and their events carry a `tracestate`.
pub const TRACESTATE_SINCE: u32 = 8;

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
}

/// The newest version byte before an encoded envelope. Version 2 puts the address before the fields of version 1, and
/// version 3 an optional address and the `tracestate`. An envelope has the lowest version that holds it.
pub const ENVELOPE_VERSION: u8 = 3;

impl Envelope {
    pub fn encode(&self) -> Result<Vec<u8>, Fault> {
        let mut bytes = match (&self.address, &self.tracestate) {
            (None, None) => vec![1],
            (Some(address), None) => codec::encode_versioned(2, address)?,
            (address, Some(tracestate)) => codec::encode_versioned(3, &(address, tracestate))?,
        };
        bytes.extend(storage::encode(self)?);
        Ok(bytes)
    }

    /// Decodes any envelope version up to this one. A newer version or an unknown command is a fault: this
    /// node is too old for the log. Damage does not get here, because the log guards its bytes with
    /// checksums.
    pub fn decode(bytes: &[u8]) -> Result<Self, Fault> {
        let (address, tracestate, body) = match bytes.split_first() {
            Some((1, body)) => (None, None, body),
            Some((2, body)) => {
                let (address, body) = codec::decode_front(body)?;
                (Some(address), None, body)
            }
            Some((3, body)) => {
                let ((address, tracestate), body) = codec::decode_front(body)?;
                (address, Some(tracestate), body)
            }
            Some((&newer, _)) => {
                let (what, known) = ("command envelope", ENVELOPE_VERSION);
                return Err(Fault::NewerVersion { what, found: newer, known });
            }
            None => return Err(Fault::corrupt("a command envelope", "the envelope is empty")),
        };
        let envelope: Self = storage::decode(body).map_err(|fault| match fault {
            Fault::Corrupt { detail, .. } => Fault::NewerKind { what: "a command in the log", detail },
            fault => fault,
        })?;
        Ok(Self { address, tracestate, ..envelope })
    }
}

/// All commands, by slice. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    User(user::Command),
    Catalog(catalog::Command),
    Inventory(inventory::Command),
    Cart(cart::Command),
    Order(order::Command),
    Payment(payment::Command),
    Broker(broker::Command),
    Notification(notification::Command),
    Cluster(cluster::Command),
    Sms(sms::Command),
    Staff(staff::Command),
    Grant(grant::Command),
    Audit(audit::Command),
    Certificate(certificate::Command),
    Passkey(passkey::Command),
    Pricing(pricing::Command),
}

impl Command {
    /// Returns a stable name for metrics, logs and spans, like `order.place`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::User(command) => command.name(),
            Self::Catalog(command) => command.name(),
            Self::Inventory(command) => command.name(),
            Self::Cart(command) => command.name(),
            Self::Order(command) => command.name(),
            Self::Payment(command) => command.name(),
            Self::Broker(command) => command.name(),
            Self::Notification(command) => command.name(),
            Self::Cluster(command) => command.name(),
            Self::Sms(command) => command.name(),
            Self::Staff(command) => command.name(),
            Self::Grant(command) => command.name(),
            Self::Audit(command) => command.name(),
            Self::Certificate(command) => command.name(),
            Self::Passkey(command) => command.name(),
            Self::Pricing(command) => command.name(),
        }
    }
}

impl Command {
    /// Returns the lowest active version at which this kind of command may be in the log: older releases do
    /// not know it, and stop at it. The proposing node checks the active version first; apply rejects the
    /// command below it, on every node alike.
    pub fn needs_level(&self) -> u32 {
        match self {
            Self::User(command) => command.needs_level(),
            Self::Catalog(command) => command.needs_level(),
            Self::Inventory(command) => command.needs_level(),
            Self::Cart(command) => command.needs_level(),
            Self::Order(command) => command.needs_level(),
            Self::Payment(command) => command.needs_level(),
            Self::Broker(command) => command.needs_level(),
            Self::Notification(command) => command.needs_level(),
            Self::Cluster(command) => command.needs_level(),
            Self::Sms(command) => command.needs_level(),
            Self::Staff(command) => command.needs_level(),
            Self::Grant(command) => command.needs_level(),
            Self::Audit(command) => command.needs_level(),
            Self::Certificate(command) => command.needs_level(),
            Self::Passkey(command) => command.needs_level(),
            Self::Pricing(command) => command.needs_level(),
        }
    }
}

macro_rules! from_slices {
    ($($variant:ident: $slice:ident,)*) => {
        $(impl From<$slice::Command> for Command {
            fn from(command: $slice::Command) -> Self {
                Self::$variant(command)
            }
        })*
    };
}

from_slices! {
    User: user,
    Catalog: catalog,
    Inventory: inventory,
    Cart: cart,
    Order: order,
    Payment: payment,
    Broker: broker,
    Notification: notification,
    Cluster: cluster,
    Sms: sms,
    Staff: staff,
    Grant: grant,
    Audit: audit,
    Certificate: certificate,
    Passkey: passkey,
    Pricing: pricing,
}

/// Executes a command: checks it first, then changes the state through `ctx`. An `Err` changes nothing.
pub trait Execute {
    fn execute(&self, ctx: &mut crate::Ctx<'_, '_>) -> Result<crate::Outcome, crate::Halt>;
}

/// Declares a slice's command enum from a list of `name => module::Type` lines, in stored order. A command
/// that is newer than the first level names its own: `name => module::Type since 8`.
#[macro_export]
macro_rules! commands {
    ($slice:literal: $($name:literal => $module:ident::$command:ident $(since $level:literal)?,)*) => {
        $(const _: () = assert!(
            $crate::level::declared(&[$($level)?]) <= $crate::LEVELS.most,
            "a command of a level that this program does not support"
        );)*

        $(mod $module;)*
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

            /// Returns a stable name for metrics, logs and spans.
            pub fn name(&self) -> &'static str {
                match self { $(Self::$command(_) => concat!($slice, ".", $name),)* }
            }

            /// Returns the lowest active version at which the command may be in the log.
            pub fn needs_level(&self) -> u32 {
                match self { $(Self::$command(_) => $crate::level::declared(&[$($level)?]),)* }
            }
        }

        impl $crate::command::Execute for Command {
            fn execute(&self, ctx: &mut $crate::Ctx<'_, '_>) -> Result<$crate::Outcome, $crate::Halt> {
                match self { $(Self::$command(command) => $crate::command::Execute::execute(command, ctx),)* }
            }
        }
    };
}
