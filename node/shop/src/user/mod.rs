//! Who there is: customers, API clients with their keys, and the keys that sign tokens.
//!
//! It owns identities and what they may do. It never sees a secret: the node makes them, and this slice keeps
//! hashes and sealed bytes. Guests are not here: an order knows their email address.

mod account_mail;
mod address;
mod api_version;
pub mod application;
mod by_phone;
mod client;
pub(crate) mod commands;
mod customer;
mod details;
mod email;
mod email_change;
mod event;
mod outcome;
mod outside_account;
mod queries;
mod scopes;
mod sign_in;
mod spellings;
mod token_salt;

pub use account_mail::{AccountMail, AccountMails, account_mails};
pub use address::Address;
pub use api_version::{ApiVersion, ParseApiVersionError};
pub use by_phone::CustomersByPhone;
pub use client::{ApiKey, ApiKeys, Client, Clients, MAX_KEYS_PER_CLIENT, SigningKey, SigningKeys};
pub use commands::*;
pub use customer::{Customer, Customers, CustomersByEmail, CustomersByOwner, MAX_ADDRESSES, Personal};
pub use details::{BuyerDetails, CustomerTerms, InternalDetails, MarketingConsent};
pub use email::{MAX_EMAIL_BYTES, ParseEmailError, normalize_email};
pub use email_change::{EmailChange, EmailChanges, EmailChangesByCustomer, UNDO_MILLIS, changes_of};
pub use event::Event;
pub use outcome::Outcome;
pub use outside_account::{
    MAX_OUTSIDE_ACCOUNTS, OutsideAccount, OutsideAccounts, OutsideAccountsByCustomer, outside_accounts,
};
pub(crate) use queries::has_email;
pub use queries::{Filter, api_key, client, clients, customer, customers, signing_keys};
pub use scopes::{ParseScopesError, Scope, Scopes};
pub(crate) use sign_in::open_session;
pub(crate) use sign_in::remove_codes_after;
pub use sign_in::{
    CODE_MILLIS, MAX_SESSIONS, NETWORK_BYTES, SESSION_MILLIS, Session, Sessions, SessionsByCustomer,
    SignInCode, SignInCodes, SignInCodesByAddress, UnprovenCustomers, session, sessions_of,
};
pub use spellings::{ascii_email, holder_of, is_same_email, spellings};
pub(crate) use spellings::{is_same_email_at, spellings_at};
pub use token_salt::{StoredSalt, TokenSalts};
