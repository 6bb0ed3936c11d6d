//! Apps for which people sign in, and what each person has granted them (OAuth 2, OpenID Connect).
//!
//! An [`App`] belongs to an API client. A [`Grant`] begins when the app redeems the code that a person brought it. It is the
//! family of the app's refresh tokens, and every access token names it. Ending the grant ends all of them with that commit.
//!
//! The node makes codes, refresh tokens and access tokens (`node/services/auth/src/grant.rs`). The state holds none of them. It holds the number
//! of the newest refresh token:
//!
//! - The newest one gives its successor ([`RotateGrant`]).
//! - The one before it gives the same successor for [`REPEAT_MILLIS`]. So a lost response, two tabs or a retry at another node
//!   sign nobody out.
//! - An older one was copied. It ends the grant, with an event and an email to the person.

mod app;
pub(crate) mod commands;
mod device;
mod event;
mod id_token_key;
mod misuse;
mod model;
mod outcome;

pub use app::{
    App, Apps, Audience, MAX_REDIRECT_URIS, RegisteredApp, SHOPCTL, app, redirect_uris, registered,
};
pub use commands::*;
pub use device::{
    DEVICE_MILLIS, DeviceAnswer, DeviceRequest, DeviceRequests, DeviceRequestsByCode, device, device_by_code,
};
pub use event::Event;
pub use id_token_key::{IdTokenKey, IdTokenKeys, id_token_keys};
pub use misuse::{MisuseNotice, MisuseNotices, misuse_notices};
pub use model::{
    CODE_MILLIS, Consent, Consents, Grant, Grants, GrantsByPerson, KEPT_MILLIS, MAX_GRANTS, MAX_MILLIS,
    ONCE_MILLIS, Person, REPEAT_MILLIS, apps_of, consent, end_all_grants, grant, grants_of,
};
pub use outcome::Outcome;
