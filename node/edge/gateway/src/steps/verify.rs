//! Verifies the credentials in `Authorization: Bearer`. The client or key comes from the replicated state, or from a
//! cache that is valid until a commit changes it. `handler/standing.rs` covers a revocation that this node has not
//! applied yet.

use std::sync::Arc;
use std::time::Instant;

use shop::ids::{GrantId, SessionId, StaffSessionId};
use shop::oauth::{self, Grant, Person};
use shop::user::{self, AddSigningKey};
use shop::{Actor, Code, Timestamp, authority, staff};
use shopnode_auth::Principal;
use shopnode_auth::api_key::ApiKeySecret;
use shopnode_auth::keys::ReadKeys;
use shopnode_auth::signing::{SigningKeys, new_signing_key};
use shopnode_auth::token::{self, Claims, Presented};
use shopnode_base::terms::{Consistency, READ_TIMEOUT, SUBMIT_TIMEOUT};

use crate::handler::read::run_query;
use crate::{App, Problem};

/// The longest token that is verified.
const TOKEN_BYTES: usize = 4 * 1024;
/// The age up to which this node may not have applied the grant of a token yet.
const YOUNG_S: u64 = 60;

/// The reason why a token is not accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BearerError {
    /// This node does not know the client, key or signing key. Another node may have created it a moment ago; after
    /// [`catch_up`] this node has it.
    Unknown,
    /// The token is expired, revoked or malformed.
    Invalid,
}

type Checked = Result<Principal, BearerError>;

/// Returns the principal of a token, as far as this node knows.
///
/// # Errors
/// The state cannot be read. A token that is not accepted is no error here.
pub async fn bearer(app: &App, text: &str) -> Result<Checked, Problem> {
    match ApiKeySecret::parse(text) {
        Some((id, secret)) => api_key(app, id, secret).await,
        None if text.len() <= TOKEN_BYTES => access_token(app, text).await,
        None => Ok(Err(BearerError::Invalid)),
    }
}

async fn api_key(app: &App, id: shop::ids::ApiKeyId, secret: ApiKeySecret) -> Result<Checked, Problem> {
    let now = app.clock.now();
    let (key, client) = match app.core.credentials().key(id) {
        Ok(known) => known,
        Err(epoch) => {
            let seen = app.read_local(move |view| {
                let Some(key) = user::api_key(view, id)? else { return Ok(None) };
                let client = key.client.map(|client| user::client(view, client)).transpose()?.flatten();
                Ok(Some((key, client)))
            });
            let Some(found) = seen.await?.value else { return Ok(Err(BearerError::Unknown)) };
            app.core.credentials().remember_key(epoch, id, found.clone());
            found
        }
    };
    // A client's key needs an active client, and never has more scopes than the client.
    let scopes = match (key.client, client) {
        (None, _) => key.scopes,
        (Some(_), Some(client)) if client.revoked_at.is_none() => key.scopes.intersection(client.scopes),
        (Some(_), _) => return Ok(Err(BearerError::Invalid)),
    };
    // The secret is compared before the dates. So only the owner of the secret can distinguish a revoked key from a
    // wrong one.
    let valid = secret.matches(&key.secret_sha256) && key.is_valid_at(now);
    Ok(valid.then_some(Principal::ApiKey { id, client: key.client, scopes }).ok_or(BearerError::Invalid))
}

async fn access_token(app: &App, text: &str) -> Result<Checked, Problem> {
    match claims_of(app, text).await? {
        Ok(claims) => match claims.grant {
            Some(grant) => of_person(app, &claims, grant).await,
            None => of_client(app, &claims).await,
        },
        Err(refused) => Ok(Err(refused)),
    }
}

