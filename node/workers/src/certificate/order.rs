//! One order at the CA, step by step (RFC 8555, section 7.4).

use std::sync::Arc;
use std::time::Duration;

use instant_acme::{
    Account, AuthorizationStatus, ChallengeType, Error, Identifier, NewOrder, Order, OrderStatus, RetryPolicy,
};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use shop::certificate::{
    self, BeginOrder, Certificate, Challenge, Challenges, KeepRequest, OpenChallenges, SaveAccount,
    SaveCertificate, queries,
};
use shop::lease::Fence;
use shopnode_base::config::ChallengeKind;
use shopnode_base::secrets::{SealError, SealKey};
use shopnode_integrations::acme::{Authority, advice, refusal};
use tokio::time::timeout;
use tracing::{info, warn};
use zeroize::Zeroizing;

use super::renewal::{Suggestion, identifier};
use super::sealed::{self, Unusable, certified};
use crate::context::{WorkerContext, WorkerError};

/// The deadline of a whole order.
const ORDER_LIMIT: Duration = Duration::from_secs(10 * 60);
/// How long the authority may take to check the names, or to issue the certificate.
const PATIENCE: RetryPolicy =
    RetryPolicy::new().initial_delay(Duration::from_secs(1)).backoff(1.5).timeout(Duration::from_secs(180));
/// How long a certificate that was requested is fetched, and not ordered again: an hour. One that cannot be used delays the next
/// order no longer.
const REQUEST_MILLIS: u64 = 60 * 60 * 1_000;
/// How long the order waits for nodes that do not confirm the challenges. They are most likely off, and then the
/// authority cannot ask them either.
const NODES_LIMIT: Duration = Duration::from_secs(10);

/// What to order, and where.
#[derive(Clone)]
pub struct Orders {
    pub authority: Arc<Authority>,
    /// The names of the certificate, sorted.
    pub names: Vec<String>,
    pub challenge: ChallengeKind,
    pub seal: Arc<SealKey>,
}

