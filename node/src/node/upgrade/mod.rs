//! What a node does by itself after a new release is installed. `docs/upgrade.md` has the operator's view.
//!
//! It never serves below [`SERVED_FROM`](shop::version::SERVED_FROM), and never raises the active version without a copy
//! or a backup to go back to. Old data passes these steps, and a node that is killed continues with the same one:
//!
//! ```text
//! FORMAT 1   old_data      refuse beside an older release, copy the files, wait for the voters
//! FORMAT 2   first_raise   replay the log and raise. Older releases refuse the directory, so the copy stays current
//! FORMAT 1   finalizer     serve, and later raise to the newest version
//! ```

pub mod copies;
mod countdown;
mod data_copy;
pub mod finalizer;
pub mod first_raise;
pub mod old_data;
pub mod placeholder;
pub mod way_back;
