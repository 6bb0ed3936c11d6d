//! Lists, issues, renews and emails gift cards.

use shop::ids::GiftCardId;
use shop::order::{Order, ResendGiftCard, SealedCode, queries};
use shop::payment::gift_card::{self, GiftCards, GiftCode};
use shop::payment::gift_card_details::Details;
use shop::payment::{self, DisableGiftCard, GiveGiftCard, GivenCard, RenewGiftCard, SetGiftCardDetails};
use shop::private::Private;
use shop::returns::NewGiftCard;
use shop::settings::settings;
use shop::{Code, Command, Money, Outcome, Timestamp, detail};
use shopnode_api_types::payment::gift_card::{
    GiftCardInput, GiftCardView, GiftCardsQuery, GiftDetailsInput, GiftEmailInput, GiftResendInput,
    RenewalInput, code_of,
};
use shopnode_api_types::settings::time_zone;
use shopnode_api_types::{IfMatch, Page, Sort};
use shopnode_auth::{AccountMail, Message};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, unexpected};
use shopnode_languages::{texts_for, texts_of};
use shopnode_sql::lists::Criteria;
use storage::Direction;

use crate::filtered_list::{Paging, filtered_page};
use crate::request::{derived_secret, encryption_failed};

/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_cards(
    call: &Call,
    query: GiftCardsQuery,
) -> Result<ReadResult<Page<GiftCardView>>, Problem> {
    // The state has an index of each customer's cards.
    let Some(ending) = query.ending.clone().filter(|_| query.customer_id.is_none()) else {
        return call.read(move |view| Ok(query.cards(view)?)).await;
    };
    let direction =
        if query.sort == Some(Sort::NewestFirst) { Direction::Reverse } else { Direction::Forward };
    let paging = Paging::new(query.cursor.as_ref(), query.limit, direction)?;
    let criteria = Some(Criteria::GiftCards { ending });
    filtered_page::<GiftCards, _>(call, paging, criteria, move |view, id, card| query.pick(view, *id, card))
        .await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_card(call: &Call, id: GiftCardId) -> Result<ReadResult<GiftCardView>, Problem> {
    call.read_records(|view| Ok(GiftCardView::of(id, gift_card::get(view, id)?).with_details(view)?)).await
}

/// Issues a gift card. Only the returned view and the email contain its code.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn issue_card(
    call: &Call,
    mut input: GiftCardInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    let (code, stored) = new_code(call, fingerprint, false)?;
    let email = input.email.take();
    let (issue, details) = input.command(stored)?;
    let mail = sealed_email(call, email, &code, issue.amount, issue.expires_at).await?;
    let command: Command = if mail.is_none() && details == Details::default() {
        issue.into()
    } else {
        GiveGiftCard { card: GivenCard::New(issue, details), mail }.into()
    };
    with_card(call, call.execute(command, fingerprint).await?, Some(code)).await
}

/// Gives a gift card a new code. Only the returned view and the email contain it.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`Call::execute`].
pub async fn renew_card(
    call: &Call,
    id: GiftCardId,
    input: RenewalInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    let card = find_card(call, id).await?.value;
    let (code, stored) = new_code(call, fingerprint, card.is_test)?;
    let renew = RenewGiftCard { id, code: stored, expires_at: input.expires_at };
    let mail =
        sealed_email(call, input.email, &code, card.balance, input.expires_at.or(card.expires_at)).await?;
    let command: Command = if mail.is_none() {
        renew.into()
    } else {
        GiveGiftCard { card: GivenCard::Renewed(renew), mail }.into()
    };
    with_card(call, call.execute(command, fingerprint).await?, Some(code)).await
}

/// Emails a bought gift card again, with a new code that only the email contains.
///
/// # Errors
/// `not_found`, `invalid_value`, `conflict`, and as [`Call::execute`].
pub async fn resend_card(
    call: &Call,
    id: GiftCardId,
    input: GiftResendInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    let to = input.read()?;
    let seen = call.read_records(|view| {
        let card = gift_card::get(view, id)?;
        let purchase = card.bought()?;
        Ok((
            card.balance,
            purchase,
            queries::get(view, purchase.order)?
                .map(|order| texts_of(view, &order).map(|texts| (order, texts)))
                .transpose()?,
        ))
    });
    let (balance, purchase, order) = seen.await?.value;
    if !call.app.sends_email() {
        return Err(Problem::new(Code::Conflict, detail!("the shop cannot send email: set that up first")));
    }
    let (shown, code) = new_code(call, fingerprint, purchase.is_test)?;
    let mail = order.and_then(|(order, texts)| {
        let to = to.as_ref().map(|to| to.reveal().as_str());
        let balance = texts.money(balance);
        AccountMail::of_bought_card((&order, purchase.line), to, texts.language, shown.reveal(), balance)
    });
    let erased =
        || Problem::new(Code::Conflict, "the order's personal data is erased: renew the gift card instead");
    let mail = call.app.keys.account_mails.seal(&mail.ok_or_else(erased)?).map_err(encryption_failed)?;
    let command = ResendGiftCard { id, sealed: SealedCode { code, mail }, to };
    with_card(call, call.execute(command, fingerprint).await?, None).await
}

