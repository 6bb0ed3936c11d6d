//! Creates, expires and looks up the Checkout Sessions of attempts that the shopper pays on the provider's page.

use shop::ids::OrderId;
use shop::order::{Order, Orders};
use shop::payment::{Call, Hosted, MarkSending, Step, queries};
use shop::providers::Connection;
use shop::storefront::{Access, storefront};
use shop::{Private, Timestamp, settings};
use shopnode_auth::GuestTokens;
use shopnode_integrations::payment::{
    CallError, Cancel, CreateSession, HostedPayments, IdempotencyKey, PaymentStatus, Purchase, Retrieve,
    codes,
};
use shopnode_languages::{Language, texts_of};
use shopnode_theme::{Frame, Locale};
use storage::{Fault, Read, View};

use super::super::context::WorkerError;
use super::call_context::{seconds, sent_by};
use super::lookup::unknown;
use super::perform::{Answer, Work};
use super::{return_path, translate};

/// Makes the URLs to which shoppers return from the provider's page.
#[derive(Clone)]
pub struct ReturnUrls {
    /// The shop's address, without a trailing slash.
    pub public_base: String,
    /// Whether `edge.upstream` takes the storefront's paths.
    pub has_upstream: bool,
    pub guests: GuestTokens,
}

impl ReturnUrls {
    /// Returns the URL of the order's page, or of the return page if the shop does not serve its storefront.
    fn of(
        &self,
        view: &View<'_>,
        order: OrderId,
        generation: u32,
        language: Language,
    ) -> Result<String, Fault> {
        let storefront = storefront(view)?.settings;
        let path = if storefront.access == Access::Off || self.has_upstream {
            return_path(order)
        } else {
            let locale = Locale { language: Some(language), currency: None };
            let frame =
                Frame::read(view, &settings::settings(view)?, &storefront, locale, &self.public_base)?;
            frame.order_path(order, &self.guests.for_link(order, generation))
        };
        Ok(format!("{}{path}", self.public_base))
    }
}

/// Returns the request that creates the session, and the time of this try; `None` if `call` is no longer the attempt's last one.
///
/// Every repetition has the same body, unless the order's email address or the storefront's settings or texts have changed in
/// between. Then the provider rejects it, and a look-up finds the session.
fn request(
    view: &View<'_>,
    urls: &ReturnUrls,
    order: &Order,
    call: Call,
    connection: Option<&Connection>,
) -> Result<Option<(CreateSession, Timestamp)>, Fault> {
    let (Some(attempt), Some(sent)) = (queries::attempt(order, call.payment), sent_by(order, call)) else {
        return Ok(None);
    };
    let personal = order.personal.as_ref().map(|personal| &personal.0);
    let tag = personal.and_then(|personal| personal.details.language.clone());
    let texts = texts_of(view, order)?;
    let personal = personal.filter(|_| connection.is_none_or(|it| it.sees_personal_data));
    let earlier = order.attempts.iter().take(usize::from(call.payment.ordinal()) - 1);
    let is_address_refused = earlier
        .filter(|other| other.connection() == attempt.connection())
        .any(|other| other.failure.as_deref() == Some(codes::ADDRESS_INVALID));
    let purchase = Purchase {
        shop_name: settings::settings(view)?.store_name,
        order_number: order.number,
        shipping_address: personal.and(order.delivery_address()).filter(|_| !is_address_refused).map(Private),
    };
    let request = CreateSession {
        key: IdempotencyKey::of(&call),
        attempt_id: call.payment.to_string(),
        order_id: call.payment.order().to_string(),
        amount: shop::Money::new(sent.amount, order.currency),
        capture: translate::capture_mode(attempt.capture),
        title: texts.say("order", "number", &[("number", &order.number.to_string())]),
        email: personal.map(|personal| Private(personal.email.clone())),
        language: tag,
        return_url: Private(urls.of(view, call.payment.order(), order.link_generation, texts.language)?),
        expires_at_s: seconds(sent.session_expires_at()),
        purchase,
        traceparent: None,
    };
    Ok(Some((request, sent.sent_at)))
}

impl Work<'_> {
    /// Commits the step's call, and makes it: it creates the session, or expires it.
    pub(super) async fn send_to_session(
        &self,
        provider: &dyn HostedPayments,
        hosted: &Hosted,
        step: &Step,
        call: Call,
    ) -> Result<Result<Answer, CallError>, WorkerError> {
        // A new session's expiry counts from the time that this command records.
        self.submit(MarkSending { fence: self.fence.clone(), call }).await?;
        let traceparent = self.traceparent();
        let (kind, answer) = if matches!(step, Step::Authorize { .. }) {
            let read =
                self.context.read_blocking(|view| match view.get::<Orders>(&call.payment.order())? {
                    Some(order) => {
                        request(view, &self.shared.return_urls, &order, call, self.connection.as_ref())
                    }
                    None => Ok(None),
                });
            let (request, sent_at) = read?.ok_or(WorkerError::Interrupted)?;
            let request = CreateSession { traceparent, ..request };
            let answer = provider.create_session(&request).await;
            if matches!(answer, Err(CallError::RetryLater { .. })) {
                self.shared.rate_limited.note(call, sent_at);
            }
            ("payment.authorize", answer)
        } else {
            let Some(provider_id) = hosted.session.clone() else {
                return Ok(Err(unknown("no session found yet")));
            };
            if self.capabilities().can_close {
                let request = Cancel { key: IdempotencyKey::of(&call), provider_id, traceparent };
                ("payment.cancel", provider.expire_session(&request).await)
            } else {
                // The shopper may have paid since the last look-up.
                ("payment.retrieve", provider.retrieve_session(&Retrieve { provider_id, traceparent }).await)
            }
        };
        self.count(kind, &answer);
        Ok(answer.map(Answer::Session))
    }

    /// Returns the attempt's session as it is now; nothing if the provider has none.
    pub(super) async fn look_up_session(
        &self,
        provider: &dyn HostedPayments,
        hosted: &Hosted,
        call: Call,
    ) -> Result<Vec<Answer>, CallError> {
        if let Some(provider_id) = hosted.session.clone() {
            let traceparent = self.traceparent();
            let seen = provider.retrieve_session(&Retrieve { provider_id, traceparent }).await;
            self.count("payment.retrieve", &seen);
            return match seen {
                Err(error) if !self.capabilities().ends_attempts && error.code() == codes::NOT_FOUND => {
                    Ok(Vec::new())
                }
                seen => Ok(vec![Answer::Session(seen?)]),
            };
        }
        let found = provider.find_session(&self.find_request(call)).await;
        self.count("payment.find", &found);
        match found? {
            Some(session) => Ok(vec![Answer::Session(session)]),
            // After the backup, the earlier cluster may have opened an attempt with this id, and charged a card.
            None if self.is_restored && provider.cards().is_some() => {
                let mut payments = self.find(provider, call).await?;
                payments.retain(|payment| {
                    matches!(payment.status, PaymentStatus::Authorized | PaymentStatus::Captured)
                });
                Ok(payments.into_iter().map(Answer::Payment).collect())
            }
            None => Ok(Vec::new()),
        }
    }
}
