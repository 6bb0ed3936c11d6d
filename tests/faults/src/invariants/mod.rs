//! The promises, one file each. All are checked from outside, with the HTTP API and the providers' own records.
//!
//! Clients call `check` while faults strike. `check_at_rest` runs when everything has healed and settled.

pub mod balance_kept;
mod books_agree;
mod captures_held;
pub mod charges_accounted;
pub mod claim_restorable;
mod codes_conserved;
pub mod digests_agree;
mod evidence;
pub mod files_readable;
pub mod fresh_reads;
mod funds;
mod gift_cards_conserved;
mod limits_hold;
pub mod majority_sells;
mod money_conserved;
pub mod no_gaps;
pub mod no_write_lost;
pub mod one_charge;
pub mod one_email;
pub mod one_label;
pub mod one_leader;
pub mod outcomes_resolved;
mod read_model_agrees;
pub mod ready_sells;
pub mod repeated_keys;
pub mod revocation_holds;
mod stock_conserved;
pub mod usage_levels_off;

use anyhow::{Context, Result};
use serde_json::Value;

pub use self::evidence::Evidence;
use self::funds::Funds;
use crate::trade::{ADDED_BY_EDITS, History, LIMITED};

type Check = fn(&Evidence, &History) -> Result<()>;

pub fn check_at_rest(evidence: &Evidence, history: &History) -> Result<()> {
    let checks: [(&str, Check); 14] = [
        ("no_write_lost", no_write_lost::check_at_rest),
        ("repeated_keys", repeated_keys::check_at_rest),
        ("one_charge", one_charge::check_at_rest),
        ("captures_held", captures_held::check_at_rest),
        ("one_label", one_label::check_at_rest),
        ("money_conserved", money_conserved::check_at_rest),
        ("balance_kept", balance_kept::check_at_rest),
        ("stock_conserved", stock_conserved::check_at_rest),
        ("gift_cards_conserved", gift_cards_conserved::check_at_rest),
        ("codes_conserved", codes_conserved::check_at_rest),
        ("limits_hold", limits_hold::check_at_rest),
        ("no_gaps", no_gaps::check_at_rest),
        ("read_model_agrees", read_model_agrees::check_at_rest),
        ("books_agree", books_agree::check_at_rest),
    ];
    checks.iter().try_for_each(|(name, check)| check(evidence, history).context(*name))
}

/// Returns the items of a member; none if it is no array.
pub fn each<'a>(value: &'a Value, member: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    value[member].as_array().into_iter().flatten()
}

/// Returns a member that is a number or an amount of money.
pub fn number(value: &Value, member: &str) -> i64 {
    value[member].as_i64().or(value[member]["amount"].as_i64()).unwrap_or_default()
}

/// Returns how often an order was edited.
fn edits(order: &Value) -> usize {
    each(order, "lines").filter(|line| is_added(line)).count()
}

/// Returns whether an edit has added a line.
fn is_added(line: &Value) -> bool {
    line["sku"] == ADDED_BY_EDITS || line["sku"] == LIMITED[2]
}

/// Returns whether an order still claims its stock and its codes.
pub fn is_alive(order: &Value) -> bool {
    order["status"] != "canceled" && order["status"] != "expired"
}
