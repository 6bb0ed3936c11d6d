//! The services that a shopper waits for before an order is taxed. Stripe bills each calculation, and VIES blocks callers
//! that ask too often. So results are cached, and quotes never take the place of orders.

pub(crate) mod cache;

use std::sync::Arc;
use std::time::Duration;

use shop::Timestamp;
use shop::command::Dedupe;
use shop::ids::CustomerId;
use shop::pricing::tax::problems::TaxProblemKind;
use shop::pricing::tax::{ExternalTax, TaxRequest, VatResult};
use shopnode_base::backoff;
use tokio::sync::Semaphore;

use self::cache::Cache;
use super::stripe::Stripe;
use super::vies::{Checked, Vies};

/// Long enough for a checkout, and short enough for a new rate or registration to take effect.
const CALCULATION_LIFETIME: Duration = Duration::from_secs(15 * 60);
const VALID_ID_LIFETIME: Duration = Duration::from_secs(24 * 60 * 60);
/// A new company's id becomes valid at any time.
const INVALID_ID_LIFETIME: Duration = Duration::from_secs(10 * 60);
/// How often a node reports one kind of problem.
const REPORT_INTERVAL: Duration = Duration::from_secs(5 * 60);
/// How often a customer's browsing calls VIES while there is no result.
const PAGE_CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// How often a busy service is tried.
const MAX_TRIES: u32 = 5;
const MIN_RETRY_DELAY: Duration = Duration::from_millis(200);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub struct TaxServices {
    vies: Option<Vies>,
    timeout: Duration,
    vies_slots: Slots,
    provider_slots: Slots,
    /// By question, with the order that has claimed the calculation.
    calculations: Cache<([u8; 32], bool), (ExternalTax, Option<Dedupe>)>,
    /// By the buyer's id and the shop's.
    vat_checks: Cache<(String, Option<String>), (Checked, Timestamp)>,
    reported: Cache<TaxProblemKind, ()>,
    page_checks: Cache<CustomerId, ()>,
}

/// The concurrent calls to one service. Further ones wait within their deadline.
#[derive(Debug)]
struct Slots {
    quotes: Semaphore,
    orders: Semaphore,
}

/// For whom a service is called.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Purpose {
    Quote,
    /// The order with this idempotency key.
    Order(Dedupe),
}

/// Why a service gave no result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TaxError {
    #[error("the address cannot be located")]
    Address,
    /// The merchant has to fix the cause.
    #[error("refused: {0}")]
    Refused(String),
    #[error("the service is busy")]
    Busy,
    #[error("{0}")]
    Unavailable(String),
    #[error("the budget for quotes is used up")]
    OverBudget,
}

impl TaxServices {
    pub fn new(vies: Option<Vies>, timeout: Duration) -> Self {
        let slots = |quotes, orders| Slots { quotes: Semaphore::new(quotes), orders: Semaphore::new(orders) };
        Self {
            vies,
            timeout,
            vies_slots: slots(2, 4),
            provider_slots: slots(4, 64),
            calculations: Cache::default(),
            vat_checks: Cache::default(),
            reported: Cache::default(),
            page_checks: Cache::default(),
        }
    }

    pub const fn has_vies(&self) -> bool {
        self.vies.is_some()
    }

