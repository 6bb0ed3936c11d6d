//! Checks that a payment, a refund or a label is created once for each key, and can be found by it.

use std::time::{Duration, Instant};

use shopnode_contract::{Call, NOT_FOUND, Response};

use super::probe::Probe;
use super::report::{Checked, Report, Stop, ensure};
use super::requests::rejects_strangers;

pub const POLL: Duration = Duration::from_millis(500);
pub const MAX_PENDING: Duration = Duration::from_secs(60);
/// A shorter lifetime could end between two calls.
pub const MIN_KEY_SECONDS: u32 = 60;
const REMEMBER: &str = "store each key with its ID before you respond, and return the same object for it";
const LOCK: &str = "lock the key while you work on it, and let other calls wait or respond with pending";

pub trait Effect: Call {
    const NAME: &'static str;

    /// Returns the `nth` similar call, with a new key.
    fn another(&self, nth: i64) -> Self;
    fn id(output: &Self::Output) -> &str;
    /// Looks it up as the shop does after an unknown outcome.
    async fn find(&self, probe: &Probe) -> Checked<Response<Self::Output>>;
}

/// Returns the calls that have succeeded, each with its result.
pub async fn check<E: Effect>(
    probe: &Probe,
    report: &mut Report,
    model: &E,
    key_seconds: u32,
) -> Vec<(E, E::Output)> {
    let name = |check: &str| format!("{}.{check}", E::NAME);
    let call = model.another(1);
    let began = Instant::now();
    let Some(first) = report.add(E::TYPE, create(probe, &call).await) else {
        report.skip(E::NAME, &format!("the other checks need a {}", E::NAME));
        return Vec::new();
    };
    let took = began.elapsed();
    report.add(&name("find"), is_found(probe, &call, &first, REMEMBER).await);
    report.add(&name("unauthorized"), unauthorized(probe, &model.another(2)).await);
    let mut made = Vec::new();
    let dropped = model.another(3);
    made.extend(
        report.add(&name("lost_response"), lose(probe, &dropped).await).map(|output| (dropped, output)),
    );
    if key_seconds < MIN_KEY_SECONDS {
        report.skip(&name("repeat"), "key_lifetime_seconds is so low that the shop does not rely on keys");
    } else {
        report.add(&name("repeat"), repeat(probe, &call, &first).await);
        let raced = model.another(4);
        let cut = model.another(5);
        made.extend(report.add(&name("concurrent"), race(probe, &raced).await).map(|output| (raced, output)));
        made.extend(
            report
                .add(&name("disconnect"), disconnect(probe, &cut, took / 2).await)
                .map(|output| (cut, output)),
        );
    }
    made.insert(0, (call, first));
    made
}

pub async fn create<E: Effect>(probe: &Probe, call: &E) -> Checked<E::Output> {
    match settle(probe, call, probe.ask(call).await?).await? {
        Ok(output) => Ok(output),
        Err(refusal) => Err(Stop::violation(
            format!("{} was refused with {refusal}", E::TYPE),
            "if the service is right to refuse, choose other values with --currency, --service or --addresses",
        )),
    }
}

/// Waits while a call is pending, and returns its output or its refusal.
async fn settle<E: Effect>(
    probe: &Probe,
    call: &E,
    mut response: Response<E::Output>,
) -> Checked<Result<E::Output, String>> {
    let began = Instant::now();
    let was_pending = matches!(response, Response::Pending);
    while began.elapsed() < MAX_PENDING {
        match response {
            Response::Done { data } => return Ok(Ok(data)),
            Response::Refused { code, message } if !(was_pending && code == NOT_FOUND) => {
                return Ok(Err(format!("{code}: {message}")));
            }
            _ => tokio::time::sleep(POLL).await,
        }
        response = call.find(probe).await?;
    }
    Err(Stop::Skipped(format!("{} was still pending after {} seconds", E::TYPE, MAX_PENDING.as_secs())))
}

async fn is_found<E: Effect>(probe: &Probe, call: &E, made: &E::Output, fix: &'static str) -> Checked {
    match settle(probe, call, call.find(probe).await?).await? {
        Ok(found) => same::<E>(made, &found, fix),
        Err(_) => {
            Err(Stop::violation(format!("the {} {} is not found by its key", E::NAME, E::id(made)), REMEMBER))
        }
    }
}

fn same<E: Effect>(one: &E::Output, other: &E::Output, fix: &'static str) -> Checked {
    let one = E::id(one);
    let other = E::id(other);
    ensure(one == other, &format!("one key has two {}s: {one} and {other}", E::NAME), fix)
}

/// The shop takes a refusal as proof that nothing has happened.
async fn accepted<E: Effect>(probe: &Probe, call: &E, fix: &'static str) -> Checked<E::Output> {
    let result = settle(probe, call, probe.ask(call).await?).await?;
    result.map_err(|refusal| Stop::violation(format!("a repeated key was refused with {refusal}"), fix))
}

pub async fn repeat<E: Effect>(probe: &Probe, call: &E, first: &E::Output) -> Checked {
    same::<E>(first, &accepted(probe, call, REMEMBER).await?, REMEMBER)?;
    is_found(probe, call, first, REMEMBER).await
}

async fn race<E: Effect>(probe: &Probe, call: &E) -> Checked<E::Output> {
    let send = || accepted(probe, call, LOCK);
    let (first, second, third) = tokio::join!(send(), send(), send());
    let first = first?;
    same::<E>(&first, &second?, LOCK)?;
    same::<E>(&first, &third?, LOCK)?;
    is_found(probe, call, &first, LOCK).await.map(|()| first)
}

/// Closes the connection without reading the result.
async fn lose<E: Effect>(probe: &Probe, call: &E) -> Checked<E::Output> {
    drop(probe.send(&probe.request(call)).await?);
    // The unread response may have been `pending`.
    for _ in 0..10 {
        if let Ok(found) = settle(probe, call, call.find(probe).await?).await? {
            return Ok(found);
        }
        tokio::time::sleep(POLL).await;
    }
    Err(Stop::violation(
        format!("a {} is not found by its key 5 seconds after its response was dropped", E::NAME),
        REMEMBER,
    ))
}

/// Closes the connection while the extension is probably still working. The call may or may not take effect.
async fn disconnect<E: Effect>(probe: &Probe, call: &E, after: Duration) -> Checked<E::Output> {
    drop(tokio::time::timeout(after, probe.send(&probe.request(call))).await);
    let found = call.find(probe).await?;
    let made = accepted(probe, call, LOCK).await?;
    if let Response::Done { data } = found {
        same::<E>(&data, &made, REMEMBER)?;
    }
    is_found(probe, call, &made, LOCK).await.map(|()| made)
}

async fn unauthorized<E: Effect>(probe: &Probe, call: &E) -> Checked {
    rejects_strangers(probe, &probe.request(call)).await?;
    ensure(
        matches!(call.find(probe).await?, Response::Refused { code, .. } if code == NOT_FOUND),
        "the key of a rejected request is known",
        "do nothing before a request is verified, and refuse unknown keys with not_found",
    )
}
