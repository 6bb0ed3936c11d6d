//! Sends mails about accounts, such as those with sign-in codes. They go before all other mails, because a customer waits for
//! each. A mail that has expired is given up.

use std::time::Instant;

use shop::Timestamp;
use shop::email::Delivery;
use shop::ids::AccountMailId;
use shop::oauth::{MisuseNotice, Person, misuse_notices, registered};
use shop::staff::member;
use shop::user::{account_mails, customer};
use shopnode_auth::{AccountMail, AccountMailKeys, Message};
use shopnode_integrations::email::templates::{
    Gift, Rendered, render_address_changed, render_app_signed_out, render_code, render_gift_card,
    render_invitation, render_new_address,
};
use shopnode_integrations::email::{Mail as Letter, MailError, message_id};
use shopnode_languages::{Language, texts_for};
use shopnode_telemetry::adopt;
use storage::{Fault, View};
use tracing::{debug, warn};

use super::compose::{Highlights, Letterhead};
use super::send::{History, Sender, Tried};
use crate::outbox::Called;

/// The most mails that a pass reads. Deferred mails must not hide newer ones.
const MAILS_READ: usize = 2_000;
/// The most notices without a sealed mail that a pass reads. Each needs two more records.
const NOTICES_READ: usize = 200;

/// An email about an account that is not sent yet.
pub struct Waiting {
    pub id: AccountMailId,
    /// From then on, the email is of no use.
    pub expires_at: Timestamp,
    source: Source,
}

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
    language: Language,
}

/// Returns the emails that wait. Those with codes come last, because the last urgent job starts first.
pub fn waiting(view: &View<'_>) -> Result<Vec<Waiting>, Fault> {
    let notices = misuse_notices(view, NOTICES_READ)?;
    let sealed = account_mails(view, MAILS_READ)?;
    let waiting = |id, expires_at, source| Waiting { id, expires_at, source };
    let mut mails = Vec::new();
    for (id, notice) in notices {
        mails.push(waiting(id, notice.expires_at, Source::SignedOut(signed_out(view, &notice)?)));
    }
    let sealed = sealed.into_iter();
    mails.extend(sealed.map(|(id, mail)| waiting(id, mail.expires_at, Source::Sealed(mail.sealed))));
    Ok(mails)
}

fn signed_out(view: &View<'_>, notice: &MisuseNotice) -> Result<Option<SignedOut>, Fault> {
    let (to, tag) = match notice.person {
        Person::Customer(id) => {
            let personal = customer(view, id, None)?.and_then(|customer| customer.personal);
            personal
                .map(|personal| personal.into_inner())
                .map(|own| (own.email, own.details.language))
                .unzip()
        }
        Person::Staff(id) => (member(view, id)?.map(|member| member.personal.into_inner().email), None),
    };
    let language = texts_for(view, tag.flatten().as_deref())?.language;
    let app = registered(view, notice.client)?.map(|app| app.name);
    Ok(to.zip(app).map(|(to, app)| SignedOut { to, app, language }))
}

/// Tries to send one email.
pub async fn send(
    sender: &Sender,
    keys: &AccountMailKeys,
    waiting: Waiting,
    history: History,
) -> Called<Tried> {
    let Sender { context, mail, .. } = sender;
    let Waiting { id, expires_at, source } = waiting;
    if context.now() >= expires_at {
        // The next pass gives it up.
        return Called::not(None);
    }
    let letterhead = async |language| context.read(move |view| Letterhead::read(view, language)).await;
    let (to, content) = match source {
        Source::Sealed(sealed) => {
            let Some(opened) = keys.open(&sealed) else {
                warn!(mail = %id, "cannot decrypt an account email: this node has a different seal key, or runs an older \
                     release than the node that encrypted it");
                return Called::not(Some(Tried::failed("mail_sealed")));
            };
            let Ok(letterhead) = letterhead(opened.language).await else { return Called::not(None) };
            let (content, highlights) = render(&opened, mail, keys, &letterhead, id);
            (opened.to, letterhead.apply(mail, content, highlights))
        }
        Source::SignedOut(Some(SignedOut { to, app, language })) => {
            let Ok(letterhead) = letterhead(language).await else { return Called::not(None) };
            let content = render_app_signed_out(&letterhead.shop, &app, letterhead.texts());
            (to, letterhead.apply(mail, content, Highlights::default()))
        }
        Source::SignedOut(None) => return Called::not(Some(Tried::failed("account_gone"))),
    };
    let letter = Letter {
        to,
        message_id: message_id(&id.to_string(), &mail.domain),
        date_s: id.created_at().millis() / 1_000,
        content,
        attachments: Vec::new(),
        headers: Default::default(),
    };
    let span = tracing::info_span!("notification", kind = "account", trace_id = tracing::field::Empty);
    adopt(&span, None);
    let after_failure = |error: MailError| {
        if let MailError::Permanent { .. } = error {
            warn!(mail = %id, %error, "giving up on an account email");
            return Tried::failed(error);
        }
        debug!(mail = %id, %error, "an account email will be retried");
        let pause = context.backoff(history.deferred + 1);
        Tried::Delivery(Delivery::Retry { at: context.now().plus_millis(pause.as_millis() as u64) })
    };
    sender.offer(&letter, span, Instant::now(), history, after_failure).await
}

/// Writes a mail that a node has sealed.
fn render(
    opened: &AccountMail,
    crate::Mail { public_base, console_base, .. }: &crate::Mail,
    keys: &AccountMailKeys,
    letterhead: &Letterhead,
    id: AccountMailId,
) -> (Rendered, Highlights) {
    let shop = &letterhead.shop;
    let texts = letterhead.texts();
    let (content, code, link) = match &opened.message {
        Message::SignInCode(code) => {
            let page = format!("{public_base}/login/code");
            (render_code(shop, code, &page, texts), Some(code), Some(format!("{page}#c={code}")))
        }
        Message::NewAddressCode(code) => (render_new_address(shop, code, texts), Some(code), None),
        Message::AddressChanged => {
            let link = format!("{public_base}/login/undo?token={}", keys.undo_token(id));
            (render_address_changed(shop, &link, texts), None, Some(link))
        }
        Message::GiftCard { code, balance, last_day, message, recipient, sender } => {
            let gift = Gift {
                code,
                balance,
                last_day: last_day.as_deref(),
                message: message.as_deref(),
                recipient: recipient.as_deref(),
                sender: sender.as_deref(),
            };
            (render_gift_card(shop, public_base, &gift, texts), Some(code), Some(public_base.to_owned()))
        }
        Message::Invitation(secret) => {
            let page = format!("{console_base}/console/invitation");
            (
                render_invitation(shop, &page, secret, opened.language),
                Some(secret),
                Some(format!("{page}#c={secret}")),
            )
        }
    };
    (content, Highlights { code: code.cloned(), link })
}
