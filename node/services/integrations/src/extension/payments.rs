//! An extension as a provider of hosted payments.

use reqwest::Url;
use shop::ids::RefundId;
use shop::{Private, Timestamp};
use shopnode_contract::{NOT_FOUND, Response, payment as wire, require};

use super::{Extension, ExtensionError};
use crate::payment::{
    Call, CallError, Cancel, Capture, CreateSession, Find, HostedPayments, NextAction, Observed,
    ObservedRefund, ObservedSession, PaymentStatus, Refund, RefundStatus, Retrieve, codes,
};
use crate::stripe::is_loopback;

impl HostedPayments for Extension {
    fn create_session<'a>(&'a self, request: &'a CreateSession) -> Call<'a, ObservedSession> {
        Box::pin(async move {
            let call = wire::CreatePayment {
                key: request.attempt_id.clone(),
                amount: request.amount,
                description: request.title.clone(),
                order_number: request.purchase.order_number,
                language: request.language.clone(),
                email: request.email.clone().map(|Private(email)| email),
                shipping_address: request.purchase.shipping_address.clone().map(|Private(address)| address),
                return_url: request.return_url.0.clone(),
                callback_url: Some(self.callback_url.clone()),
                expires_at: Timestamp::from_millis(request.expires_at_s.unsigned_abs().saturating_mul(1_000)),
            };
            self.payment(self.call(&call, request.traceparent.as_deref()).await?).map(Into::into)
        })
    }

    fn find_session<'a>(&'a self, request: &'a Find) -> Call<'a, Option<ObservedSession>> {
        Box::pin(async move {
            let call = wire::FindPayment { key: request.attempt_id.clone() };
            match self.call(&call, request.traceparent.as_deref()).await? {
                Response::Refused { .. } => Ok(None),
                response => Ok(Some(self.payment(response)?.into())),
            }
        })
    }

    fn retrieve_session<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedSession> {
        Box::pin(async move { self.retrieve(request).await.map(Into::into) })
    }

    fn retrieve<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Observed> {
        let call = wire::GetPayment { id: request.provider_id.clone() };
        Box::pin(async move { self.payment(self.call(&call, request.traceparent.as_deref()).await?) })
    }

    fn expire_session<'a>(&'a self, request: &'a Cancel) -> Call<'a, ObservedSession> {
        Box::pin(async move {
            let id = request.provider_id.clone();
            let trace = request.traceparent.as_deref();
            // The attempt may have the rules of an older manifest.
            let response = if self.connection.payments.as_ref().is_some_and(|rules| rules.can_close) {
                self.call(&wire::CancelPayment { id }, trace).await
            } else {
                self.call(&wire::GetPayment { id }, trace).await
            };
            self.payment(response?).map(Into::into)
        })
    }

    fn capture<'a>(&'a self, request: &'a Capture) -> Call<'a, Observed> {
        let call = wire::CapturePayment { id: request.provider_id.clone() };
        Box::pin(async move { self.payment(self.call(&call, request.traceparent.as_deref()).await?) })
    }

    fn refund<'a>(&'a self, request: &'a Refund) -> Call<'a, ObservedRefund> {
        // The key is all that an extension stores, so it carries the refund's id.
        let key = format!("{}:{}", request.refund_id, request.key);
        let call =
            wire::CreateRefund { key, payment_id: request.provider_id.clone(), amount: request.amount };
        Box::pin(async move { done(self.call(&call, request.traceparent.as_deref()).await?).map(refund) })
    }
}

impl Extension {
    fn payment(&self, response: Response<wire::Payment>) -> Result<Observed, CallError> {
        let mut payment = done(response)?;
        self.check(&payment)?;
        let status = match payment.status {
            wire::PaymentStatus::Open => PaymentStatus::RequiresAction {
                next_action: NextAction::Redirect { url: payment.url.unwrap_or_default() },
            },
            wire::PaymentStatus::Approved => PaymentStatus::Authorized,
            wire::PaymentStatus::Processing => PaymentStatus::Processing,
            wire::PaymentStatus::Paid => PaymentStatus::Captured,
            wire::PaymentStatus::Failed => PaymentStatus::Declined { code: "payment_failed".to_owned() },
            wire::PaymentStatus::Canceled => PaymentStatus::Canceled,
        };
        payment.refunds.sort_by_key(|refund| refund.created_at);
        let observed = Observed::new(payment.id, Some(payment.key), status, payment.amount);
        let refunds = payment.refunds.into_iter().rev().map(refund).collect();
        Ok(Observed { is_test: payment.test_mode, ..observed }.with_refunds(refunds))
    }

    /// Checks what depends on the manifest.
    fn check(&self, payment: &wire::Payment) -> Result<(), ExtensionError> {
        let is_test = !self.connection.account.is_live;
        require(
            payment.test_mode == is_test,
            "data.test_mode",
            &format!("{is_test}, as when the extension was connected"),
        )?;
        let url = payment.url.as_deref().and_then(|url| Url::parse(url).ok());
        let is_secure = url.is_some_and(|url| url.scheme() == "https" || is_loopback(&url));
        Ok(require(is_secure || payment.status != wire::PaymentStatus::Open, "data.url", "an https URL")?)
    }
}

fn refund(refund: wire::Refund) -> ObservedRefund {
    let ours = refund.key.and_then(|key| key.split_once(':')?.0.parse::<RefundId>().ok());
    let status = match refund.status {
        wire::RefundStatus::Processing => RefundStatus::Pending,
        wire::RefundStatus::Succeeded => RefundStatus::Succeeded,
        wire::RefundStatus::Failed => RefundStatus::Failed { code: "refund_failed".to_owned() },
    };
    ObservedRefund {
        created_s: (refund.created_at.millis() / 1_000).cast_signed(),
        ..ObservedRefund::new(refund.id, ours.map(|id| id.to_string()), status, refund.amount)
    }
}

fn done<T>(response: Response<T>) -> Result<T, CallError> {
    match response {
        Response::Done { data } => Ok(data),
        // The message may quote the buyer, and an erasure does not reach a connection's failures.
        Response::Refused { code, .. } => {
            let detail = format!("the extension refused the call with the code {code}");
            let code = match code.as_str() {
                NOT_FOUND => codes::NOT_FOUND.to_owned(),
                // The worker gives these a meaning that the contract does not.
                codes::CONNECT | codes::INVALID_REQUEST | codes::NOT_FOUND | codes::UNAUTHORIZED => {
                    "refused".to_owned()
                }
                _ => code,
            };
            Err(CallError::NotDone { code, detail, observed: None })
        }
        Response::Pending => Err(CallError::Unknown {
            code: codes::IN_PROGRESS.to_owned(),
            detail: "the extension is still working on it".to_owned(),
        }),
    }
}

impl From<ExtensionError> for CallError {
    fn from(error: ExtensionError) -> Self {
        match error {
            ExtensionError::NotSent(detail) => {
                Self::NotDone { code: codes::CONNECT.to_owned(), detail, observed: None }
            }
            ExtensionError::Busy => Self::RetryLater { code: codes::RATE_LIMITED.to_owned(), after: None },
            ExtensionError::Unknown(detail) => {
                Self::Unknown { code: codes::PROVIDER_ERROR.to_owned(), detail }
            }
        }
    }
}
