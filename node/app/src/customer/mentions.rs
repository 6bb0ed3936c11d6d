//! Finds a person outside their own account, orders and drafts.

use shop::Private;
use shop::cart::CartRecipients;
use shop::ids::OrderId;
use shop::order::drafts::{Drafts, MAX_DRAFTS};
use shop::order::{self, Recipient};
use shop::user::{AccountMails, Mention, is_same_email};
use shop::views::Views;
use shop::withdrawal::queries::{Entry, declared_by};
use shopnode_api_types::views::query_has_email;
use shopnode_auth::Message;
use shopnode_gateway::{App, Call, Problem};
use shopnode_sql::{Lane, lists};
use storage::{Fault, Read, Span, View};

/// The most records of a table without an index of addresses that are searched, newest first.
const MAX_SEARCHED: usize = 200_000;

#[derive(Default)]
pub(super) struct Mentions {
    pub records: Vec<Mention>,
    /// What those records say about the person as the recipient of a gift card.
    pub recipients: Vec<Private<Recipient>>,
    /// The withdrawals that the person has declared, from anybody's order.
    pub withdrawals: Vec<Entry>,
    pub has_more: bool,
}

impl Mentions {
    pub async fn find(call: &Call, email: &str, max_orders: usize) -> Result<Self, Problem> {
        let (address, email, app) = (email.to_owned(), email.to_owned(), call.app.clone());
        let orders =
            call.query(Lane::Quick, move |db| lists::orders_for_recipient(db, &address, max_orders + 1));
        let orders = orders.await?.value;
        let has_more = orders.len() > max_orders;
        let found = call.read(move |view| Ok(Self::read(&app, view, &email, &orders)?)).await?.value;
        Ok(Self { has_more, ..found })
    }

    pub fn count(&self) -> usize {
        self.records.len() + self.withdrawals.len()
    }

    fn read(app: &App, view: &View<'_>, email: &str, orders: &[OrderId]) -> Result<Self, Fault> {
        let mut found = Self { withdrawals: declared_by(view, email)?, ..Self::default() };
        let mut add = |record: Mention, mut recipients: Vec<Private<Recipient>>| {
            recipients.retain(|recipient| recipient.reveal().has_email(email));
            if !recipients.is_empty() {
                found.records.push(record);
                found.recipients.extend(recipients);
            }
        };
        for id in orders {
            if let Some(Private(personal)) = order::queries::get(view, *id)?.and_then(|order| order.personal)
            {
                add(Mention::OrderRecipient(*id), personal.recipients.into_values().map(Private).collect());
            }
        }
        for entry in view.scan(Span::<Drafts>::all()).take(MAX_DRAFTS) {
            let (id, draft) = entry?;
            let lines = draft.content.agreement.lines.into_iter();
            add(Mention::DraftRecipient(id), lines.filter_map(|line| line.recipient).collect());
        }
        for entry in view.scan(Span::<CartRecipients>::all().reversed()).take(MAX_SEARCHED) {
            let (id, recipients) = entry?;
            add(
                Mention::CartRecipient(id),
                recipients.0.into_iter().map(|(_, recipient)| recipient).collect(),
            );
        }
        for entry in view.scan(Span::<AccountMails>::all().reversed()).take(MAX_SEARCHED) {
            let (id, stored) = entry?;
            // An invitation belongs to a staff member, whose removal needs another scope.
            if let Some(mail) = app.keys.account_mails.open(&stored.sealed)
                && is_same_email(&mail.to, email)
                && !matches!(mail.message, Message::Invitation(_))
            {
                found.records.push(Mention::Email(id));
            }
        }
        for entry in view.scan(Span::<Views>::all()).take(MAX_SEARCHED) {
            let ((list, name), query) = entry?;
            if query_has_email(&list, &query.0, email) {
                found.records.push(Mention::View(Private((list, name))));
            }
        }
        Ok(found)
    }
}
