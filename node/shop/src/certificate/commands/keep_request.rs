use serde::{Deserialize, Serialize};

use crate::certificate::{CertificateRequest, RequestedCertificate};
use crate::command::Execute;
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome};

/// Stores what it takes to fetch a certificate, before the worker requests it. If its node dies then, another one fetches the
/// certificate and orders no second one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeepRequest {
    pub fence: Fence,
    /// The URL of the directory of the authority.
    pub directory: String,
    /// The names that were ordered, sorted.
    pub names: Vec<String>,
    /// The URL of the order.
    pub order: String,
    /// The private key, sealed by the nodes' seal key.
    pub sealed_key: Vec<u8>,
}

impl Execute for KeepRequest {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let request = CertificateRequest {
            directory: self.directory.clone(),
            names: self.names.clone(),
            order: self.order.clone(),
            sealed_key: self.sealed_key.clone(),
            sent_at: ctx.now,
        };
        ctx.tx.put::<RequestedCertificate>(&(), &request)?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::KeepRequest;
    use crate::certificate::commands::fixtures::{begin, fence, harness};
    use crate::certificate::{SaveCertificate, queries};

    #[test]
    fn a_request_is_kept_for_the_next_order_until_its_certificate_is_stored() {
        let mut harness = harness();
        let directory = "https://a.example/dir".to_owned();
        let names = vec!["shop.example".to_owned()];
        harness.ok(begin());
        harness.ok(KeepRequest {
            fence: fence(),
            directory: directory.clone(),
            names: names.clone(),
            order: "https://a.example/order/1".into(),
            sealed_key: vec![1],
        });
        harness.ok(begin());
        let found = queries::requested(&harness.view()).unwrap().unwrap();
        assert_eq!((found.order.as_str(), found.sealed_key), ("https://a.example/order/1", vec![1]));
        harness.ok(SaveCertificate {
            fence: fence(),
            directory,
            names,
            chain: "PEM".into(),
            sealed_key: vec![1],
        });
        assert_eq!(queries::requested(&harness.view()).unwrap(), None);
    }
}
