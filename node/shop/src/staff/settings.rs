//! What the shop demands of its staff.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::table;

table!(
    /// The settings: one record.
    SettingsTable: () => Settings,
    audit: Whole(|()| "staff/settings".into()), secrets: None, files: None, personal: None;
);

/// The settings. Until staff set them, the defaults apply.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// A member who refunds more than this of one order has to have signed in within the last minutes. In minor units of the
    /// order's currency.
    pub refund_limit_minor: i64,
}

storage::versioned!(Settings, 1);

impl Default for Settings {
    /// 200.00 in most currencies: an ordinary basket goes without a question.
    fn default() -> Self {
        Self { refund_limit_minor: 20_000 }
    }
}

/// Returns the current settings.
pub fn settings(read: &dyn ReadBytes) -> Result<Settings, Fault> {
    Ok(read.get::<SettingsTable>(&())?.unwrap_or_default())
}
