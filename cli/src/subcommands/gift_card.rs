//! `shopctl gift-card`: issues, lists, disables and renews gift cards.

use shop::Private;
use shop::ids::{CustomerId, GiftCardId};
use shop::money::Money;
use shop::time::Timestamp;
use shopnode_api_types::payment::gift_card::{
    GiftCardInput, GiftCardView, GiftCardsQuery, GiftDetailsInput, GiftEmailInput, GiftResendInput,
    RenewalInput,
};
use shopnode_api_types::pricing::read_time;
use shopnode_operations::{self as op, Operation};

use super::payment::amount;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table, format_money};

/// Issue, list, disable, renew and resend gift cards
#[derive(Debug, clap::Subcommand)]
pub enum GiftCard {
    /// Issue a gift card. Its code is shown only once
    Issue {
        /// Value with currency, e.g. 50EUR
        #[arg(value_name = "MONEY", value_parser = amount::parse)]
        amount: Money,
        /// Expiry time, e.g. 2030-01-01 (00:00 UTC) or 2030-01-01T09:00:00+01:00 (default: never)
        #[arg(long, value_name = "TIME", value_parser = read_time)]
        expires: Option<Timestamp>,
        /// Customer that the card is for, e.g. cus_…
        #[arg(long, value_name = "ID")]
        customer: Option<CustomerId>,
        /// Note that only staff can read
        #[arg(long, value_name = "TEXT")]
        note: Option<String>,
        #[command(flatten)]
        email: GiftEmail,
    },
    /// List gift cards with their balances, oldest first
    List {
        /// Only cards whose code ends with these four characters
        #[arg(long, value_name = "TEXT")]
        ending: Option<String>,
        /// Only cards of this customer
        #[arg(long, value_name = "ID")]
        customer: Option<CustomerId>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Change the customer or the note of a gift card
    Set {
        /// Gift card id, e.g. gft_…
        id: GiftCardId,
        /// Customer that the card is for, e.g. cus_…
        #[arg(long, value_name = "ID")]
        customer: Option<CustomerId>,
        /// Remove the customer
        #[arg(long, conflicts_with = "customer")]
        no_customer: bool,
        /// Note that only staff can read. An empty text removes it
        #[arg(long, value_name = "TEXT")]
        note: Option<String>,
    },
    /// Show a gift card and the orders paid with it
    Get {
        /// Gift card id, e.g. gft_…
        id: GiftCardId,
    },
    /// Disable a gift card until it is renewed
    Disable {
        /// Gift card id, e.g. gft_…
        id: GiftCardId,
    },
    /// Give a lost, disabled or expired gift card a new code, shown only once. The balance is unchanged
    Renew {
        /// Gift card id, e.g. gft_…
        id: GiftCardId,
        /// New expiry time, e.g. 2030-01-01 (00:00 UTC)
        #[arg(long, value_name = "TIME", value_parser = read_time)]
        expires: Option<Timestamp>,
        #[command(flatten)]
        email: GiftEmail,
    },
    /// Email a gift card that an order bought again. It gets a new code, and the old one stops working
    Resend {
        /// Gift card id, e.g. gft_…
        id: GiftCardId,
        /// Corrected address of the recipient (default: the address on the order)
        #[arg(long, value_name = "ADDRESS")]
        to: Option<String>,
    },
}

#[derive(Debug, clap::Args)]
pub struct GiftEmail {
    /// Email the code to this address
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Text with which the email begins
    #[arg(long, value_name = "TEXT", requires = "email")]
    message: Option<String>,
    /// Language of the email, e.g. de (default: the storefront's first language)
    #[arg(long, requires = "email")]
    language: Option<String>,
}

impl GiftEmail {
    fn input(self) -> Option<GiftEmailInput> {
        Some(GiftEmailInput {
            to: Private(self.email?),
            message: self.message.map(Private),
            language: self.language,
        })
    }
}

impl GiftCard {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Issue { amount, expires, customer, note, email } => {
                let body = Payload::json(&GiftCardInput {
                    amount,
                    expires_at: expires,
                    customer_id: customer,
                    note: note.map(Private),
                    email: email.input(),
                })?;
                let answer = context.client.change(&op::IssueGiftCard.at([]), body).await?;
                context
                    .changed(&answer, |view| ("issued; the code cannot be shown again".to_owned(), one(view)))
            }
            Self::Renew { id, expires, email } => {
                let body = Payload::json(&RenewalInput { expires_at: expires, email: email.input() })?;
                let answer = context.client.change(&op::RenewGiftCard.at([&id]), body).await?;
                context.changed(&answer, |view| {
                    ("renewed; the old code is no longer valid".to_owned(), one(view))
                })
            }
            Self::Resend { id, to } => {
                let body = Payload::json(&GiftResendInput { to: to.map(Private) })?;
                let answer = context.client.change(&op::ResendGiftCard.at([&id]), body).await?;
                context.changed(&answer, |view| {
                    ("the email is on its way; the old code is no longer valid".to_owned(), one(view))
                })
            }
            Self::List { ending, customer, paging } => {
                let query = |limit, cursor| GiftCardsQuery {
                    limit,
                    cursor,
                    sort: None,
                    ending: ending.clone(),
                    customer_id: customer,
                };
                paging::list(context, &op::ListGiftCards.at([]), paging, query, list).await
            }
            Self::Set { id, customer, no_customer, note } => {
                let card: GiftCardView =
                    output::read(&context.client.get(&op::GetGiftCard.at([&id]), &()).await?.body)?;
                let body = Payload::json(&GiftDetailsInput {
                    customer_id: customer.or(card.customer_id).filter(|_| !no_customer),
                    note: note.map(Private).or(card.note),
                })?;
                let target = op::PutGiftCardDetails.at([&id]);
                let answer = context.client.change_if(&target, body, Some(card.details_revision)).await?;
                context.changed(&answer, |view| ("saved".to_owned(), one(view)))
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetGiftCard.at([&id]), &()).await?;
                context.output.answer(&answer.body, one)
            }
            Self::Disable { id } => context.changed(
                &context.client.change(&op::DisableGiftCard.at([&id]), Payload::Nothing).await?,
                |view: &GiftCardView| {
                    (format!("disabled with {} left", format_money(view.balance)), one(view))
                },
            ),
        }
    }
}