/// Returns the claims of an access token that this shop has signed and that has not expired. Its client may be revoked.
///
/// # Errors
/// As [`bearer`].
pub async fn claims_of(app: &App, text: &str) -> Result<Result<Arc<Claims>, BearerError>, Problem> {
    let presented = Presented::new(text);
    let keys = match in_memory(app).filter(|keys| presented.is_known_to(keys)) {
        Some(keys) => keys,
        None => {
            let Some(key_id) = token::key_id(text) else { return Ok(Err(BearerError::Invalid)) };
            match signing_keys(app, Some(&key_id)).await? {
                keys if keys.verifier(&key_id).is_some() => keys,
                _ => return Ok(Err(BearerError::Unknown)),
            }
        }
    };
    let expected = (app.keys.issuer.as_deref(), app.keys.audience.as_str());
    let now_s = app.clock.now_ms() / 1_000;
    Ok(token::check(&keys, expected, presented, now_s).map_err(|_| BearerError::Invalid))
}

/// Returns the principal of a token with which an app acts for a person. The grant and the client come from this node's state, so
/// the token ends with them.
async fn of_person(app: &App, claims: &Claims, id: GrantId) -> Result<Checked, Problem> {
    let now = app.clock.now();
    let Ok(asked) = claims.scope.parse::<user::Scopes>() else { return Ok(Err(BearerError::Invalid)) };
    let look = || {
        run_query(&*app.core, |view| {
            let Some(grant) = oauth::grant(view, id, now)? else { return Ok(None) };
            let allowed = authority::of_grant(view, &grant)?;
            Ok(allowed.map(|allowed| principal_of(id, &grant, allowed.intersection(asked))))
        })
    };
    let mut found = look()?.value;
    // Another node may have just opened the grant.
    if found.is_none() && now.millis() / 1_000 < claims.iat + YOUNG_S {
        catch_up(app).await?;
        found = look()?.value;
    }
    Ok(found.ok_or(BearerError::Invalid))
}

fn principal_of(id: GrantId, grant: &Grant, scopes: user::Scopes) -> Principal {
    match grant.person {
        Person::Customer(customer) => {
            Principal::CustomerApp { id: customer, client: grant.client, grant: id, scopes }
        }
        Person::Staff(member) => Principal::Staff {
            id: member,
            scopes,
            signed_in_at: grant.signed_in_at,
            session: None,
            grant: Some(id),
        },
    }
}

async fn of_client(app: &App, claims: &Claims) -> Result<Checked, Problem> {
    let (Ok(id), Ok(scopes)) = (claims.client_id.parse(), claims.scope.parse::<user::Scopes>()) else {
        return Ok(Err(BearerError::Invalid));
    };
    let client = match app.core.credentials().client(id) {
        Ok(known) => known,
        Err(epoch) => {
            let seen = app.read_local(move |view| Ok(user::client(view, id)?));
            let Some(found) = seen.await?.value else { return Ok(Err(BearerError::Unknown)) };
            app.core.credentials().remember_client(epoch, id, found.clone());
            found
        }
    };
    let valid = client.revoked_at.is_none();
    let principal = Principal::Client { id, scopes: scopes.intersection(client.scopes) };
    Ok(valid.then_some(principal).ok_or(BearerError::Invalid))
}

/// Returns the customer of a session, if the session is open in this node's state. It asks no other node.
///
/// # Errors
/// When the state cannot be read.
pub fn session(app: &App, id: SessionId) -> Result<Option<Principal>, Problem> {
    let now = app.clock.now();
    let found = run_query(&*app.core, |view| Ok(user::session(view, id, now)?))?.value;
    Ok(found.map(|session| Principal::Customer { id: session.customer, session: id }))
}

/// Returns the staff member of a session, if the session is open in this node's state. The role decides the scopes anew for
/// each request. It asks no other node.
///
/// # Errors
/// When the state cannot be read.
pub fn staff_session(app: &App, id: StaffSessionId) -> Result<Option<Principal>, Problem> {
    let now = app.clock.now();
    let found = run_query(&*app.core, |view| Ok(staff::session(view, id, now)?))?.value;
    Ok(found.map(|(member, scopes)| Principal::Staff {
        id: member,
        scopes,
        signed_in_at: id.created_at(),
        session: Some(id),
        grant: None,
    }))
}