/// # Errors
/// `not_found`, and as [`Call::execute`].
pub async fn disable_card(
    call: &Call,
    id: GiftCardId,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    with_card(call, call.execute(DisableGiftCard { id }, fingerprint).await?, None).await
}

/// Replaces the customer and the note of a gift card.
///
/// # Errors
/// `not_found`, `invalid_value`, `precondition_failed`, and as [`Call::execute`].
pub async fn set_card_details(
    call: &Call,
    id: GiftCardId,
    input: GiftDetailsInput,
    expected: IfMatch,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    let command = SetGiftCardDetails { id, if_revision: None, details: input.read()? };
    let done = call
        .execute_if_match(expected, command, fingerprint, |command, revision| command.if_revision = revision);
    with_card(call, done.await?, None).await
}

/// Makes the code of a gift card for the refund of an order, and the email that brings it to the buyer.
pub(crate) async fn card_for_refund(
    call: &Call,
    order: &Order,
    amount: Money,
    fingerprint: [u8; 32],
) -> Result<NewGiftCard, Problem> {
    let Some(buyer) = order.personal.as_ref().map(Private::reveal).filter(|_| call.app.customers_sign_in())
    else {
        let detail = detail!("the gift card cannot be emailed: refund to the original payment");
        return Err(Problem::at(Code::InvalidValue, "/refund/to", detail));
    };
    let active_version = call.app.health.active_version();
    let is_separate =
        call.read_records(|view| Ok(payment::test_money::is_separate(view, active_version)?)).await?.value;
    let (shown, code) = new_code(call, fingerprint, is_separate && order.is_test())?;
    let language = buyer.details.language.clone();
    let email = GiftEmailInput { to: Private(buyer.email.clone()), message: None, language };
    let mail = sealed_email(call, Some(email), &shown, amount, None).await?;
    Ok(NewGiftCard { code, amount: amount.amount, mail })
}

/// Adds the card in the outcome of a command.
async fn with_card(
    call: &Call,
    done: CommandResult,
    code: Option<Private<String>>,
) -> Result<(CommandResult, GiftCardView), Problem> {
    let Outcome::Payment(payment::Outcome::GiftCard(id, card)) = &done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    let card = GiftCardView { code, ..GiftCardView::of(*id, card.clone()) };
    let card = call.read_after(done.index, move |view| Ok(card.with_details(view)?)).await?.value;
    Ok((done, card))
}

async fn sealed_email(
    call: &Call,
    email: Option<GiftEmailInput>,
    code: &Private<String>,
    balance: Money,
    expires_at: Option<Timestamp>,
) -> Result<Option<Vec<u8>>, Problem> {
    let Some(email) = email else { return Ok(None) };
    let (to, message) = email.read()?;
    if !call.app.customers_sign_in() {
        let detail = "the shop cannot send email: set that up first, or pass the code on yourself";
        return Err(Problem::at(Code::InvalidValue, "/email/to", detail));
    }
    let tag = email.language.as_deref();
    let seen = call.read_records(|view| Ok((settings(view)?.time_zone, texts_for(view, tag)?)));
    let (zone, texts) = seen.await?.value;
    let last_day = |end: Timestamp| {
        let last = jiff::Timestamp::from_millisecond(end.millis().cast_signed().saturating_sub(1)).ok()?;
        Some(texts.date(&time_zone(zone.as_deref()).to_datetime(last).to_string()))
    };
    let message = Message::GiftCard {
        code: code.reveal().clone(),
        balance: texts.money(balance),
        last_day: expires_at.and_then(last_day),
        message,
        recipient: None,
        sender: None,
    };
    call.app
        .keys
        .account_mails
        .seal(&AccountMail { to, language: texts.language, message })
        .map(Some)
        .map_err(encryption_failed)
}

/// Makes a code. A repeated request gets the same one.
fn new_code(
    call: &Call,
    fingerprint: [u8; 32],
    is_test: bool,
) -> Result<(Private<String>, GiftCode), Problem> {
    Ok(code_of(&derived_secret(call, fingerprint)?, is_test)?)
}
