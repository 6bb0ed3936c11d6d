//! The error codes that `shopnode` writes to its log or terminal, and the findings of `shopctl doctor`. `shopctl explain` prints
//! their titles and advice.

mod backup_codes;
mod fault_codes;
mod finding_codes;
mod join_codes;
mod start_codes;

pub use backup_codes::BACKUP_CODES;
pub use fault_codes::FAULT_CODES;
pub use finding_codes::FINDING_CODES;
pub use join_codes::{JOIN_CODES, LocalCode};
pub use start_codes::START_CODES;
