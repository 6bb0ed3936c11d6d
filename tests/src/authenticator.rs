//! An authenticator with one passkey (ES256), and the browser around it, as Web Authentication describes them.

use anyhow::{Context, Result};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rcgen::{KeyPair, PublicKeyData, SigningKey};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// Flags: the person was present and verified, and the passkey is backed up.
const FLAGS: u8 = 0x01 | 0x04 | 0x08 | 0x10;
const HAS_CREDENTIAL: u8 = 0x40;
const CREDENTIAL_ID: &[u8; 16] = b"a-credential-id.";

pub struct Authenticator {
    key: KeyPair,
    /// The origin of the page that asks.
    origin: String,
    user: Value,
}

impl Authenticator {
    pub fn new(origin: &str) -> Result<Self> {
        Ok(Self {
            key: KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?,
            origin: origin.to_owned(),
            user: Value::Null,
        })
    }

    /// Makes the passkey, as `navigator.credentials.create()` does.
    pub fn create(&mut self, options: &Value) -> Result<Value> {
        self.user = options["user"]["id"].clone();
        let point = self.key.der_bytes();
        let (x, y) = point.get(1..).context("a point")?.split_at(32);
        // {1: 2, 3: -7, -1: 1, -2: x, -3: y} in CBOR.
        let public_key =
            [&[0xa5, 1, 2, 3, 0x26, 0x20, 1, 0x21, 0x58, 32][..], x, &[0x22, 0x58, 32], y].concat();
        let length = [0, CREDENTIAL_ID.len() as u8];
        let credential = [&[0; 16][..], &length, CREDENTIAL_ID, &public_key].concat();
        let party = options["rp"]["id"].as_str().context("a relying party")?;
        let data = authenticator_data(party, FLAGS | HAS_CREDENTIAL, &credential);
        // {"fmt": "none", "attStmt": {}, "authData": data}.
        let object =
            [&b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58"[..], &[u8::try_from(data.len())?], &data];
        let response = json!({
            "clientDataJSON": text(&self.client_data("webauthn.create", options)?),
            "attestationObject": text(&object.concat()),
            "transports": ["internal"],
        });
        Ok(credential_of(response))
    }

    /// Signs a challenge, as `navigator.credentials.get()` does.
    pub fn get(&self, options: &Value) -> Result<Value> {
        let client_data = self.client_data("webauthn.get", options)?;
        let data = authenticator_data(options["rpId"].as_str().context("a relying party")?, FLAGS, &[]);
        let signature = self.key.sign(&[&data[..], &Sha256::digest(&client_data)].concat())?;
        let response = json!({
            "clientDataJSON": text(&client_data),
            "authenticatorData": text(&data),
            "signature": text(&signature),
            "userHandle": self.user,
        });
        Ok(credential_of(response))
    }

    fn client_data(&self, kind: &str, options: &Value) -> Result<Vec<u8>> {
        let challenge = options["challenge"].as_str().context("a challenge")?;
        let data = json!({"type": kind, "challenge": challenge, "origin": self.origin, "crossOrigin": false});
        Ok(data.to_string().into_bytes())
    }
}

fn authenticator_data(party: &str, flags: u8, credential: &[u8]) -> Vec<u8> {
    [&Sha256::digest(party)[..], &[flags], &[0; 4], credential].concat()
}

fn credential_of(response: Value) -> Value {
    let id = text(CREDENTIAL_ID);
    json!({"id": id, "rawId": id, "type": "public-key", "clientExtensionResults": {}, "response": response})
}

fn text(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}
