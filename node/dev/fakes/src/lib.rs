//! Fakes of external services, for `shopnode dev` and for tests: a card processor, a mail server, Meta and a
//! provider of text messages. They speak the real protocols, store what they receive in memory, and forward
//! nothing.
//!
//! They share no code with the adapters that are tested against them.

pub mod extension;
pub mod harness;
pub mod label_pdf;
pub mod mail_catcher;
pub mod meta;
pub mod paypal;
pub mod sandbox;
pub mod sendcloud;
pub mod sms_catcher;
