//! The addresses for a mail tool, with the record of each consent.

use shop::ids::{CustomerId, SubscriberId};
use shop::subscriber::{Status, Subscriber, Subscribers};
use shop::user::Customers;
use storage::{Fault, Read, View};

use super::sheet::{Rows, columns, json, text, truth};
use super::{Cell, Context, Sheet};

pub const SUBSCRIBERS: Sheet<Recipient> = Sheet { name: "subscribers", header: RECIPIENT, rows };
pub const UNSUBSCRIBED: Sheet<Recipient> = Sheet { name: "unsubscribed", ..SUBSCRIBERS };

pub struct Recipient {
    pub record: Record,
    /// A record whose status changes during the download is left out.
    pub status: Status,
    pub unsubscribe_url: String,
}

#[derive(Clone, Copy, serde::Serialize)]
#[serde(untagged)]
pub enum Record {
    Subscriber(SubscriberId),
    /// A consent that was imported, or entered by staff.
    Customer(CustomerId),
}

fn rows(view: &View<'_>, key: &Recipient, context: &Context) -> Result<Rows, Fault> {
    Ok(Vec::from_iter(match key.record {
        Record::Subscriber(id) => {
            let found = view.get::<Subscribers>(&id)?.filter(|found| found.status() == key.status);
            found.map(|it| row(key, it.email.reveal(), Some(&it.consent.language), Some(&it), context))
        }
        Record::Customer(id) => {
            let found = view.get::<Customers>(&id)?.and_then(|found| Some(found.personal?.0));
            let found =
                found.filter(|it| it.internal.marketing.email == Some(key.status == Status::Subscribed));
            found.map(|it| row(key, &it.email, it.details.language.as_deref(), None, context))
        }
    }))
}

columns! {
    RECIPIENT, fn row(key: &Recipient, email: &str, language: Option<&str>, found: Option<&Subscriber>, context: &Context) {
        let time = |at: Option<shop::Timestamp>| at.map(|at| Cell::time(at, &context.zone)).unwrap_or_default();
    }
    "email" => Cell::text(email),
    "status" => json(&key.status),
    "language" => text(language),
    "unsubscribe_url" => Cell::text(&key.unsubscribe_url),
    "source" => found.map_or(Cell::plain("customer"), |found| json(&found.consent.source)),
    "requested_at" => time(found.map(|found| found.consent.requested_at)),
    "confirmed_at" => time(found.and_then(|found| found.confirmed_at)),
    "unsubscribed_at" => time(found.and_then(|found| found.unsubscribed_at)),
    "wording" => text(found.map(|found| &found.consent.wording)),
    "id" => json(&key.record),
    "allows_reminders" => found.map(|found| truth(found.consent.allows_reminders)).unwrap_or_default(),
}
