//! `shopctl token`: the tokens with which machines join the cluster.

mod view;

use std::time::Duration;

use shop::ids::JoinTokenId;
use shopnode_api_types::cluster::{JoinTokenCreated, JoinTokenInput, JoinTokensQuery};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::subcommands::lookup::Lookup;

/// Create, list and revoke cluster join tokens
#[derive(Debug, clap::Subcommand)]
pub enum Token {
    /// Create a join token. It is printed once and lets one machine join
    Create {
        /// Lifetime, 1m to 24h (default: 1h)
        #[arg(long, value_name = "TIME", value_parser = parse_lifetime)]
        expires_in: Option<Duration>,
    },
    /// List join tokens and their states
    List {
        #[command(flatten)]
        paging: Paging,
    },
    Get(Lookup),
    /// Revoke an unused join token
    Revoke {
        id: JoinTokenId,
    },
}

impl Token {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Create { expires_in } => {
                let expires_in_seconds = expires_in.map(|lifetime| lifetime.as_secs());
                let body = Payload::json(&JoinTokenInput { expires_in_seconds })?;
                let answer = context.client.change(&op::CreateJoinToken.at([]), body).await?;
                context.changed(&answer, |made: &JoinTokenCreated| {
                    (format!("created token {}", made.id), view::created(made))
                })
            }
            Self::Get(lookup) => lookup.run(context, &op::ListJoinTokens.at([])).await,
            Self::List { paging } => {
                let query = |limit, cursor| JoinTokensQuery { limit, cursor };
                paging::list(context, &op::ListJoinTokens.at([]), paging, query, view::list).await
            }
            Self::Revoke { id } => {
                let answer = context.client.change(&op::RevokeJoinToken.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("revoked token {id}"))
            }
        }
    }
}

/// Reads a lifetime like `90s`, `30m` or `12h`.
fn parse_lifetime(text: &str) -> Result<Duration, String> {
    let wrong = || "expected a duration such as 90s, 30m or 12h".to_owned();
    let unit = match text.chars().last() {
        Some('s') => 1,
        Some('m') => 60,
        Some('h') => 3_600,
        _ => return Err(wrong()),
    };
    let count: u64 = text[..text.len() - 1].parse().map_err(|_| wrong())?;
    count.checked_mul(unit).map(Duration::from_secs).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::parse_lifetime;

    #[test]
    fn times_have_a_unit() {
        assert_eq!(parse_lifetime("90s"), Ok(Duration::from_secs(90)));
        assert_eq!(parse_lifetime("12h"), Ok(Duration::from_secs(43_200)));
        for wrong in ["", "m", "90", "1d", "-1m", "1.5h", "99999999999999999999h"] {
            assert!(parse_lifetime(wrong).is_err(), "{wrong}");
        }
    }
}
