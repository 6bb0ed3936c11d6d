//! Wraps the client of a connected payment provider, whose responses the shop does not take on trust.
//!
//! A response must be about what was asked, and its texts are bounded. The domain then compares the amounts.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use reqwest::Url;
use shop::Timestamp;
use shop::ids::PaymentId;
use shop::money::MAX_AMOUNT_MINOR;
use shop::payment::Dispute;

use crate::payment::{
    Call, CallError, Cancel, Capture, CreateSession, Find, Hint, HostedPayments, NextAction, Observed,
    ObservedRefund, ObservedSession, PaymentStatus, Refund, RefundStatus, Retrieve, Source, codes,
};
use crate::stripe::is_loopback;

/// The deadline of a call, however many requests its adapter makes.
const DEADLINE: Duration = Duration::from_secs(45);
/// The most refunds, or disputes, of one payment.
const MAX_LISTED: usize = 255;

pub struct Checked {
    /// The client, or the code and the detail with which every call is refused.
    pub client: Result<Arc<dyn HostedPayments>, (&'static str, String)>,
    /// The attempt that the calls are about, if it is known.
    pub attempt: Option<PaymentId>,
}

impl Checked {
    fn client(&self) -> Result<&dyn HostedPayments, CallError> {
        self.client.as_deref().map_err(|(code, detail)| CallError::NotDone {
            code: (*code).to_owned(),
            detail: detail.clone(),
            observed: None,
        })
    }

    fn payment(
        &self,
        mut seen: Observed,
        asked: Option<&str>,
        source: Source,
    ) -> Result<Observed, CallError> {
        check_object(&seen.provider_id, seen.amount.amount)?;
        require(asked.is_none_or(|id| id == seen.provider_id), "is about another payment")?;
        if let Some(ours) = self.attempt.map(|id| id.to_string()) {
            require(
                *seen.attempt_id.get_or_insert_with(|| ours.clone()) == ours,
                "is about another attempt",
            )?;
        }
        match &mut seen.status {
            PaymentStatus::RequiresAction { next_action: NextAction::Redirect { url } } => {
                let is_safe =
                    |url: &Url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(url));
                *url = Url::parse(url).ok().filter(is_safe).map(String::from).unwrap_or_default();
                // The attempt keeps its first URL, so only a new page needs one.
                require(
                    url.len() <= 2_048 && (asked.is_some() || !url.is_empty()),
                    "has no valid https URL",
                )?;
            }
            PaymentStatus::Declined { code } => tidy(code),
            _ => {}
        }
        if let Some(transaction) = &mut seen.transaction {
            check_object(&transaction.id, seen.amount.amount)?;
            transaction.pending_reason.iter_mut().for_each(tidy);
        }
        let ids = BTreeSet::from_iter(seen.refunds.iter().map(|refund| &refund.provider_refund_id));
        require(ids.len() == seen.refunds.len(), "has two refunds with the same id")?;
        require(ids.len() <= MAX_LISTED, "has too many refunds")?;
        seen.refunds.iter_mut().try_for_each(check_refund)?;
        Ok(Observed { source, capture_before: None, card_country: None, ..seen })
    }
}

impl HostedPayments for Checked {
    fn create_session<'a>(&'a self, request: &'a CreateSession) -> Call<'a, ObservedSession> {
        Box::pin(async move {
            let seen = in_time(self.client()?.create_session(request)).await?;
            Ok(self.payment(seen.payment, None, Source::Answer)?.into())
        })
    }

    fn retrieve_session<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedSession> {
        Box::pin(async move {
            let seen = in_time(self.client()?.retrieve_session(request)).await?;
            Ok(self.payment(seen.payment, Some(&request.provider_id), Source::Poll)?.into())
        })
    }

    fn retrieve<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Observed> {
        Box::pin(async move {
            let seen = in_time(self.client()?.retrieve(request)).await?;
            self.payment(seen, Some(&request.provider_id), Source::Poll)
        })
    }