fn list(views: &[GiftCardView]) -> Table {
    let mut table = Table::new(&["ID", "ENDING", "BALANCE", "AMOUNT", "DISABLED", "EXPIRES", "TEST"]);
    for card in views {
        table.row(vec![
            Cell::of(card.id),
            Cell::text(&card.ending),
            Cell::money(card.balance),
            Cell::money(card.amount),
            Cell::maybe(card.is_disabled.then_some("yes")),
            Cell::maybe(card.expires_at),
            Cell::maybe(card.is_test.then_some("yes")),
        ]);
    }
    table
}

fn one(card: &GiftCardView) -> Vec<Table> {
    let code = card.code.as_ref().map_or_else(|| format!("…{}", card.ending), |code| code.reveal().clone());
    let details = [
        ("id", Cell::of(card.id)),
        ("code", Cell::text(code)),
        ("balance", Cell::text(format_money(card.balance))),
        ("amount", Cell::text(format_money(card.amount))),
        ("issued", Cell::of(card.created_at)),
        ("expires", Cell::maybe(card.expires_at)),
        ("disabled", Cell::maybe(card.is_disabled.then_some("yes"))),
    ];
    let customer = card.customer_id.map(|id| ("customer", Cell::of(id)));
    let note = card.note.as_ref().map(|note| ("note", Cell::text(note.reveal())));
    vec![Table::details(
        details
            .into_iter()
            .chain(card.bought_in.map(|order| ("bought in", Cell::of(order))))
            .chain(card.revoked.map(|amount| ("revoked", Cell::text(format_money(amount)))))
            .chain(card.is_test.then(|| ("test", Cell::text("yes"))))
            .chain(customer)
            .chain(note)
            .chain(card.orders.iter().map(|order| ("order", Cell::of(order)))),
    )]
}