/// Waits until this node has applied everything that was committed in the cluster before this call. It is for
/// credentials that this node does not know. Few requests may wait at once, so that a flood of invented keys cannot
/// overload the leader.
///
/// # Errors
/// `overloaded` when too many requests wait. `no_quorum` or `not_ready` when the cluster does not answer.
pub async fn catch_up(app: &App) -> Result<(), Problem> {
    let Ok(_place) = app.unknown_callers.try_acquire() else {
        return Err(Problem::new(
            Code::Overloaded,
            "too many requests are waiting for credential verification",
        )
        .retry_after(1));
    };
    // Half of the time. The request itself may have to wait as well.
    let deadline = Instant::now() + READ_TIMEOUT / 2;
    Ok(app.core.barrier(Consistency::Linearizable, None, deadline).await?)
}

/// Returns the cached signing keys, if the state has not changed them since.
fn in_memory(app: &App) -> Option<Arc<SigningKeys>> {
    let known = app.keys.signing.load_full()?;
    let are_current = known.are_current(app.core.credentials().signing_epoch(), app.clock.now());
    are_current.then(|| Arc::clone(&known.keys))
}

/// Returns the signing keys. They are read again if the cache lacks `wanted`, or if it has no key that signs.
///
/// # Errors
/// `storage_fault`. `internal` when this node's seal key does not open the keys.
pub async fn signing_keys(app: &App, wanted: Option<&str>) -> Result<Arc<SigningKeys>, Problem> {
    if let Some(keys) = in_memory(app)
        && (wanted.is_some_and(|id| keys.verifier(id).is_some())
            || (wanted.is_none() && keys.signer().is_some()))
    {
        return Ok(keys);
    }
    reload(app).await
}

/// Reads the signing keys from the state.
///
/// # Errors
/// As [`signing_keys`].
pub async fn reload(app: &App) -> Result<Arc<SigningKeys>, Problem> {
    let now = app.clock.now();
    let epoch = app.core.credentials().signing_epoch();
    let mut keys = app.read_local(|view| Ok(user::signing_keys(view)?)).await?.value;
    // The last token of a retired key expires one token lifetime after the retirement. After that the key must not
    // verify anything.
    keys.retain(|(_, key)| key.retired_at.is_none_or(|at| now <= verifies_until(at)));
    let until = keys.iter().filter_map(|(_, key)| key.retired_at).map(verifies_until).min();
    // Retired keys come first. The newest key that is not retired signs.
    keys.sort_by_key(|(_, key)| (key.retired_at.is_none(), key.created_at));
    let signs = keys.last().is_some_and(|(_, key)| key.retired_at.is_none());
    let keys = keys.into_iter().map(|(id, key)| (id, key.public_key, key.sealed_private_key)).collect();
    let opened = SigningKeys::open(keys, signs, &app.keys.seal).map_err(|error| {
        tracing::error!(%error, "the stored signing key cannot be decrypted with this node's seal key");
        Problem::new(Code::Internal, "the signing key cannot be decrypted")
    })?;
    let opened = Arc::new(opened);
    app.keys.signing.store(Some(Arc::new(ReadKeys { keys: Arc::clone(&opened), epoch, until })));
    Ok(opened)
}

fn verifies_until(retired_at: Timestamp) -> Timestamp {
    retired_at.plus_millis(token::MAX_LIFETIME_S * 1_000)
}

/// Returns the signing keys, and makes the first one if there is none.
///
/// # Errors
/// As [`signing_keys`], and when the new key cannot be committed.
pub async fn ensure_signing_key(app: &App) -> Result<Arc<SigningKeys>, Problem> {
    let keys = reload(app).await?;
    if keys.signer().is_some() {
        return Ok(keys);
    }
    let key = new_signing_key(&app.keys.seal).map_err(|error| {
        tracing::error!(%error, "a signing key could not be generated");
        Problem::new(Code::Internal, "a signing key could not be generated")
    })?;
    let command = AddSigningKey { key_id: key.id, public_key: key.public, sealed_private_key: key.sealed };
    // Two nodes may do this at once. Then there are two keys, and the newer one signs.
    let deadline = Instant::now() + SUBMIT_TIMEOUT;
    app.submit_as(Actor::System, app.fresh_request()?, command, deadline).await?.result?;
    reload(app).await
}
