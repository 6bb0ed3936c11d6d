//! Customers and clients that tests begin with.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use crate::ids::{ApiKeyId, ClientId, CustomerId, SessionId};
use crate::private::Private;
use crate::testing::Harness;
use crate::user::{
    ChangeEmail, CreateApiKey, CreateClient, CreateCustomer, Outcome, Personal, RequestSignInCode, Scopes,
    SignIn,
};

/// A customer's personal data.
pub fn personal(email: &str) -> Private<Personal> {
    Private(Personal {
        email: email.into(),
        name: Some("Ada".into()),
        phone: None,
        addresses: Vec::new(),
        details: Default::default(),
        internal: Default::default(),
        terms: Default::default(),
    })
}

/// Creates a customer.
pub fn create_customer(harness: &mut Harness, owner: Option<ClientId>, email: &str) -> CustomerId {
    match harness.ok(CreateCustomer { owner, personal: personal(email) }) {
        crate::Outcome::User(Outcome::Customer { id, revision: 1 }) => id,
        other => panic!("{other:?}"),
    }
}

/// Creates a client.
pub fn create_client(harness: &mut Harness, scopes: Scopes) -> ClientId {
    match harness.ok(CreateClient { name: "storefront".into(), scopes, secret_hash: "$argon2id$x".into() }) {
        crate::Outcome::User(Outcome::Client { id }) => id,
        other => panic!("{other:?}"),
    }
}

/// Creates a key of that client with these scopes.
pub fn create_key(harness: &mut Harness, client: Option<ClientId>, scopes: Scopes) -> ApiKeyId {
    let command = CreateApiKey { name: "k".into(), client, secret_sha256: [7; 32], scopes, expires_at: None };
    match harness.ok(command) {
        crate::Outcome::User(Outcome::ApiKey { id }) => id,
        other => panic!("{other:?}"),
    }
}

/// Creates a shop in which customers can sign in.
pub fn sign_in_bench() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 8;
    harness
}

/// Returns a new device's request for a code. Small numbers replace the tags.
pub fn request_code(address: u8, device: u8, code: u8) -> RequestSignInCode {
    let address = [address; 32];
    let device = [device; 16];
    let tag = [code; 32];
    RequestSignInCode { address, device, is_known: false, tag, mail: vec![code] }
}

/// Returns the command by which a device signs in with a code.
pub fn sign_in(address: u8, device: u8, code: u8) -> SignIn {
    SignIn {
        address: [address; 32],
        device: [device; 16],
        tag: [code; 32],
        email: Private(format!("{address}@example.com")),
        user_agent: Private("Browser".into()),
    }
}

/// Signs in with this address on device 1. Returns the customer and the session.
pub fn signed_in(harness: &mut Harness, address: u8) -> (CustomerId, SessionId) {
    harness.ok(request_code(address, 1, 1));
    match harness.ok(sign_in(address, 1, 1)) {
        crate::Outcome::User(Outcome::SignedIn { customer, session }) => (customer, session),
        other => panic!("{other:?}"),
    }
}

/// Returns the command by which a customer changes the address on device 1 with code 1. Small numbers replace the addresses.
pub fn change_email(customer: CustomerId, session: SessionId, from: u8, to: u8) -> ChangeEmail {
    ChangeEmail {
        customer,
        session,
        from: Private(format!("{from}@example.com")),
        to: Private(format!("{to}@example.com")),
        address: [to; 32],
        device: [1; 16],
        tag: [1; 32],
        notice: b"notice".to_vec(),
    }
}
