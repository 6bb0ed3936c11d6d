//! Checks which requests an extension accepts.

use serde_json::json;
use shop::Timestamp;
use shopnode_contract::manifest::GetManifest;
use shopnode_contract::signature::{self, TOLERANCE_SECONDS};

use super::probe::{Probe, Request, new_key};
use super::report::{Checked, Report, ensure};
use crate::subcommands::webhook::listen::now;

const OTHER_KEY: &[u8] = b"not the key of any extension";
const VERIFY: &str = "verify every request first, with a Standard Webhooks library, and respond with 401";
const COMPARE: &str = "compare account and test_mode with your manifest first, and respond with 409";

pub async fn check(probe: &Probe, report: &mut Report) {
    let valid = probe.request(&GetManifest {});
    let key = probe.key.as_slice();
    let too_far = (TOLERANCE_SECONDS + 60) * 1_000;
    let mut unsigned = valid.clone();
    let mut changed = valid.clone();
    unsigned.headers.retain(|(name, _)| *name != "webhook-signature");
    changed.body.push(b' ');
    let forgeries = [
        ("signature.missing", "no signature", unsigned),
        ("signature.wrong", "the signature of another secret", signed(&valid, &[OTHER_KEY], now())),
        ("signature.body", "a body that was changed after signing", changed),
        (
            "signature.stale",
            "a signature from six minutes ago",
            signed(&valid, &[key], now().minus_millis(too_far)),
        ),
        (
            "signature.future",
            "a signature six minutes ahead",
            signed(&valid, &[key], now().plus_millis(too_far)),
        ),
    ];
    for (name, what, request) in forgeries {
        report.add(name, gets(probe, &request, what, 401, VERIFY).await);
    }
    let rotated = signed(&valid, &[OTHER_KEY, key], now());
    let fix = "accept a request if any of its signatures is right";
    report.add("signature.rotation", gets(probe, &rotated, "two signatures", 200, fix).await);
    let unknown = "respond with 400 to a version or a type that you do not know";
    let changes = [
        ("request.version", "an unknown version", "version", json!(999), 400, unknown),
        ("request.type", "an unknown type", "type", json!("check.unknown"), 400, unknown),
        (
            "request.fields",
            "a new field",
            "data",
            json!({"new": 1}),
            200,
            "ignore fields that you do not know",
        ),
    ];
    for (name, what, field, value, status, fix) in changes {
        let mut request = probe.altered(&valid, field, value);
        if let ("type", Some(account)) = (field, &probe.account) {
            request = probe.altered(
                &probe.altered(&request, "account", json!(account.id)),
                "test_mode",
                json!(true),
            );
        }
        report.add(name, gets(probe, &request, what, status, fix).await);
    }
}

/// Sends a call with a wrong signature, and for another account.
pub async fn rejects_strangers(probe: &Probe, valid: &Request) -> Checked {
    gets(probe, &signed(valid, &[OTHER_KEY], now()), "the signature of another secret", 401, VERIFY).await?;
    gets(probe, &probe.altered(valid, "account", json!(new_key())), "another account", 409, COMPARE).await
}

/// Only for calls without an effect: a wrong extension might switch to its live key.
pub async fn rejects_live_mode(probe: &Probe, valid: &Request) -> Checked {
    gets(probe, &probe.altered(valid, "test_mode", json!(false)), "\"test_mode\": false", 409, COMPARE).await
}

fn signed(request: &Request, keys: &[&[u8]], at: Timestamp) -> Request {
    let mut request = request.clone();
    request.headers = signature::headers(keys, &new_key(), at, &request.body).into();
    request
}

async fn gets(probe: &Probe, request: &Request, what: &str, expected: u16, fix: &'static str) -> Checked {
    let status = probe.exchange(request).await?.status;
    ensure(status == expected, &format!("a request with {what} got the status {status}, not {expected}"), fix)
}