/// Why an order gave no certificate.
#[derive(Debug, thiserror::Error)]
enum OrderError {
    #[error(transparent)]
    Worker(#[from] WorkerError),
    #[error(transparent)]
    Authority(#[from] Error),
    /// The authority could not check names. The texts are its own.
    #[error("{texts}")]
    Unproven { texts: String, refusal: Option<String> },
    #[error("the CA does not offer {0}")]
    NotOffered(ChallengeKind),
    #[error("cannot generate a key or a certificate signing request: {0}")]
    Request(#[from] rcgen::Error),
    #[error("the issued certificate cannot be used: {0}")]
    Unusable(#[from] Unusable),
    #[error(transparent)]
    Sealed(#[from] SealError),
    #[error("the order did not complete within {} minutes", ORDER_LIMIT.as_secs() / 60)]
    Late,
}

impl OrderError {
    /// Returns what an operator can do.
    fn advice(&self) -> &'static str {
        match self {
            OrderError::Authority(error) => advice(refusal(error)),
            OrderError::Unproven { refusal, .. } => advice(refusal.as_deref().or(Some("unauthorized"))),
            OrderError::NotOffered(_) => "set http.tls.acme.challenge to the other challenge type",
            _ => "the next order may succeed; if it does not, report this message",
        }
    }
}

impl Orders {
    /// Returns whether the certificate is the one that this node would order.
    pub fn wants(&self, certificate: &Certificate) -> bool {
        certificate.directory == self.authority.directory() && certificate.names == self.names
    }

    /// Orders a certificate and stores it. The log and a metric say how it ended.
    pub async fn order(self, context: WorkerContext, fence: Fence, replaced: Option<Certificate>) {
        let names = self.names.join(", ");
        let directory = self.authority.directory();
        let done = timeout(ORDER_LIMIT, self.run(&context, &fence, replaced.as_ref())).await;
        match done.unwrap_or(Err(OrderError::Late)) {
            Ok(()) => {
                context.metrics.tls.certificate_ordered(true);
                info!(names, directory, challenge = %self.challenge, "the CA issued a certificate");
            }
            // Another node goes on.
            Err(OrderError::Worker(WorkerError::LeaseOver)) => {}
            Err(error) => {
                context.metrics.tls.certificate_ordered(false);
                let next = context.read(|view| queries::tries(view)).await.ok().flatten();
                let next_order = next.map(|tries| tries.next_at.to_string());
                let advice = error.advice();
                let why = match error {
                    // Its sources say why a connection failed.
                    OrderError::Authority(error) => format!("{:#}", anyhow::Error::new(error)),
                    error => error.to_string(),
                };
                let challenge = self.challenge;
                warn!(
                    names,
                    directory,
                    %challenge,
                    why,
                    next_order,
                    "the CA did not issue a certificate: {advice}"
                );
            }
        }
    }

    async fn run(
        &self,
        context: &WorkerContext,
        fence: &Fence,
        replaced: Option<&Certificate>,
    ) -> Result<(), OrderError> {
        context.submit_and_apply(BeginOrder { fence: fence.clone() }).await?;
        let account = match self.saved_account(context).await? {
            Some(account) => account,
            None => self.new_account(context, fence).await?,
        };
        if let Some((chain, sealed_key)) = self.requested(context, &account).await? {
            return self.save(context, fence, chain, sealed_key).await;
        }
        let mut order = match self.place(&account, replaced).await {
            // An authority for tests forgets accounts when it restarts, and others may delete unused ones.
            Err(error) if refusal(&error) == Some("accountDoesNotExist") => {
                let account = self.new_account(context, fence).await?;
                self.place(&account, None).await?
            }
            placed => placed?,
        };
        let challenges = self.challenges(&mut order).await?;
        if !challenges.is_empty() {
            let open = OpenChallenges { fence: fence.clone(), challenges: Challenges(challenges) };
            let index = context.submit_and_apply(open).await?;
            let missing = context.applied_by_all(index, NODES_LIMIT).await;
            if !missing.is_empty() {
                info!(nodes = ?missing, "these nodes are not ready for the CA's challenge");
            }
            self.let_check(&mut order).await?;
        }
        match order.poll_ready(&PATIENCE).await {
            Ok(OrderStatus::Ready) => {}
            Ok(_) => return Err(unproven(&mut order, None).await),
            Err(Error::Api(problem)) => return Err(unproven(&mut order, Some(Error::Api(problem))).await),
            Err(error) => return Err(error.into()),
        }
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let mut request = CertificateParams::new(self.names.clone())?;
        request.distinguished_name = DistinguishedName::new();
        let request = request.serialize_request(&key)?;
        let sealed_key = self.seal.seal(sealed::CERTIFICATE, &Zeroizing::new(key.serialize_der()))?;
        let keep = KeepRequest {
            fence: fence.clone(),
            directory: self.authority.directory().to_owned(),
            names: self.names.clone(),
            order: order.url().to_owned(),
            sealed_key: sealed_key.clone(),
        };
        context.submit_and_apply(keep).await?;
        order.finalize_csr(request.der()).await?;
        info!("waiting for the CA to issue the certificate");
        let chain = order.poll_certificate(&PATIENCE).await?;
        self.save(context, fence, chain, sealed_key).await
    }

    /// Returns the certificate that a node has requested shortly before it died, and its sealed key.
    async fn requested(
        &self,
        context: &WorkerContext,
        account: &Account,
    ) -> Result<Option<(String, Vec<u8>)>, OrderError> {
        let directory = self.authority.directory();
        let now = context.now();
        let request = context.read(|view| queries::requested(view)).await?.filter(|request| {
            let is_recent = now.since(request.sent_at) < REQUEST_MILLIS;
            is_recent && request.directory == directory && request.names == self.names
        });
        let Some(request) = request else { return Ok(None) };
        match fetch(account, request.order).await {
            Ok(chain) => Ok(chain.map(|chain| (chain, request.sealed_key))),
            Err(error) => {
                info!(%error, "cannot fetch the previously requested certificate: ordering a new certificate");
                Ok(None)
            }
        }
    }

    async fn save(
        &self,
        context: &WorkerContext,
        fence: &Fence,
        chain: String,
        sealed_key: Vec<u8>,
    ) -> Result<(), OrderError> {
        certified(&chain, &self.seal.open(sealed::CERTIFICATE, &sealed_key)?)?;
        let save = SaveCertificate {
            fence: fence.clone(),
            directory: self.authority.directory().to_owned(),
            names: self.names.clone(),
            chain,
            sealed_key,
        };
        context.submit_and_apply(save).await?;
        Ok(())
    }

    async fn saved_account(&self, context: &WorkerContext) -> Result<Option<Account>, OrderError> {
        let directory = self.authority.directory().to_owned();
        let Some(saved) = context.read(move |view| queries::account(view, &directory)).await? else {
            return Ok(None);
        };
        let credentials = self.seal.open(sealed::ACCOUNT, &saved.sealed)?;
        Ok(Some(self.authority.open(&credentials).await?))
    }

    async fn new_account(&self, context: &WorkerContext, fence: &Fence) -> Result<Account, OrderError> {
        let (account, credentials) = self.authority.register().await?;
        let directory = self.authority.directory().to_owned();
        let sealed = self.seal.seal(sealed::ACCOUNT, &credentials)?;
        let save = SaveAccount { fence: fence.clone(), account: certificate::Account { directory, sealed } };
        context.submit_and_apply(save).await?;
        Ok(account)
    }

    /// Places the order. An order that names the certificate it replaces is exempt from Let's Encrypt's limits
    /// (<https://letsencrypt.org/docs/rate-limits/>), but an authority may refuse the name.
    async fn place(&self, account: &Account, replaced: Option<&Certificate>) -> Result<Order, Error> {
        let names: Vec<Identifier> = self.names.iter().cloned().map(Identifier::Dns).collect();
        if let Some(replaced) = replaced.and_then(identifier) {
            match account.new_order(&NewOrder::new(&names).replaces(replaced)).await {
                Err(Error::Api(problem)) => info!(%problem, "the CA rejected the order as a renewal"),
                placed => return placed,
            }
        }
        account.new_order(&NewOrder::new(&names)).await
    }

    /// Returns the challenges of all names that the authority does not trust yet.
    async fn challenges(&self, order: &mut Order) -> Result<Vec<Challenge>, OrderError> {
        let mut challenges = Vec::new();
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status != AuthorizationStatus::Pending {
                continue;
            }
            let challenge = authorization.challenge(self.kind());
            let challenge = challenge.ok_or(OrderError::NotOffered(self.challenge))?;
            challenges.push(Challenge {
                name: challenge.identifier().to_string(),
                token: challenge.token.clone(),
                key_authorization: challenge.key_authorization().as_str().to_owned(),
            });
        }
        Ok(challenges)
    }

    /// Tells the authority that it may check the names.
    async fn let_check(&self, order: &mut Order) -> Result<(), OrderError> {
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status == AuthorizationStatus::Pending
                && let Some(mut challenge) = authorization.challenge(self.kind())
            {
                challenge.set_ready().await?;
            }
        }
        Ok(())
    }

    fn kind(&self) -> ChallengeType {
        match self.challenge {
            ChallengeKind::Http01 => ChallengeType::Http01,
            ChallengeKind::TlsAlpn01 => ChallengeType::TlsAlpn01,
        }
    }

    /// Asks the authority when to renew this certificate.
    pub async fn ask_when_to_renew(self, context: WorkerContext, certificate: Certificate) -> Suggestion {
        let suggestion = async {
            let account = self.saved_account(&context).await?;
            let account = account.ok_or(Error::Str("an account"))?;
            Ok::<_, OrderError>(Suggestion::ask(&account, &certificate).await?)
        };
        suggestion.await.unwrap_or_else(|error| {
            tracing::debug!(%error, "the CA provides no renewal information: renewing based on the certificate's age");
            Suggestion::none(&certificate)
        })
    }
}

/// Returns the certificate of an order, or `None` if the authority issues none for it.
async fn fetch(account: &Account, order: String) -> Result<Option<String>, Error> {
    let mut order = account.order(order).await?;
    let status = order.state().status;
    if !matches!(status, OrderStatus::Processing | OrderStatus::Valid) {
        return Ok(None);
    }
    order.poll_certificate(&PATIENCE).await.map(Some)
}

/// Returns why the authority does not trust the names. It says so at each challenge, and may say so at the order.
async fn unproven(order: &mut Order, problem: Option<Error>) -> OrderError {
    let mut texts = Vec::new();
    let mut kind = None;
    let mut authorizations = order.authorizations();
    while let Some(Ok(mut authorization)) = authorizations.next().await {
        let Ok(state) = authorization.refresh().await else { continue };
        for error in state.challenges.iter().filter_map(|challenge| challenge.error.clone()) {
            texts.push(format!("{}: {error}", state.identifier()));
            kind = refusal(&Error::Api(error)).map(str::to_owned).or(kind);
        }
    }
    match problem {
        Some(problem) if texts.is_empty() => problem.into(),
        _ if texts.is_empty() => OrderError::Unproven {
            texts: "the CA rejected the order without giving a reason".to_owned(),
            refusal: None,
        },
        _ => OrderError::Unproven { texts: texts.join("; "), refusal: kind },
    }
}
