//! Subscribers, and the emails that visitors ask for: confirmations, back-in-stock notices, checkout reminders, and
//! messages to the merchant.
//!
//! Anybody can type any address. So only the merchant gets a visitor's text, every form has limits, and no outcome says
//! whether an address is subscribed.

mod commands;
mod customers;
mod event;
mod limits;
mod model;
mod notice;
pub mod queries;
mod record;
mod reminder;

pub use commands::*;
pub use customers::{accepts_marketing, decision};
pub(crate) use customers::{align_customer, edit_customer};
pub use event::Event;
pub(crate) use limits::Limits;
pub use limits::{FormCount, FormCounts};
pub use model::{Consent, EmailKey, Forms, Source, Status, Subscriber, Subscribers, SubscribersByEmail};
pub(crate) use notice::SENDING_QUEUES;
pub use notice::{Content, Notice, NoticeQueues, Notices, NoticesByEmail, State, StockWaitlist};
pub(crate) use record::{add_notice, erase};
pub use record::{store_after_restore, store_notice};
pub(crate) use reminder::schedule_reminder;

const HOUR_MILLIS: u64 = 3_600_000;
const DAY_MILLIS: u64 = 24 * HOUR_MILLIS;
