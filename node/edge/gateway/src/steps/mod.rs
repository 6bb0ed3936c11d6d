//! The steps that a request passes: `cors`, `cache`, `observe`, `limits`, `hygiene`, `challenge`, `https`, `guard`,
//! `waiting_room`, `rate_limit`, `console_host`, `authenticate`, `closed_shop` and `route`. `route` runs `authorize`, `idempotency`, `cache` and `balance`, and
//! calls the handler. The response passes `compress` last.

/// Authenticates the caller.
pub(crate) mod authenticate;
/// Checks the caller's scope.
pub(crate) mod authorize;
/// Passes a read on to a less busy node.
pub mod balance;
/// Answers from kept responses, and keeps new ones.
pub mod cache;
/// Answers a certificate authority that checks the shop's names.
pub(crate) mod challenge;
/// Keeps the public out of a shop that is behind its password, or is a rehearsal.
pub(crate) mod closed_shop;
/// Compresses text for clients that accept it.
pub mod compress;
/// Keeps the console and the storefront on their own hosts.
pub(crate) mod console_host;
/// Lets pages of apps read answers in a browser.
pub(crate) mod cors;
/// Reads the access token of a form.
pub(crate) mod form_token;
/// Asks the operators' rules, and slows down addresses that only collect refusals.
pub(crate) mod guard;
/// Redirects plain HTTP to https.
pub(crate) mod https;
/// Refuses ambiguous paths and fields, and finds the client's address.
pub(crate) mod hygiene;
/// Reads the `Idempotency-Key`.
pub(crate) mod idempotency;
/// Recognises requests that come straight from a private network.
pub(crate) mod internal;
/// Refuses requests that are too large or too many, and sets the deadline.
pub mod limits;
/// Adapts the number of requests at once to the time that reads take.
pub mod load;
/// Makes cookies work over plain HTTP on a loopback host.
pub mod local_cookies;
/// Gives the request an id, logs and counts it, writes problems, and catches panics.
pub mod observe;
/// Lets requests for pages wait while the node is full.
pub mod overflow;
/// Names the host in a page's content security policy.
pub mod policy_host;
/// Sets aside an `Authorization` that is meant for a proxy.
pub(crate) mod proxy_credentials;
/// Counts requests by client or address, and refuses those over the limit.
pub(crate) mod rate_limit;
/// Routes the request, and checks what the OpenAPI document says of the route.
pub mod route;
/// Routes the storefront's paths below the prefix of a language.
mod translated;
/// Verifies an API key or an access token.
pub mod verify;
/// Refuses programs for releases that are no longer served.
mod version;
/// Lets visitors begin to buy in turn, while the shop has a waiting room.
pub(crate) mod waiting_room;
