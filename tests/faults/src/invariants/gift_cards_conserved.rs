//! A gift card has its amount, less what orders have kept of it.

use anyhow::{Result, ensure};

use super::{Evidence, Funds, number};
use crate::trade::{History, text};

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    for card in &evidence.gift_cards {
        // Clients put the card's ID into the order's email address.
        let orders =
            evidence.orders.iter().filter(|order| text(order, "email").starts_with(text(card, "id")));
        let funds = orders.map(|order| Funds::of(order, Some("gift_card")));
        let spent: i64 = funds.map(|funds| funds.captured - funds.sent_back()).sum();
        let balance = number(card, "balance");
        ensure!(
            balance >= 0 && balance == number(card, "amount") - spent,
            "orders have kept {spent} of {card}"
        );
    }
    Ok(())
}
