//! Keeps an order's corrected email address and phone number, and ends the links that went to the wrong address.

use shop::ids::OrderId;
use shop::order::{Contact, CorrectContact, Order, Orders, Personal};
use shop::user::is_same_email;
use shop::{Command, Private};
use storage::{Fault, Read, Txn};

use super::access::Lineage;
use super::later::Later;
use super::rules::decide;

impl Later {
    pub fn compare_contact(&mut self, id: OrderId, first: &Order, last: &Order, lineage: Lineage) {
        decide! {
            let Order { personal: _, link_generation } = last;
            discard: number, status, revision, owner, customer, cart, currency, lines, totals, hold, cancel_wanted,
                attempts, refunds, fulfilments, history, created_at, updated_at, pricing, promotion_uses,
                cancel_reason, edits, returns, exchange_of, has_withdrawal, adjustments, ledger, is_test_exchange,
                is_claimed, guest_holds, limited_products, paid_lines, withdrawal_waived_at, location_evidence,
                restore_hold, labels,
                is_confirmation_due, account
        }
        let known = self.corrected.get(&id).unwrap_or(first);
        // On another timeline, only the count of links shows which address is the newer one.
        let is_corrected =
            lineage == Lineage::Same && contact(last).is_some() && contact(last) != contact(known);
        if is_corrected || *link_generation > known.link_generation {
            self.corrected.insert(id, last.clone());
        }
    }

    /// Makes the newest link the one that works. The repeated correction ends one link itself, and any claim made with it.
    pub fn carry_over_contacts(&mut self, tx: &mut Txn<'_>) -> Result<(), Fault> {
        for (id, last) in std::mem::take(&mut self.corrected) {
            let Some(mut order) = tx.get::<Orders>(&id)? else { continue };
            order.link_generation = last.link_generation;
            if let Some((old, new)) = contact(&order).zip(contact(&last)) {
                if !is_same_email(&old.email, &new.email) {
                    order.link_generation = last.link_generation.saturating_sub(1);
                }
                self.add(CorrectContact {
                    order: id,
                    if_revision: 0,
                    contact: Private(new),
                    keep_amounts: true,
                });
            }
            tx.put::<Orders>(&id, &order)?;
        }
        Ok(())
    }
}

/// Postal addresses stay as they were, because tax and labels depend on them. The report names the order.
pub fn of_contact(later: CorrectContact, order: &Order) -> Option<Command> {
    let before = contact(order)?;
    let Private(Contact { email, phone, shipping_address: _, billing_address: _ }) = later.contact;
    let contact = Private(Contact { email, phone, ..before.clone() });
    (contact.0 != before).then(|| CorrectContact { if_revision: order.revision, contact, ..later }.into())
}

fn contact(order: &Order) -> Option<Contact> {
    decide! {
        let Personal { email, phone, shipping_address, billing_address } = order.personal.clone()?.0;
        discard: details, internal, recipients, fields, pickup_point
    }
    Some(Contact { email, phone, shipping_address, billing_address })
}