    fn capture<'a>(&'a self, request: &'a Capture) -> Call<'a, Observed> {
        Box::pin(async move {
            let seen = in_time(self.client()?.capture(request)).await?;
            self.payment(seen, Some(&request.provider_id), Source::Answer)
        })
    }

    fn refund<'a>(&'a self, request: &'a Refund) -> Call<'a, ObservedRefund> {
        Box::pin(async move {
            let mut seen = in_time(self.client()?.refund(request)).await?;
            check_refund(&mut seen)?;
            for (named, asked) in [
                (&mut seen.refund_id, &request.refund_id),
                (&mut seen.provider_id, &request.provider_id),
                (&mut seen.attempt_id, &request.attempt_id),
            ] {
                require(*named.get_or_insert_with(|| asked.clone()) == *asked, "is about another refund")?;
            }
            require(seen.amount == request.amount, "has another amount than the refund")?;
            Ok(ObservedRefund { source: Source::Answer, ..seen })
        })
    }

    fn find_session<'a>(&'a self, request: &'a Find) -> Call<'a, Option<ObservedSession>> {
        Box::pin(async move {
            let Some(seen) = in_time(self.client()?.find_session(request)).await? else { return Ok(None) };
            Ok(Some(self.payment(seen.payment, None, Source::Poll)?.into()))
        })
    }

    fn expire_session<'a>(&'a self, request: &'a Cancel) -> Call<'a, ObservedSession> {
        Box::pin(async move {
            let seen = in_time(self.client()?.expire_session(request)).await?;
            Ok(self.payment(seen.payment, Some(&request.provider_id), Source::Answer)?.into())
        })
    }

    fn disputes<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Vec<Dispute>> {
        Box::pin(async move {
            let mut disputes = in_time(self.client()?.disputes(request)).await?;
            require(disputes.len() <= MAX_LISTED, "has too many disputes")?;
            for dispute in &mut disputes {
                check_object(&dispute.object, dispute.amount.amount)?;
                tidy(&mut dispute.reason);
            }
            Ok(disputes)
        })
    }

    fn changed_since(&self, since: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(async move { in_time(self.client()?.changed_since(since)).await })
    }

    fn refunded_since(&self, since: Timestamp) -> Call<'_, Vec<Hint>> {
        Box::pin(async move { in_time(self.client()?.refunded_since(since)).await })
    }
}

async fn in_time<T>(call: Call<'_, T>) -> Result<T, CallError> {
    // Unlike `timeout`, this does not poll an overdue call, which could send its request after a pause of the process.
    let result = tokio::select! {
        biased;
        () = tokio::time::sleep(DEADLINE) => None,
        result = call => Some(result),
    };
    match result {
        Some(Err(CallError::NotDone { mut code, detail, .. })) => {
            tidy(&mut code);
            Err(CallError::NotDone { code, detail, observed: None })
        }
        Some(result) => result,
        None => Err(CallError::Unknown {
            code: codes::TIMEOUT.to_owned(),
            detail: "no response in time".to_owned(),
        }),
    }
}

fn check_refund(refund: &mut ObservedRefund) -> Result<(), CallError> {
    if let RefundStatus::Failed { code } = &mut refund.status {
        tidy(code);
    }
    check_object(&refund.provider_refund_id, refund.amount.amount)
}

fn check_object(id: &str, amount_minor: i64) -> Result<(), CallError> {
    require(
        (1..=255).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_graphic()),
        "has an invalid id",
    )?;
    require((1..=MAX_AMOUNT_MINOR).contains(&amount_minor), "has an invalid amount")
}

/// Makes a code fit for events. The shop's own codes have a meaning in the books, so no provider may use them.
fn tidy(code: &mut String) {
    let plain = |letter: char| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '_' };
    *code = code.chars().take(64).map(plain).collect();
    if code.is_empty() || shop::payment::RESERVED_CODES.contains(&code.as_str()) {
        "failed".clone_into(code);
    }
}

fn require(holds: bool, otherwise: &str) -> Result<(), CallError> {
    let code = codes::MALFORMED_ANSWER;
    holds.ok_or_else(|| CallError::Unknown {
        code: code.to_owned(),
        detail: format!("the response {otherwise}"),
    })
}
