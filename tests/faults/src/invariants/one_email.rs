//! Only a fault may repeat an email. After all has healed, each is sent once.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::each;

/// Checks the mail server's list for the address of an order that was placed after the last fault.
pub fn check(received: &Value, address: &Value) -> Result<()> {
    let own: Vec<_> = each(received, "data").filter(|email| email["to"][0] == *address).collect();
    let distinct: BTreeSet<_> = own.iter().map(|email| email["message_id"].as_str()).collect();
    ensure!(!own.is_empty() && distinct.len() == own.len(), "one_email: {address} has received {own:?}");
    Ok(())
}
