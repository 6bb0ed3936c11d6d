//! A gift card has its amount, less what orders have kept of it.

use anyhow::{Result, ensure};

use super::{Evidence, each, number};
use crate::trade::{History, text};

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    for card in &evidence.gift_cards {
        // Clients put the card's ID into the order's email address.
        let orders =
            evidence.orders.iter().filter(|order| text(order, "email").starts_with(text(card, "id")));
        let payments = orders
            .flat_map(|order| each(order, "payment_attempts"))
            .filter(|payment| payment["provider"] == "gift_card");
        let spent: i64 =
            payments.map(|payment| number(payment, "captured") - number(payment, "refunded")).sum();
        let balance = number(card, "balance");
        ensure!(
            balance >= 0 && balance == number(card, "amount") - spent,
            "orders have kept {spent} of {card}"
        );
    }
    Ok(())
}
