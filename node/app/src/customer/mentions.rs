//! Finds a person outside their own account, orders and drafts.

use shop::Private;
use shop::cart::CartRecipients;
use shop::ids::OrderId;
use shop::order::drafts::Drafts;
use shop::order::{self, Recipient};
use shop::tables::rules::OfAddress;
use shop::user::{AccountMails, Mention, is_same_email};
use shop::views::Views;
use shop::withdrawal::Withdrawals;
use shop::withdrawal::queries::{Entry, is_declared_by};
use shopnode_api_types::views::query_has_email;
use shopnode_auth::Message;
use shopnode_gateway::{Call, Problem};
use shopnode_sql::{Lane, lists};

use crate::table_search::search_table;

/// A record, and what it says about the person as a recipient.
type Gift = (Mention, Vec<Private<Recipient>>);

#[derive(Default)]
pub(super) struct Mentions {
    pub records: Vec<Mention>,
    /// What those records say about the person as the recipient of a gift card.
    pub recipients: Vec<Private<Recipient>>,
    /// The withdrawals that the person has declared, from anybody's order.
    pub withdrawals: Vec<Entry>,
    /// How many records the storefront's forms have left: the subscriber, and notices.
    pub from_forms: usize,
    pub has_more: bool,
}

impl Mentions {
    /// The request must have [waited for the read model](Call::await_read_model).
    pub async fn find(call: &Call, email: &str, max_orders: usize) -> Result<Self, Problem> {
        let mut found = Self::default();
        for table in OfAddress::ALL {
            let email = email.to_owned();
            match table {
                OfAddress::Orders => {
                    let address = email.clone();
                    // The state confirms each order, so the read model may still lack this request's erasures.
                    let local = call.local();
                    let orders = local.query(Lane::Quick, move |db| {
                        lists::orders_for_recipient(db, &address, max_orders + 1)
                    });
                    let orders = orders.await?.value;
                    found.has_more = orders.len() > max_orders;
                    found.add(gifts_in_orders(call, email, orders).await?);
                }
                OfAddress::Drafts => found.add(gifts_in_drafts(call, email).await?),
                OfAddress::CartRecipients => found.add(gifts_in_carts(call, email).await?),
                OfAddress::AccountMails => found.records.extend(unsent_emails(call, email).await?),
                OfAddress::Views => found.records.extend(saved_views(call, email).await?),
                OfAddress::Withdrawals => found.withdrawals = withdrawals(call, email).await?,
                OfAddress::Subscribers | OfAddress::Notices => {
                    let own = call.read(move |view| Ok(crate::subscribers::of_person(view, Some(&email))?));
                    let own = own.await?.value;
                    found.from_forms = usize::from(own.subscriber.is_some()) + own.notices.len();
                }
                // `privacy::erase` deletes accounts, carts and previews of imports before it looks for mentions.
                OfAddress::Customers | OfAddress::CartCheckouts | OfAddress::Items => {}
            }
        }
        Ok(found)
    }

    fn add(&mut self, gifts: Vec<Gift>) {
        for (record, recipients) in gifts {
            self.records.push(record);
            self.recipients.extend(recipients);
        }
    }

    pub fn count(&self) -> usize {
        self.records.len() + self.withdrawals.len() + self.from_forms
    }
}

fn gift(email: &str, record: Mention, mut recipients: Vec<Private<Recipient>>) -> Option<Gift> {
    recipients.retain(|recipient| recipient.reveal().has_email(email));
    (!recipients.is_empty()).then_some((record, recipients))
}

async fn gifts_in_orders(call: &Call, email: String, orders: Vec<OrderId>) -> Result<Vec<Gift>, Problem> {
    let in_orders = call.read(move |view| {
        let mut found = Vec::new();
        for id in orders {
            if let Some(Private(personal)) = order::queries::get(view, id)?.and_then(|order| order.personal) {
                let recipients = personal.recipients.into_values().map(Private).collect();
                found.extend(gift(&email, Mention::OrderRecipient(id), recipients));
            }
        }
        Ok(found)
    });
    Ok(in_orders.await?.value)
}

async fn gifts_in_drafts(call: &Call, email: String) -> Result<Vec<Gift>, Problem> {
    search_table::<Drafts, _>(call, move |_, id, draft| {
        let lines = draft.content.agreement.lines.into_iter();
        Ok(gift(&email, Mention::DraftRecipient(id), lines.filter_map(|line| line.recipient).collect()))
    })
    .await
}

async fn gifts_in_carts(call: &Call, email: String) -> Result<Vec<Gift>, Problem> {
    search_table::<CartRecipients, _>(call, move |_, id, inputs| {
        let recipients = inputs.recipients.into_iter().map(|(_, recipient)| recipient).collect();
        Ok(gift(&email, Mention::CartRecipient(id), recipients))
    })
    .await
}

async fn unsent_emails(call: &Call, email: String) -> Result<Vec<Mention>, Problem> {
    let app = call.app.clone();
    search_table::<AccountMails, _>(call, move |_, id, stored| {
        let mail = app.keys.account_mails.open(&stored.sealed);
        // An invitation belongs to a staff member, whose removal needs another scope.
        let is_theirs = mail.is_some_and(|mail| {
            is_same_email(&mail.to, &email) && !matches!(mail.message, Message::Invitation(_))
        });
        Ok(is_theirs.then_some(Mention::Email(id)))
    })
    .await
}

async fn saved_views(call: &Call, email: String) -> Result<Vec<Mention>, Problem> {
    search_table::<Views, _>(call, move |_, (list, name), query| {
        Ok(query_has_email(&list, &query.0, &email).then_some(Mention::View(Private((list, name)))))
    })
    .await
}

async fn withdrawals(call: &Call, email: String) -> Result<Vec<Entry>, Problem> {
    search_table::<Withdrawals, _>(call, move |_, id, withdrawal| {
        Ok(is_declared_by(&withdrawal, &email).then_some((id, withdrawal)))
    })
    .await
}
