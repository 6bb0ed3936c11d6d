//! Reads a payment again at its provider, with its refunds and disputes: after a hint, because the provider lists it as
//! changed, or before the shop gives money back.

use std::sync::Arc;

use shop::Command;
use shop::ids::PaymentId;
use shop::order::Orders;
use shop::payment::{
    Attempt, Dispute, Observe, ObserveConnected, ObserveDispute, PaymentReport, PaymentStatus, Provider,
    RefundState, RefundStatus, Report, Source, State, Transaction, queries,
};
use shopnode_integrations::checked::Checked;
use shopnode_integrations::payment::{CallError, Hint, HostedPayments, Observed, Retrieve, codes};
use storage::{Fault, Read, View};

use super::translate;

/// The shop's account at a card processor or at a connected provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Account {
    Cards(Provider),
    /// The name of the connection.
    Connected(String),
}

impl Account {
    /// Returns `None` for a payment that no provider has made.
    pub fn of(attempt: &Attempt) -> Option<Self> {
        match attempt.connection() {
            Some(name) => Some(Self::Connected(name.to_owned())),
            None => attempt.provider.charges_cards().then_some(Self::Cards(attempt.provider)),
        }
    }

    pub fn name(&self) -> &str {
        match self {
            Self::Cards(processor) => processor.as_str(),
            Self::Connected(name) => name,
        }
    }

    pub(super) fn owns(&self, attempt: &Attempt) -> bool {
        Self::of(attempt).as_ref() == Some(self)
    }
}

/// One payment to read again.
pub struct Reread {
    account: Account,
    attempt: Option<PaymentId>,
    pub reference: String,
}

impl Reread {
    /// Returns `None` if the hint names no payment that this account has made.
    pub fn of(view: &View<'_>, account: &Account, hint: Hint) -> Result<Option<Self>, Fault> {
        let (attempt, reference) = match hint {
            Hint::Reference(reference) => (None, Some(reference)),
            Hint::Attempt(id) => {
                let order = view.get::<Orders>(&id.order())?;
                let attempt = order.as_ref().and_then(|order| queries::attempt(order, id));
                let own = attempt.filter(|attempt| account.owns(attempt));
                (Some(id), own.and_then(Attempt::payment_object).map(str::to_owned))
            }
        };
        Ok(reference.map(|reference| Self { account: account.clone(), attempt, reference }))
    }

    /// Adds the payment, its refunds and its disputes. After a failure, those that were added still hold.
    pub async fn run(self, client: Arc<dyn HostedPayments>, found: &mut Vec<Seen>) -> Result<(), CallError> {
        let Self { account, attempt, reference } = self;
        let provider: Arc<dyn HostedPayments> = match account {
            Account::Cards(_) => client,
            Account::Connected(_) => Arc::new(Checked { client: Ok(client), attempt }),
        };
        let request = Retrieve { provider_id: reference, traceparent: None };
        let Some(payment) = if_found(provider.retrieve(&request).await)? else { return Ok(()) };
        // The account may also take payments for something other than this shop.
        if payment.attempt_id.as_ref().is_none_or(|id| id.parse::<PaymentId>().is_err()) {
            return Ok(());
        }
        let transaction = translate::transaction(&payment);
        found.extend(translate::reports(&payment).into_iter().map(|(_, report)| Seen {
            account: account.clone(),
            report,
            dispute: None,
            transaction: transaction.clone(),
        }));
        found.extend(disputes(&account, provider.as_ref(), &payment).await?);
        Ok(())
    }
}

/// Asks for the disputes of a payment that was just read.
pub(super) async fn disputes(
    account: &Account,
    provider: &dyn HostedPayments,
    payment: &Observed,
) -> Result<Vec<Seen>, CallError> {
    let report = translate::report(payment);
    if report.status != PaymentStatus::Captured {
        return Ok(Vec::new());
    }
    let request = Retrieve { provider_id: payment.provider_id.clone(), traceparent: None };
    let listed = provider.disputes(&request).await?;
    let seen = |dispute| Seen {
        account: account.clone(),
        report: Report::Payment(report.clone()),
        dispute: Some(dispute),
        transaction: translate::transaction(payment),
    };
    Ok(listed.into_iter().map(seen).collect())
}

/// A payment, a refund or a dispute, as the provider has shown it.
pub struct Seen {
    pub(super) account: Account,
    /// Of a dispute, this is its payment.
    pub(super) report: Report,
    pub(super) dispute: Option<Dispute>,
    pub(super) transaction: Option<Transaction>,
}

impl Seen {
    /// Returns whether its command may change anything. Repeated look-ups thus add nothing to the log.
    pub fn is_news(&self, view: &View<'_>) -> Result<bool, Fault> {
        // A connected provider's lost payments are found in this way. A card processor is compared after a restore, and
        // its other payments belong to another shop.
        let is_wanted_if_unknown = matches!(self.account, Account::Connected(_));
        let named = match &self.report {
            Report::Payment(report) => report.payment.map(|id| (id, &report.object)),
            Report::Refund(report) => report.payment.as_ref().map(|(id, object)| (*id, object)),
        };
        let Some((id, object)) = named else { return Ok(is_wanted_if_unknown) };
        let Some(order) = view.get::<Orders>(&id.order())? else { return Ok(is_wanted_if_unknown) };
        let is_it =
            |attempt: &&Attempt| self.account.owns(attempt) && attempt.object.as_ref() == Some(object);
        let Some(attempt) = queries::attempt(&order, id).filter(is_it) else {
            return Ok(is_wanted_if_unknown);
        };
        Ok(match (&self.report, &self.dispute) {
            (_, Some(dispute)) => !attempt.disputes.contains(dispute),
            (Report::Payment(_), None) if self.transaction.is_some() && attempt.transaction().is_none() => {
                true
            }
            (Report::Payment(report), None) => {
                let is_still_reserved = attempt.capabilities().reserves_money
                    && (attempt.state, report.status) == (State::Authorized, PaymentStatus::Authorized);
                attempt.state != State::Captured && report.next_action.is_none() && !is_still_reserved
            }
            (Report::Refund(report), None) => {
                let mut refunds = order.refunds.iter();
                let known = refunds.find(|it| it.payment == id && it.object.as_ref() == Some(&report.object));
                !matches!(
                    (known.map(|refund| refund.state), report.status),
                    (Some(RefundState::Pending), RefundStatus::Pending)
                        | (Some(RefundState::Succeeded), RefundStatus::Succeeded)
                        | (Some(RefundState::Failed), RefundStatus::Failed)
                )
            }
        })
    }

    /// Returns the command that records it.
    pub fn command(self) -> Command {
        let Self { account, report, dispute, transaction } = self;
        // Like a webhook, this may overlap with a call of the order's worker.
        let source = Source::Webhook;
        match (account, report, dispute) {
            (Account::Connected(connection), report, dispute) => {
                ObserveConnected { fence: None, connection, source, report, dispute, transaction }.into()
            }
            (
                Account::Cards(provider),
                Report::Payment(PaymentReport { payment, object, .. }),
                Some(dispute),
            ) => ObserveDispute { provider, payment, payment_object: object, dispute }.into(),
            (Account::Cards(provider), report, _) => Observe { fence: None, provider, source, report }.into(),
        }
    }
}

/// Returns `None` for an object that the provider does not have. It may be of another account, such as one for tests.
pub(super) fn if_found<T>(result: Result<T, CallError>) -> Result<Option<T>, CallError> {
    match result {
        Err(error) if error.code() == codes::NOT_FOUND => Ok(None),
        result => result.map(Some),
    }
}
