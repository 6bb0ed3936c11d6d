//! `shopctl signing-key`: the keys that sign tokens.

use serde::{Deserialize, Serialize};
use shop::Timestamp;
use shopnode_api_types::Page;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table, format_time};

/// Rotate the keys that sign access tokens and ID tokens
#[derive(Debug, clap::Subcommand)]
pub enum SigningKey {
    /// List the keys
    List,
    /// Create a new key. Nobody is signed out
    Rotate {
        /// What the key signs
        #[arg(value_enum)]
        kind: Kind,
    },
    /// Retire a key immediately, for example if it may be compromised
    Retire {
        /// Key id, as shown by `list`
        id: String,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Kind {
    /// Access tokens for this API (EdDSA)
    AccessTokens,
    /// OpenID Connect ID tokens for apps (RS256)
    IdTokens,
}

#[derive(Serialize)]
struct Input {
    algorithm: &'static str,
}

#[derive(Deserialize)]
struct Key {
    id: String,
    algorithm: String,
    signs: bool,
    created_at: Timestamp,
    retired_at: Option<Timestamp>,
}

impl SigningKey {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List => {
                let answer = context.client.get(&op::ListSigningKeys.at([]), &()).await?;
                context.output.answer(&answer.body, |keys: &Page<Key>| vec![table(&keys.data)])
            }
            Self::Rotate { kind } => {
                let algorithm = if kind == Kind::AccessTokens { "EdDSA" } else { "RS256" };
                let body = Payload::json(&Input { algorithm })?;
                let answer = context.client.change(&op::RotateSigningKey.at([]), body).await?;
                context.changed(&answer, |keys: &Page<Key>| {
                    ("created a new key".into(), vec![table(&keys.data)])
                })
            }
            Self::Retire { id } => {
                let answer = context.client.change(&op::RetireSigningKey.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("retired key {id}"))
            }
        }
    }
}

fn table(keys: &[Key]) -> Table {
    let mut table = Table::new(&["KEY", "ALGORITHM", "STATE", "CREATED", "RETIRED"]);
    for key in keys {
        let state = match (key.retired_at, key.signs) {
            (Some(_), _) => "retired",
            (None, true) => "signs",
            (None, false) => "waits",
        };
        table.row(vec![
            Cell::text(&key.id),
            Cell::text(&key.algorithm),
            Cell::state(state),
            Cell::time(key.created_at),
            Cell::maybe(key.retired_at.map(format_time)),
        ]);
    }
    table
}
