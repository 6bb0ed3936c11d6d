//! Keeps test money apart from real money, while the setting `separate_test_orders` is on.

use storage::{Fault, ReadBytes};

use crate::invoice::invoicing;
use crate::version::TEST_MONEY_SINCE;

/// Returns whether the shop keeps test money apart.
pub fn is_separate(read: &dyn ReadBytes, active_version: u32) -> Result<bool, Fault> {
    Ok(active_version >= TEST_MONEY_SINCE && invoicing(read)?.settings.separate_test_orders)
}
