//! Only a fault may repeat an email. After all has healed, each is sent once.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::each;

/// Returns the emails to one address from the mail server's list. Fails while there is none: the shop lists an email
/// only once a worker has derived it, so it may seem to be at rest before.
pub fn received(list: &Value, address: &Value) -> Result<Vec<Value>> {
    let emails: Vec<_> = each(list, "data").filter(|email| email["to"][0] == *address).cloned().collect();
    ensure!(!emails.is_empty(), "outcomes_resolved: {address} has received no email");
    Ok(emails)
}

/// Checks the emails for an order that was placed after the last fault.
pub fn check(emails: &[Value]) -> Result<()> {
    let distinct: BTreeSet<_> = emails.iter().map(|email| email["message_id"].as_str()).collect();
    ensure!(distinct.len() == emails.len(), "one_email: an email was repeated: {emails:?}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{check, received};

    #[test]
    fn a_missing_email_is_unfinished_work_and_a_repeated_one_is_a_violation() {
        let email = |to, id| json!({"to": [to], "message_id": id});
        let list = json!({"data": [email("once", "a"), email("twice", "b"), email("twice", "b")]});
        let to = |address| received(&list, &json!(address));
        assert!(to("never").unwrap_err().to_string().starts_with("outcomes_resolved"));
        assert!(check(&to("once").unwrap()).is_ok());
        assert!(check(&to("twice").unwrap()).unwrap_err().to_string().starts_with("one_email"));
    }
}