    /// Returns the provider's tax. `may_call` is asked only if a call is needed. A calculation becomes one transaction, so
    /// it serves any number of quotes, but one order.
    pub async fn calculate(
        &self,
        provider: Option<Arc<Stripe>>,
        question: &TaxRequest,
        purpose: &Purpose,
        left: Duration,
        may_call: impl FnOnce() -> bool,
    ) -> Result<ExternalTax, TaxError> {
        let provider = provider.ok_or_else(|| not_set("Stripe's secret key"))?;
        if !Stripe::can_locate(&question.place) {
            return Err(TaxError::Address);
        }
        let key = (question.hash(), question.is_delivered);
        let order = match purpose {
            Purpose::Quote => None,
            Purpose::Order(order) => Some(order),
        };
        let cached = self.calculations.with(&key, |(tax, claim)| {
            order.is_none_or(|order| claim.get_or_insert_with(|| order.clone()) == order).then(|| tax.clone())
        });
        if let Some(tax) = cached.flatten() {
            return Ok(tax);
        }
        if !may_call() {
            return Err(TaxError::OverBudget);
        }
        // While Stripe limits the rate, what it allows is left to orders.
        let tries = if order.is_some() { MAX_TRIES } else { 1 };
        let tax = self.call(self.provider_slots.of(purpose), tries, left, || provider.tax(question)).await?;
        self.calculations.insert(key, (tax.clone(), order.cloned()), CALCULATION_LIFETIME);
        Ok(tax)
    }

    /// Returns what VIES says about an id, and when it said so. `may_call` is asked only if a call is needed.
    pub async fn check_vat_id(
        &self,
        (id, requester): (&str, Option<&str>),
        purpose: &Purpose,
        now: Timestamp,
        left: Duration,
        may_call: impl FnOnce() -> bool,
    ) -> Result<(Checked, Timestamp), TaxError> {
        let vies = self.vies.as_ref().ok_or_else(|| not_set("tax.vies_url"))?;
        let key = (id.to_owned(), requester.map(str::to_owned));
        if let Some(cached) = self.vat_checks.with(&key, |cached| cached.clone()) {
            return Ok(cached);
        }
        if !may_call() {
            return Err(TaxError::OverBudget);
        }
        let checked =
            self.call(self.vies_slots.of(purpose), MAX_TRIES, left, || vies.check(id, requester)).await?;
        let lifetime =
            if checked.result == VatResult::Valid { VALID_ID_LIFETIME } else { INVALID_ID_LIFETIME };
        self.vat_checks.insert(key, (checked.clone(), now), lifetime);
        Ok((checked, now))
    }

    /// Returns whether a page may call VIES for this customer now, so that an outage does not slow down every page.
    pub fn may_check_for_page(&self, customer: CustomerId) -> bool {
        let is_due = self.page_checks.with(&customer, |()| ()).is_none();
        if is_due {
            self.page_checks.insert(customer, (), PAGE_CHECK_INTERVAL);
        }
        is_due
    }

    /// Returns whether this node should report a problem now, so that requests cannot flood the log with reports.
    pub fn should_report(&self, kind: TaxProblemKind) -> bool {
        let is_due = self.reported.with(&kind, |()| ()).is_none();
        if is_due {
            self.reported.insert(kind, (), REPORT_INTERVAL);
        }
        is_due
    }

    /// Makes a call within the timeout and half the time that the request has left, and repeats it while the service is busy.
    async fn call<T, F: Future<Output = Result<T, TaxError>>>(
        &self,
        slots: &Semaphore,
        tries: u32,
        left: Duration,
        call: impl Fn() -> F,
    ) -> Result<T, TaxError> {
        let in_turn = async {
            let _slot = slots.acquire().await;
            for failures in 1..tries {
                match call().await {
                    Err(TaxError::Busy) => {}
                    result => return result,
                }
                tokio::time::sleep(backoff::delay(failures, MIN_RETRY_DELAY, MAX_RETRY_DELAY)).await;
            }
            call().await
        };
        let result = tokio::time::timeout(self.timeout.min(left / 2), in_turn).await;
        result.unwrap_or_else(|_| Err(TaxError::Unavailable("no response within tax.timeout_ms".to_owned())))
    }
}

impl Slots {
    fn of(&self, purpose: &Purpose) -> &Semaphore {
        if *purpose == Purpose::Quote { &self.quotes } else { &self.orders }
    }
}

fn not_set(key: &str) -> TaxError {
    TaxError::Unavailable(format!("{key} is not set"))
}
