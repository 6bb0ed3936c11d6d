//! Sends mails about accounts, such as those with sign-in codes. They go before all other mails, because a customer waits for
//! each. A mail that has expired is given up.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::StreamExt;
use shop::Timestamp;
use shop::ids::AccountMailId;
use shop::lease::Fence;
use shop::oauth::{MisuseNotice, Person, misuse_notices, registered};
use shop::settings::settings;
use shop::staff::member;
use shop::user::{ReportAccountMails, account_mails, customer};
use shopnode_auth::{AccountMail, AccountMailKeys, Message};
use shopnode_integrations::email::templates::{
    Gift, Rendered, render_address_changed, render_app_signed_out, render_code, render_gift_card,
    render_invitation, render_new_address,
};
use shopnode_integrations::email::{Mail as Letter, MailError, message_id};
use shopnode_telemetry::{adopt, mark_failed};
use storage::{Fault, View};
use tracing::{Instrument, debug, warn};

use crate::Mail;
use crate::breaker::{Breaker, Health, RoundHealth};
use crate::context::{WorkerContext, WorkerError};

/// The most mails in one pass, and in one command.
const MAILS_PER_PASS: usize = 50;
/// The most mails that a pass reads. Deferred mails must not hide newer ones.
const MAILS_READ: usize = 2_000;
/// The most notices without a sealed mail that a pass reads. Each needs two more records.
const NOTICES_READ: usize = 200;

/// What a mail is made from.
enum Source {
    /// The mail, as a node has sealed it.
    Sealed(Vec<u8>),
    /// The shop has signed an app out, because its refresh token was copied. `None` if the account or the app is gone.
    SignedOut(Option<SignedOut>),
}

struct SignedOut {
    /// The person's email address.
    to: String,
    /// The app's name.
    app: String,
}

/// Deferred mails: how often each has failed, and when it is due again. The list is only in memory, so after a restart the worker
/// retries every mail at once.
#[derive(Debug, Default)]
pub struct PutOff(BTreeMap<AccountMailId, (u32, Instant)>);

impl PutOff {
    pub fn forget(&mut self) {
        self.0.clear();
    }

    /// Sends the mails about accounts that are due. Returns whether more may wait.
    pub async fn send_account_mails(
        &mut self,
        (mail, keys): (&Mail, &AccountMailKeys),
        context: &WorkerContext,
        fence: &Fence,
        breaker: &mut Breaker,
    ) -> Result<bool, WorkerError> {
        let most = breaker.allowed(MAILS_PER_PASS);
        let look = move |view: &View<'_>| Ok((waiting(view)?, settings(view)?.store_name));
        let (mails, shop) = context.read(look).await?;
        if mails.is_empty() {
            self.forget();
            return Ok(false);
        }
        let now = Instant::now();
        let (late, good): (Vec<_>, Vec<_>) =
            mails.into_iter().partition(|(_, expires_at, _)| context.now() >= *expires_at);
        let mut ended: Vec<AccountMailId> =
            late.into_iter().map(|(id, ..)| id).take(MAILS_PER_PASS).collect();
        if !ended.is_empty() {
            warn!(mails = ended.len(), "account emails expired before they were sent");
        }
        let is_due = |id: &AccountMailId| self.0.get(id).is_none_or(|(_, until)| *until <= now);
        let due = good.into_iter().filter(|(id, ..)| is_due(id)).take(most);
        let due: Vec<(AccountMailId, Source)> = due.map(|(id, _, source)| (id, source)).collect();
        let is_full = ended.len() == MAILS_PER_PASS || due.len() == MAILS_PER_PASS;
        let shop = &shop;
        let mut tries = futures::stream::iter(due)
            .map(|(id, source)| async move { (id, send(mail, keys, context, shop, id, source).await) })
            .buffer_unordered(context.parallel());
        let mut health = RoundHealth::default();
        while let Some((id, tried)) = tries.next().await {
            match tried {
                Ok(()) => health.add(Health::Available),
                Err(MailError::Permanent { .. }) => {}
                Err(error) => {
                    if let MailError::Unavailable { .. } = &error {
                        health.add(Health::Unavailable {
                            reason: error.to_string(),
                            retry_after: Duration::ZERO,
                        });
                    }
                    let (failures, until) = self.0.entry(id).or_insert((0, now));
                    *failures += 1;
                    *until = Instant::now() + context.backoff(*failures);
                    continue;
                }
            }
            ended.push(id);
        }
        drop(tries);
        breaker.record(context, health);
        if !ended.is_empty() {
            self.0.retain(|id, _| !ended.contains(id));
            context.submit(ReportAccountMails { fence: fence.clone(), mails: ended }, None).await?;
        }
        Ok(is_full)
    }
}

