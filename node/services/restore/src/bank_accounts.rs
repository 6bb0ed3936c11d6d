//! Keeps buyers from paying into an account that was replaced. It may be closed or a thief's, and its replacement may be an
//! intruder's, so the shop shows neither.

use shop::invoice::{UpdateInvoiceSettings, invoicing};
use shop::order::Orders;
use shop::payment::offline::OfflineMethod;
use shop::settings::settings;
use storage::{Fault, Read, Span, Txn, View};

use super::later::Later;
use super::report::Section;
use super::rules::Revocable;

/// Shorter numbers are days or prices. An IBAN is written in groups of four.
const MIN_DIGITS: usize = 4;

/// Returns whether a text has lost a word that may say where money goes: a long number, or an email address.
pub fn has_lost_account(text: Option<&str>, later: Option<&str>) -> bool {
    let later: String = later.unwrap_or_default().split_whitespace().collect();
    let may_be_account =
        |word: &&str| word.contains('@') || word.chars().filter(char::is_ascii_digit).count() >= MIN_DIGITS;
    let words = text.unwrap_or_default().split_whitespace();
    let words = words.map(|word| word.trim_matches(|letter: char| !letter.is_alphanumeric()));
    words.filter(may_be_account).any(|word| !later.contains(word))
}

pub fn has_moved(method: &OfflineMethod, later: &OfflineMethod) -> bool {
    (method.account.is_some() && method.account != later.account)
        || has_lost_account(method.instructions.as_deref(), later.instructions.as_deref())
}

impl Later {
    /// The [rule of the settings](crate::rules) removes the methods themselves.
    pub fn compare_bank_accounts(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let first = settings(then)?;
        let last = settings(end)?;
        for method in &first.offline_methods {
            if last.offline_methods.iter().any(|later| later.id == method.id && has_moved(method, later)) {
                self.moved_methods.insert(method.id.to_string());
                let advice =
                    "its account was replaced: add it under this id, so that unpaid orders show it too";
                self.report.note(Section::Emptied, format!("payment method {}", method.id), advice);
            }
        }
        if has_lost_account(first.payment_instructions.as_deref(), last.payment_instructions.as_deref()) {
            self.report.note(Section::Emptied, "payment instructions", "they may name a replaced account");
        }
        if let Some(settings) = invoicing(then)?.settings.narrowed(&invoicing(end)?.settings) {
            self.report.note(Section::Emptied, "footer of invoices", "it may name a replaced account");
            self.add(UpdateInvoiceSettings {
                if_revision: None,
                settings,
                next_invoice_number: None,
                next_credit_note_number: None,
            });
        }
        Ok(())
    }

    /// An unpaid order has a copy of its method's account, which it shows while the method is missing.
    pub fn carry_over_bank_accounts(&self, tx: &mut Txn<'_>) -> Result<(), Fault> {
        if self.moved_methods.is_empty() {
            return Ok(());
        }
        let mut changed = Vec::new();
        for record in tx.scan::<Orders>(Span::all()) {
            let (id, mut order) = record?;
            let open = order.attempts.iter_mut().find(|attempt| !attempt.state.is_final());
            let moved = open.filter(|attempt| self.moved_methods.contains(&attempt.method));
            let Some(terms) = moved.and_then(|attempt| attempt.offline.as_mut()) else { continue };
            terms.account = None;
            terms.instructions = None;
            changed.push((id, order));
        }
        changed.iter().try_for_each(|(id, order)| tx.put::<Orders>(id, order))
    }
}
