//! `shopctl gift-card`: issues, lists, disables and renews gift cards.

use serde_json::json;
use shop::ids::{CustomerId, GiftCardId};
use shop::money::Money;
use shopnode_api_types::merge_patch;
use shopnode_api_types::payment::gift_card::{GiftCardView, GiftDetailsInput};
use shopnode_api_types::pricing::{Bound, date_or_time};
use shopnode_operations::{self as op, Operation};

use super::payment::amount;
use crate::client::Payload;
use crate::failure::Failure;
use crate::paging::PAGING;
use crate::verb::{Arguments, Layout, Request, Verb};

const CARD: Arguments = arguments! {
    /// Gift card id, e.g. gft_…
    id: GiftCardId => path,
};

pub const NOUN: Verb = noun! {
    /// Issue, list, disable, renew and resend gift cards
    "gift-card":

    /// Issue a gift card. Its code is shown only once
    "issue"(
        /// Value with currency, e.g. 50EUR
        amount "MONEY": Money = amount::parse => "amount",
        /// Last day or expiry time, e.g. 2030-12-31 or 2030-12-31T09:00:00+01:00 (default: never)
        --expires "TIME": Option<String> [Day(Bound::End)] = date_or_time => "expires_at",
        /// Customer that the card is for, e.g. cus_…
        --customer "ID": Option<CustomerId> => "customer_id",
        /// Note that only staff can read
        --note "TEXT": Option<String> => "note",
        ..EMAIL,
    ) => change(op::IssueGiftCard).says("issued; the code cannot be shown again").shows(&[ONE]);
    /// List gift cards with their balances, oldest first
    "list"(
        /// Only cards whose code ends with these four characters
        --ending "TEXT": Option<String> => "ending",
        /// Only cards of this customer
        --customer "ID": Option<CustomerId> => "customer_id",
        ..PAGING,
    ) => list(op::ListGiftCards, &LIST);
    /// Change the customer or the note of a gift card
    "set"(
        ..CARD,
        /// Customer that the card is for, e.g. cus_…
        --customer "ID": Option<CustomerId> => "customer_id",
        /// Remove the customer
        --no_customer: bool [Excludes(&["customer"]), Sends("null")] => "customer_id",
        /// Note that only staff can read. An empty text removes it
        --note "TEXT": Option<String> => "note",
    ) => change(op::PutGiftCardDetails).says("saved").shows(&[ONE]) via set();
    /// Show a gift card and the orders paid with it
    "get"(..CARD) => read(op::GetGiftCard).shows(&[ONE]);
    /// Disable a gift card until it is renewed
    "disable"(..CARD) => change(op::DisableGiftCard).says("disabled with {balance} left").shows(&[ONE]);
    /// Give a lost, disabled or expired gift card a new code, shown only once. The balance is unchanged
    "renew"(
        ..CARD,
        /// New last day or expiry time, e.g. 2030-12-31
        --expires "TIME": Option<String> [Day(Bound::End)] = date_or_time => "expires_at",
        ..EMAIL,
    ) => change(op::RenewGiftCard).says("renewed; the old code is no longer valid").shows(&[ONE]);
    /// Email a gift card that an order bought again. It gets a new code, and the old one stops working
    "resend"(
        ..CARD,
        /// Corrected address of the recipient (default: the address on the order)
        --to "ADDRESS": Option<String> => "to",
    ) => change(op::ResendGiftCard)
        .says("the email is on its way; the old code is no longer valid")
        .shows(&[ONE]);
};

const EMAIL: Arguments = arguments! {
    /// Email the code to this address
    --email "ADDRESS": Option<String> => "email.to",
    /// Text with which the email begins
    --message "TEXT": Option<String> [Requires("email")] => "email.message",
    /// Language of the email, e.g. de (default: the storefront's first language)
    --language: Option<String> [Requires("email")] => "email.language",
};

const LIST: Layout = table! {
    "ID": text("id"),
    "ENDING": text("ending"),
    "BALANCE": money("balance"),
    "AMOUNT": money("amount"),
    "DISABLED": flag("is_disabled", "yes") | dash(),
    "EXPIRES": text("expires_at") | dash(),
    "TEST": flag("is_test", "yes").optional() | dash(),
};

const ONE: Layout = details! {
    "id": text("id"),
    "code": text("code") | template("…{ending}"),
    "balance": money("balance"),
    "amount": money("amount"),
    "issued": text("created_at"),
    "expires": text("expires_at") | dash(),
    "disabled": flag("is_disabled", "yes") | dash(),
    "bought in": text("bought_in") | omit(),
    "revoked": money("revoked") | omit(),
    "test": flag("is_test", "yes").optional() | omit(),
    "customer": text("customer_id") | omit(),
    "note": text("note") | omit(),
    "order": each("orders"),
};

async fn set(mut request: Request<'_>) -> Result<(), Failure> {
    let card: GiftCardView = request.context.client.fetch(&op::GetGiftCard.at([&request.id()])).await?;
    let stored = json!(GiftDetailsInput { customer_id: card.customer_id, note: card.note });
    request.payload = Some(Payload::json(&merge_patch(stored, request.fields.take()))?);
    request.revision = Some(card.details_revision);
    request.finish().await
}