/// Returns the mails that wait, with the time from which each would be of no use. Those with codes come first.
fn waiting(view: &View<'_>) -> Result<Vec<(AccountMailId, Timestamp, Source)>, Fault> {
    let sealed = account_mails(view, MAILS_READ)?;
    let sealed = sealed.into_iter().map(|(id, mail)| (id, mail.expires_at, Source::Sealed(mail.sealed)));
    let mut mails: Vec<_> = sealed.collect();
    for (id, notice) in misuse_notices(view, NOTICES_READ)? {
        mails.push((id, notice.expires_at, Source::SignedOut(signed_out(view, &notice)?)));
    }
    Ok(mails)
}

fn signed_out(view: &View<'_>, notice: &MisuseNotice) -> Result<Option<SignedOut>, Fault> {
    let to = match notice.person {
        Person::Customer(id) => {
            let personal = customer(view, id, None)?.and_then(|customer| customer.personal);
            personal.map(|personal| personal.into_inner().email)
        }
        Person::Staff(id) => member(view, id)?.map(|member| member.personal.into_inner().email),
    };
    let app = registered(view, notice.client)?.map(|app| app.name);
    Ok(to.zip(app).map(|(to, app)| SignedOut { to, app }))
}

async fn send(
    mail: &Mail,
    keys: &AccountMailKeys,
    context: &WorkerContext,
    shop: &str,
    id: AccountMailId,
    source: Source,
) -> Result<(), MailError> {
    let (to, content) = match source {
        Source::Sealed(sealed) => {
            let Some(opened) = keys.open(&sealed) else {
                warn!(mail = %id, "cannot decrypt an account email: this node has a different seal key, or runs an older \
                     release than the node that encrypted it");
                return Err(MailError::Permanent { code: "mail_sealed", reply: None });
            };
            let content = render(&opened, &mail.public_base, keys, shop, id);
            (opened.to, content)
        }
        Source::SignedOut(Some(SignedOut { to, app })) => (to, render_app_signed_out(shop, &app)),
        Source::SignedOut(None) => {
            return Err(MailError::Permanent { code: "account_gone", reply: None });
        }
    };
    let letter = Letter {
        to,
        message_id: message_id(&id.to_string(), &mail.domain),
        date_s: id.created_at().millis() / 1_000,
        content,
    };
    let span = tracing::info_span!("notification", kind = "account", trace_id = tracing::field::Empty);
    adopt(&span, None);
    let sent = mail.mailer.send(&letter).instrument(span.clone()).await.inspect_err(|_| mark_failed(&span));
    context.metrics.shop.effect("mail", sent.as_ref().map_or_else(|error| error.code(), |()| "ok"));
    match &sent {
        Ok(()) => {}
        Err(error @ MailError::Permanent { .. }) => {
            warn!(mail = %id, %error, "giving up on an account email")
        }
        Err(error) => debug!(mail = %id, %error, "an account email will be retried"),
    }
    sent
}

/// Writes a mail that a node has sealed.
fn render(
    opened: &AccountMail,
    public_base: &str,
    keys: &AccountMailKeys,
    shop: &str,
    id: AccountMailId,
) -> Rendered {
    let language = opened.language;
    match &opened.message {
        Message::SignInCode(code) => render_code(shop, code, &format!("{public_base}/login/code"), language),
        Message::NewAddressCode(code) => render_new_address(shop, code, language),
        Message::AddressChanged => {
            let link = format!("{public_base}/login/undo?token={}", keys.undo_token(id));
            render_address_changed(shop, &link, language)
        }
        Message::GiftCard { code, balance, last_day, message } => {
            let gift = Gift { code, balance, last_day: last_day.as_deref(), message: message.as_deref() };
            render_gift_card(shop, public_base, &gift, language)
        }
        Message::Invitation(secret) => {
            render_invitation(shop, &format!("{public_base}/console/invitation"), secret, language)
        }
    }
}
