//! Credentials: OAuth 2 access tokens, API keys, client secrets, guests' tokens, passkeys, and the sessions of customers and
//! staff.
//!
//! This crate owns the creation and verification of credentials. It never keeps a secret in the clear outside
//! of memory, and never puts one into a command or a log. `node/edge/gateway/src/steps/authenticate.rs` authenticates a request with them.
//!
//! It also never trusts a token without its client from the replicated state. `credential_cache` remembers that
//! client until a commit changes it, so a revocation takes effect with its own commit.

mod account_mail;
pub mod api_key;
mod credential_cache;
mod derived_secret;
mod download;
pub mod grant;
mod guest;
pub mod id_token;
pub mod keys;
pub mod passkey;
mod password;
mod principal;
mod sign_in;
pub mod signing;
mod staff;
pub mod storefront;
mod subscription;
mod ticket;
pub mod token;
mod token_cache;
pub mod totp;

pub use account_mail::{AccountMail, AccountMailKeys, Message};
pub use api_key::ApiKeySecret;
pub use credential_cache::{CredentialCache, changes_signing};
pub use derived_secret::DerivedSecret;
pub use download::{DOWNLOADS, DownloadToken};
pub use guest::{CART_TOKEN, GuestTokens, ORDER_TOKEN};
pub use keys::Keys;
pub use password::{PasswordError, Passwords};
pub use principal::Principal;
pub use sign_in::{CODE_DIGITS, Device, SignInKeys, code_of};
pub use signing::{NewSigningKey, SigningKeys, new_signing_key};
pub use staff::{StaffDevice, StaffKeys};
pub use subscription::{LinkAction, SubscriptionLinks};
pub use ticket::{TICKET, Ticket, Tickets};
