//! The shop's return policy.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::table;

table!(
    /// The return policy; missing until staff change it.
    ReturnSettingsTable: () => StoredSettings,
    audit: Whole(|()| "return-settings".into()), secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ReturnSettings {
    /// For how many days customers can request a return, counted from delivery, or from shipment if no delivery is
    /// recorded. With 0, only staff can enter returns. It does not limit withdrawals.
    #[schema(maximum = 3650, example = 30)]
    pub window_days: u16,
    /// Where customers send returns, on several lines.
    #[schema(max_length = 500)]
    pub address: Option<String>,
    /// What customers should do once a return is approved, and who pays for the postage.
    #[schema(max_length = 2000)]
    pub instructions: Option<String>,
}

impl Default for ReturnSettings {
    fn default() -> Self {
        Self { window_days: 30, address: None, instructions: None }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSettings {
    pub settings: ReturnSettings,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(StoredSettings, 1);

pub fn settings(read: &dyn ReadBytes) -> Result<StoredSettings, Fault> {
    Ok(read.get::<ReturnSettingsTable>(&())?.unwrap_or_default())
}
