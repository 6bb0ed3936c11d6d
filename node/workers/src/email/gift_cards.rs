//! Issues the gift cards that paid orders have bought. Only the email ever shows a code, so cards wait while the shop has no
//! mail server.
//!
//! Codes are random. If a command is lost, so are its codes and emails, and the next pass makes others.

use shop::Money;
use shop::lease::Fence;
use shop::order::{IssueGiftCards, Order, SealedCode, gift_cards, queries};
use shopnode_api_types::payment::gift_card::code_of;
use shopnode_auth::{AccountMail, AccountMailKeys};
use shopnode_base::clock::random;
use shopnode_languages::{Texts, texts_of};
use storage::View;
use tracing::warn;

use crate::context::{WorkerContext, WorkerError};

const ORDERS_PER_PASS: usize = 20;

/// Issues the cards of the oldest orders that wait. Returns whether it issued any.
pub async fn issue(
    keys: &AccountMailKeys,
    context: &WorkerContext,
    fence: &Fence,
) -> Result<bool, WorkerError> {
    let waiting = |view: &View<'_>| {
        let mut orders = Vec::new();
        for id in gift_cards::to_issue(view, ORDERS_PER_PASS)? {
            if let Some(order) = queries::get(view, id)? {
                orders.push((id, texts_of(view, &order)?, order));
            }
        }
        Ok(orders)
    };
    let orders = context.read(waiting).await?;
    let mut has_issued = false;
    for (id, texts, order) in orders {
        let Some(cards) = sealed_codes(keys, &order, &texts) else {
            warn!(order = %id, "cannot generate or encrypt the codes of gift cards");
            continue;
        };
        let command = IssueGiftCards { fence: fence.clone(), order: id, if_revision: order.revision, cards };
        context.submit_and_apply(command).await?;
        has_issued = true;
    }
    Ok(has_issued)
}

fn sealed_codes(keys: &AccountMailKeys, order: &Order, texts: &Texts) -> Option<Vec<SealedCode>> {
    let mut cards = Vec::new();
    for (position, line) in order.gift_card_lines() {
        let balance = texts.money(Money::new(line.unit_price, order.currency));
        for _ in 0..line.outstanding() {
            let (shown, code) = code_of(&random().ok()?, order.is_test()).ok()?;
            let mail = AccountMail::of_bought_card(
                (order, position),
                None,
                texts.language,
                shown.reveal(),
                balance.clone(),
            )?;
            cards.push(SealedCode { code, mail: keys.seal(&mail).ok()? });
        }
    }
    Some(cards)
}
