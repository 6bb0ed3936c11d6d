//! Where the money of an order is, by its payments and refunds.

use serde_json::Value;

use super::{each, number};

/// Amounts are in minor units.
#[derive(Debug, Default)]
pub struct Funds {
    pub captured: i64,
    /// What was too little to charge, and counts as paid.
    pub waived: i64,
    /// Without `owed`.
    pub refunded: i64,
    /// The part of `refunded` that has paid for an exchange, and so has stayed in the shop.
    pub exchanged: i64,
    /// The refunds that staff have to send or to repeat.
    pub owed: i64,
    /// What lost disputes have taken.
    pub lost: i64,
}

impl Funds {
    /// Adds up the payments of one provider, or of all.
    pub fn of(order: &Value, provider: Option<&str>) -> Funds {
        let mut funds = Funds::default();
        for payment in
            each(order, "payment_attempts").filter(|it| provider.is_none_or(|name| it["provider"] == name))
        {
            funds.captured += number(payment, "captured");
            funds.refunded += number(payment, "refunded");
            if payment["status"] == "captured" {
                funds.waived += number(payment, "waived");
            }
            for dispute in each(payment, "disputes").filter(|dispute| dispute["status"] == "lost") {
                funds.lost += number(dispute, "amount");
            }
            for refund in each(order, "refunds").filter(|refund| refund["payment_id"] == payment["id"]) {
                let to_send = if refund["to_send"] == true { number(refund, "amount") } else { 0 };
                funds.refunded -= to_send;
                funds.owed += to_send + number(refund, "owed");
                if refund["exchange_order_id"].is_string() {
                    funds.exchanged += number(refund, "amount");
                }
            }
        }
        funds
    }

    /// Returns what has gone back to the means of payment.
    pub fn sent_back(&self) -> i64 {
        self.refunded - self.exchanged
    }

    /// Returns what belongs to the shop. It is negative if a dispute has taken money that was also refunded.
    pub fn kept(&self) -> i64 {
        self.captured - self.refunded - self.owed - self.lost
    }
}
