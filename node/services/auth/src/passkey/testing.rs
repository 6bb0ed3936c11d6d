//! An authenticator and a browser for tests. They write what sections 6 and 7 of the specification say, and can write it wrong.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::{self, KeySize};
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RSA_PKCS1_SHA256,
};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ciborium::Value;
use serde_json::json;
use sha2::{Digest, Sha256};

pub const PRESENT: u8 = 0x01;
pub const VERIFIED: u8 = 0x04;
pub const SYNCED: u8 = 0x18;
const HAS_CREDENTIAL: u8 = 0x40;

enum Key {
    Es256(EcdsaKeyPair),
    EdDsa(Ed25519KeyPair),
    Rs256(rsa::KeyPair),
}

/// An authenticator with one passkey.
pub struct Authenticator {
    key: Key,
    pub credential: Vec<u8>,
    pub user_handle: Vec<u8>,
}

/// What a browser and its authenticator write into one answer.
#[derive(Clone)]
pub struct Answer {
    pub kind: &'static str,
    pub challenge: Vec<u8>,
    pub origin: String,
    /// More members of the client data, beginning with a comma.
    pub more: &'static str,
    pub party: String,
    pub flags: u8,
    pub counter: u32,
    /// Bytes behind the authenticator data.
    pub trailing: Vec<u8>,
}

impl Answer {
    fn to(kind: &'static str, challenge: &[u8], origin: &str) -> Self {
        let host = origin.split("://").nth(1).unwrap().split(':').next().unwrap();
        Self {
            kind,
            challenge: challenge.to_vec(),
            origin: origin.to_owned(),
            more: r#","crossOrigin":false"#,
            party: host.to_owned(),
            flags: PRESENT | VERIFIED | SYNCED,
            counter: 0,
            trailing: Vec::new(),
        }
    }

    /// Returns a good response to the options for a new passkey.
    pub fn to_create(challenge: &[u8], origin: &str) -> Self {
        Self::to("webauthn.create", challenge, origin)
    }

    /// Returns a good response to the options for a sign-in.
    pub fn to_get(challenge: &[u8], origin: &str) -> Self {
        Self::to("webauthn.get", challenge, origin)
    }

    pub fn client_data(&self) -> Vec<u8> {
        let challenge = URL_SAFE_NO_PAD.encode(&self.challenge);
        let Self { kind, origin, more, .. } = self;
        format!(r#"{{"type":"{kind}","challenge":"{challenge}","origin":"{origin}"{more}}}"#).into_bytes()
    }

    /// Returns the authenticator data, with the credential's part of them.
    pub fn authenticator_data(&self, credential: &[u8]) -> Vec<u8> {
        let flags = if credential.is_empty() { self.flags } else { self.flags | HAS_CREDENTIAL };
        let party = Sha256::digest(&self.party);
        [&party[..], &[flags], &self.counter.to_be_bytes(), credential, &self.trailing].concat()
    }
}

pub fn encode(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    ciborium::into_writer(value, &mut bytes).unwrap();
    bytes
}

impl Authenticator {
    /// Makes a passkey for an algorithm, by its number.
    pub fn new(algorithm: i32) -> Self {
        let key = match algorithm {
            -7 => Key::Es256(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).unwrap()),
            -8 => Key::EdDsa(Ed25519KeyPair::generate().unwrap()),
            _ => Key::Rs256(rsa::KeyPair::generate(KeySize::Rsa2048).unwrap()),
        };
        let credential = shopnode_base::clock::random::<32>().unwrap().to_vec();
        Self { key, credential, user_handle: Vec::new() }
    }

    /// Returns the `COSE_Key` as a map.
    pub fn public_key(&self) -> Vec<(Value, Value)> {
        let member = |label: i32, value: Value| (Value::from(label), value);
        let number = |label: i32, value: i32| member(label, Value::from(value));
        let bytes = |label: i32, value: &[u8]| member(label, Value::from(value));
        match &self.key {
            Key::Es256(pair) => {
                let point = pair.public_key().as_ref();
                let (x, y) = point[1..].split_at(32);
                vec![number(1, 2), number(3, -7), number(-1, 1), bytes(-2, x), bytes(-3, y)]
            }
            Key::EdDsa(pair) => {
                vec![number(1, 1), number(3, -8), number(-1, 6), bytes(-2, pair.public_key().as_ref())]
            }
            Key::Rs256(pair) => {
                // RSAPublicKey (RFC 8017, A.1.1) of 2,048 bits: the modulus after 9 bytes, and the exponent 65537 at the end.
                let der = pair.public_key().as_ref();
                vec![number(1, 3), number(3, -257), bytes(-1, &der[9..265]), bytes(-2, &der[der.len() - 3..])]
            }
        }
    }

    /// Returns the part of the authenticator data that a new passkey has.
    pub fn new_credential(&self, public_key: Vec<(Value, Value)>) -> Vec<u8> {
        let length = u16::try_from(self.credential.len()).unwrap().to_be_bytes();
        [&[0; 16][..], &length, &self.credential, &encode(&Value::Map(public_key))].concat()
    }

    pub fn attestation_object(&self, answer: &Answer) -> Vec<u8> {
        let data = answer.authenticator_data(&self.new_credential(self.public_key()));
        attestation_object(&data)
    }

    pub fn sign(&self, authenticator_data: &[u8], client_data: &[u8]) -> Vec<u8> {
        let message = [authenticator_data, &Sha256::digest(client_data)].concat();
        let random = SystemRandom::new();
        match &self.key {
            Key::Es256(pair) => pair.sign(&random, &message).unwrap().as_ref().to_vec(),
            Key::EdDsa(pair) => pair.sign(&message).as_ref().to_vec(),
            Key::Rs256(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, &message, &mut signature).unwrap();
                signature
            }
        }
    }

    /// Returns what a page sends after `navigator.credentials.create()`.
    pub fn created(&self, answer: &Answer) -> serde_json::Value {
        let text = |bytes: Vec<u8>| URL_SAFE_NO_PAD.encode(bytes);
        let id = text(self.credential.clone());
        json!({"id": id, "rawId": id, "type": "public-key", "clientExtensionResults": {}, "response": {
            "clientDataJSON": text(answer.client_data()),
            "attestationObject": text(self.attestation_object(answer)),
            "transports": ["internal", "hybrid"],
        }})
    }

    /// Returns what a page sends after `navigator.credentials.get()`.
    pub fn got(&self, answer: &Answer) -> serde_json::Value {
        let text = |bytes: Vec<u8>| URL_SAFE_NO_PAD.encode(bytes);
        let id = text(self.credential.clone());
        let client = answer.client_data();
        let data = answer.authenticator_data(&[]);
        json!({"id": id, "rawId": id, "type": "public-key", "clientExtensionResults": {}, "response": {
            "signature": text(self.sign(&data, &client)),
            "clientDataJSON": text(client),
            "authenticatorData": text(data),
            "userHandle": text(self.user_handle.clone()),
        }})
    }
}

pub fn attestation_object(authenticator_data: &[u8]) -> Vec<u8> {
    encode(&Value::Map(vec![
        (Value::from("fmt"), Value::from("none")),
        (Value::from("attStmt"), Value::Map(Vec::new())),
        (Value::from("authData"), Value::from(authenticator_data)),
    ]))
}
