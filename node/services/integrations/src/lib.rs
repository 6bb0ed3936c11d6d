//! Adapters for external services: a payment provider charges cards, a mail server and an SMS provider send
//! messages, a certificate authority issues certificates, an OpenID provider signs customers in, VIES checks VAT ids.
//!
//! The adapters own the protocols (Stripe's HTTP API, SMTP, Twilio's Messages API, ACME, OpenID Connect). They also decide what an
//! answer, or a missing one, proves.
//!
//! They never retry, read or change the shop's state, or read the time of day. The calling worker decides when to
//! call and with which key, and reports the result as a command.

pub mod acme;
pub mod advice;
pub mod alerts;
pub mod carrier;
pub mod checked;
pub mod configured;
pub mod connections;
pub mod email;
pub mod extension;
pub mod guarded;
pub mod meta;
pub mod openid;
pub mod payment;
pub mod paypal;
pub mod point_cache;
pub mod sendcloud;
pub mod sms;
pub mod stripe;
pub mod tax;
pub mod vies;
pub mod webhooks;
