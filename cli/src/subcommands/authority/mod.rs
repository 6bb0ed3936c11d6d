//! `shopctl authority`: the certificate authorities that nodes trust, and their replacement.

mod view;

use shopnode_api_types::cluster::{AuthoritiesView, AuthorityView, RetireAuthorityInput};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;

/// List, rotate and retire the cluster's certificate authorities (CAs)
///
/// After `rotate`, the new CA signs certificates and both CAs are trusted. Nodes renew their certificates
/// automatically. Once `list` shows no node on the old CA, `retire` it.
#[derive(Debug, clap::Subcommand)]
pub enum Authority {
    /// List CAs and the nodes that use each
    List,
    /// Create a CA that signs all new certificates. Fails if a node is unreachable. Existing join tokens
    /// become invalid
    Rotate,
    /// Retire a CA permanently. Fails if a node still has a certificate from it
    Retire {
        /// Fingerprint of the CA, as shown by `list`
        fingerprint: String,
        /// Retire even if nodes are unreachable. Nodes that still use this CA are locked out permanently
        #[arg(long)]
        ignore_silent: bool,
    },
}

impl Authority {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List => {
                let answer = context.client.get(&op::ListAuthorities.at([]), &()).await?;
                context.output.answer(&answer.body, |all: &AuthoritiesView| view::all(all))
            }
            Self::Rotate => {
                let answer = context.client.change(&op::RotateAuthority.at([]), Payload::Nothing).await?;
                context.changed(&answer, |made: &AuthorityView| {
                    (
                        format!("CA {} now signs new certificates", made.fingerprint),
                        vec![view::list(std::slice::from_ref(made))],
                    )
                })
            }
            Self::Retire { fingerprint, ignore_silent } => {
                let body = Payload::json(&RetireAuthorityInput { ignore_silent })?;
                let answer = context.client.change(&op::RetireAuthority.at([&fingerprint]), body).await?;
                context.changed(&answer, |gone: &AuthorityView| {
                    (format!("retired CA {}", gone.fingerprint), vec![view::list(std::slice::from_ref(gone))])
                })
            }
        }
    }
}
