//! Routes for the cluster's certificate authorities (CAs) and their rotation.
//!
//! 1. An operator adds a new CA while every node is reachable.
//! 2. Nodes renew their certificates with it automatically.
//! 3. Once no node uses the old CA, the operator retires it.

use std::collections::BTreeMap;
use std::str::FromStr;

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::cluster::{self, Authority, RetireAuthority};
use shopnode_api_types::Empty;
use shopnode_api_types::cluster::{AuthoritiesView, AuthorityState, AuthorityView, RetireAuthorityInput};
use shopnode_gateway::{Call, MaybeJson, Problem, json, parse_id};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListAuthorities, async |call, ()| {
        let signers = call.app.cluster.signers().await;
        let known = call.read(|view| Ok(cluster::authorities(view)?)).await?;
        let view = AuthoritiesView {
            data: views(known.value, &signers),
            silent: signers.iter().filter(|(_, signer)| signer.is_none()).map(|(node, _)| *node).collect(),
        };
        json(StatusCode::OK, &view, Some(known.index))
    });
    api.add(op::RotateAuthority, rotate);
    api.add(op::RetireAuthority, |call, (id, body)| retire(call, id, body));
}

/// The SHA-256 of an authority's key, as 64 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Fingerprint([u8; 32]);

impl FromStr for Fingerprint {
    type Err = ();

    fn from_str(text: &str) -> Result<Fingerprint, ()> {
        if text.len() != 64 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(());
        }
        let mut bytes = [0; 32];
        for (at, byte) in bytes.iter_mut().enumerate() {
            *byte = u8::from_str_radix(&text[2 * at..2 * at + 2], 16).map_err(|_| ())?;
        }
        Ok(Fingerprint(bytes))
    }
}

fn hex(bytes: &[u8; 32]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

type Signers = BTreeMap<u64, Option<[u8; 32]>>;

async fn rotate(call: Call, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    let silent = ids_where(&call.app.cluster.signers().await, |signer| signer.is_none());
    if !silent.is_empty() {
        let detail = format!(
            "unreachable nodes would not learn about the new CA: {silent}; bring them back online or remove them"
        );
        return Err(Problem::new(Code::AuthorityInUse, detail));
    }
    let command = call.app.cluster.new_authority().map_err(|error| {
        tracing::error!(error = format!("{error:#}"), "failed to create a certificate authority");
        Problem::new(
            Code::Internal,
            "failed to create a certificate authority; see the node's log for details",
        )
    })?;
    let done = call.execute(command, body.fingerprint).await?;
    let known = call.read_after(done.index, |view| Ok(cluster::authorities(view)?)).await?.value;
    // A repeated request creates nothing. The signing authority is the one that its first attempt created.
    let signing =
        views(known, &Signers::new()).into_iter().find(|view| view.state == AuthorityState::Signing);
    let view = signing.ok_or_else(|| Problem::new(Code::NotReady, "the cluster has no signing CA"))?;
    done.created(&format!("/admin/v1/cluster/authorities/{}", view.fingerprint), &view)
}

async fn retire(call: Call, id: String, body: MaybeJson<RetireAuthorityInput>) -> Result<Response, Problem> {
    let Fingerprint(fingerprint) = parse_id(Some(&id))?;
    let signers = call.app.cluster.signers().await;
    let ignore_silent = body.value.unwrap_or_default().ignore_silent;
    may_retire(&fingerprint, &signers, ignore_silent)
        .map_err(|detail| Problem::new(Code::AuthorityInUse, detail))?;
    let done = call.execute(RetireAuthority { fingerprint }, body.fingerprint).await?;
    let known = call.read_after(done.index, |view| Ok(cluster::authorities(view)?)).await?.value;
    let view = views(known, &signers).into_iter().find(|view| view.fingerprint == hex(&fingerprint));
    let view =
        view.ok_or_else(|| Problem::new(Code::NotFound, "this certificate authority no longer exists"))?;
    done.answer(StatusCode::OK, &view)
}

/// Checks that retiring the authority locks no node out. `Err` names the nodes that it would lock out.
fn may_retire(fingerprint: &[u8; 32], signers: &Signers, ignore_silent: bool) -> Result<(), String> {
    let holding = ids_where(signers, |signer| signer.as_ref() == Some(fingerprint));
    if !holding.is_empty() {
        return Err(format!("nodes that still use this CA: {holding}"));
    }
    let silent = ids_where(signers, |signer| signer.is_none());
    if !silent.is_empty() && !ignore_silent {
        return Err(format!("nodes that did not report which CA they use: {silent}"));
    }
    Ok(())
}

/// Returns the ids of the nodes whose signer passes the test, as a list for people.
fn ids_where(signers: &Signers, is: impl Fn(&Option<[u8; 32]>) -> bool) -> String {
    let ids: Vec<String> =
        signers.iter().filter(|(_, signer)| is(signer)).map(|(node, _)| node.to_string()).collect();
    ids.join(", ")
}

/// Returns the authorities, oldest first.
fn views(mut known: Vec<([u8; 32], Authority)>, signers: &Signers) -> Vec<AuthorityView> {
    known.sort_by_key(|(fingerprint, authority)| (authority.added_at, *fingerprint));
    let is_trusted = |authority: &Authority| authority.retired_at.is_none();
    let signing = known.iter().rposition(|(_, authority)| is_trusted(authority));
    let view = |(at, (fingerprint, authority)): (usize, ([u8; 32], Authority))| AuthorityView {
        fingerprint: hex(&fingerprint),
        state: match is_trusted(&authority) {
            true if Some(at) == signing => AuthorityState::Signing,
            true => AuthorityState::Trusted,
            false => AuthorityState::Retired,
        },
        added_at: authority.added_at,
        retired_at: authority.retired_at,
        nodes: signers.iter().filter(|(_, s)| **s == Some(fingerprint)).map(|(node, _)| *node).collect(),
    };
    known.into_iter().enumerate().map(view).collect()
}

#[cfg(test)]
mod tests {
    use super::{Fingerprint, Signers, hex, may_retire};

    #[test]
    fn fingerprints_are_64_digits() {
        let text = hex(&[0xa7; 32]);
        assert_eq!(text.parse(), Ok(Fingerprint([0xa7; 32])));
        for wrong in ["", &text[1..], &format!("{text}0"), &text.replace('a', "+"), &"\u{e4}".repeat(32)] {
            assert!(wrong.parse::<Fingerprint>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn nobody_is_locked_out() {
        let check = |signers: &[(u64, Option<u8>)], ignore_silent: bool, expect: Option<&str>| {
            let signers: Signers =
                signers.iter().map(|(node, signer)| (*node, signer.map(|byte| [byte; 32]))).collect();
            let rejected = may_retire(&[1; 32], &signers, ignore_silent).err();
            assert_eq!(rejected.as_deref(), expect);
        };
        check(&[(1, Some(2)), (2, Some(2))], false, None);
        check(&[(1, Some(1)), (2, Some(2)), (3, Some(1))], true, Some("nodes that still use this CA: 1, 3"));
        let silent = "nodes that did not report which CA they use: 2";
        check(&[(1, Some(2)), (2, None)], false, Some(silent));
        check(&[(1, Some(2)), (2, None)], true, None);
    }
}
