//! Issues and renews gift cards.

use shop::ids::GiftCardId;
use shop::payment::gift_card::{self, GiftCode};
use shop::payment::{self, RenewGiftCard, gift_card_limit};
use shop::private::Private;
use shop::{Money, Outcome};
use shopnode_api_types::payment::gift_card::{GiftCardInput, GiftCardView, RenewalInput, code_of};
use shopnode_gateway::{Call, CommandResult, Problem, unexpected};

use crate::request::derived_secret;

/// Issues a gift card. Only the returned view contains its code.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn issue_card(
    call: &Call,
    input: GiftCardInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    let (code, stored) = new_code(call, fingerprint)?;
    let command = input.command(stored)?;
    check_limit_before_upgrade(call, command.amount).await?;
    let done = call.execute(command, fingerprint).await?;
    let view = GiftCardView { code: Some(code), ..card_view(&done)? };
    Ok((done, view))
}

/// Gives a gift card a new code. Only the returned view contains it.
///
/// # Errors
/// `not_found`, and as [`Call::execute`].
pub async fn renew_card(
    call: &Call,
    id: GiftCardId,
    input: RenewalInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GiftCardView), Problem> {
    let (code, stored) = new_code(call, fingerprint)?;
    let card = call.read(move |view| Ok(gift_card::get(view, id)?)).await?.value;
    check_limit_before_upgrade(call, card.amount).await?;
    let command = RenewGiftCard { id, code: stored, expires_at: input.expires_at };
    let done = call.execute(command, fingerprint).await?;
    let view = GiftCardView { code: Some(code), ..card_view(&done)? };
    Ok((done, view))
}

/// Holds each single card to the member's limit, as long as apply does not add them up.
async fn check_limit_before_upgrade(call: &Call, card: Money) -> Result<(), Problem> {
    if call.app.health.active_version() < gift_card_limit::SINCE {
        let (actor, now) = (call.principal.actor(), call.app.clock.now());
        call.read(move |view| Ok(gift_card_limit::check(view, actor, card, now)?)).await?;
    }
    Ok(())
}

/// Returns the card in the outcome of a command, without its code.
pub fn card_view(done: &CommandResult) -> Result<GiftCardView, Problem> {
    match &done.outcome {
        Outcome::Payment(payment::Outcome::GiftCard(id, card)) => Ok(GiftCardView::of(*id, card.clone())),
        other => Err(unexpected(other)),
    }
}

/// Makes a code. A repeated request gets the same one.
fn new_code(call: &Call, fingerprint: [u8; 32]) -> Result<(Private<String>, GiftCode), Problem> {
    Ok(code_of(&derived_secret(call, fingerprint)?)?)
}
