use serde::{Deserialize, Serialize};

use crate::certificate::{Certificate, Certificates, PendingChallenges, RequestedCertificate, Tries};
use crate::command::Execute;
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome};

/// Stores a new certificate in the place of the one before. All nodes serve it from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveCertificate {
    pub fence: Fence,
    /// The URL of the directory of the authority that issued it.
    pub directory: String,
    /// The names that were ordered, sorted.
    pub names: Vec<String>,
    /// The certificate and those of its issuers (PEM).
    pub chain: String,
    /// Sealed by the nodes' seal key.
    pub sealed_key: Vec<u8>,
}

impl Execute for SaveCertificate {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let certificate = Certificate {
            directory: self.directory.clone(),
            names: self.names.clone(),
            chain: self.chain.clone(),
            sealed_key: self.sealed_key.clone(),
            saved_at: ctx.now,
        };
        ctx.tx.put::<Certificates>(&(), &certificate)?;
        ctx.tx.delete::<Tries>(&())?;
        ctx.tx.delete::<PendingChallenges>(&())?;
        ctx.tx.delete::<RequestedCertificate>(&())?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SaveCertificate;
    use crate::certificate::commands::fixtures::{begin, fence, harness};
    use crate::certificate::queries;

    #[test]
    fn a_certificate_replaces_the_one_before_and_ends_its_order() {
        let mut harness = harness();
        for chain in ["first", "second"] {
            harness.ok(begin());
            harness.ok(SaveCertificate {
                fence: fence(),
                directory: "https://a.example/dir".into(),
                names: vec!["shop.example".into()],
                chain: chain.into(),
                sealed_key: vec![1],
            });
            assert_eq!(queries::certificate(&harness.view()).unwrap().unwrap().chain, chain);
            assert_eq!(queries::tries(&harness.view()).unwrap(), None);
        }
    }
}
