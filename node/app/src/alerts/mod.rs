//! Tells people when a finding has lasted, and again when it has ended. None of this needs a quorum.

mod decide;
mod destination;
mod message;
mod test_alert;
mod watch;

pub(crate) use destination::destinations;
pub use test_alert::send_test_alert;
pub use watch::Watch;
