//! The return policy.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::detail;
use shop::rejection::Rejection;
use shop::returns::{ReturnSettings, StoredSettings};
use utoipa::ToSchema;

use super::input::read_text;
use crate::{Checks, from_value, merge_patch};

const MAX_WINDOW_DAYS: u16 = 3_650;

/// The return policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnSettingsView {
    /// For how many days after delivery customers can request a return. With 0, only staff can enter returns.
    pub window_days: u16,
    /// Where customers send returns.
    pub address: Option<String>,
    /// What customers should do once a return is approved.
    pub instructions: Option<String>,
    pub revision: u64,
}

impl From<StoredSettings> for ReturnSettingsView {
    fn from(StoredSettings { settings, revision }: StoredSettings) -> Self {
        let ReturnSettings { window_days, address, instructions } = settings;
        Self { window_days, address, instructions, revision }
    }
}

/// Returns the settings after a merge patch (RFC 7396), in their stored form.
pub fn patch_return_settings(current: &ReturnSettings, patch: Value) -> Result<ReturnSettings, Rejection> {
    let ReturnSettings { window_days, address, instructions } =
        from_value(merge_patch(json!(current), patch))?;
    let mut checks = Checks::new();
    if window_days > MAX_WINDOW_DAYS {
        checks.fail("/window_days", detail!("0 to {most} days are allowed", most = MAX_WINDOW_DAYS));
    }
    let address = read_text(&mut checks, "/address", address, 500);
    let instructions = read_text(&mut checks, "/instructions", instructions, 2_000);
    checks.finish().map(|()| ReturnSettings { window_days, address, instructions })
}
