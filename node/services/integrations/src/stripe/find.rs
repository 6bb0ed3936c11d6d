//! Finds the payments or the Checkout Session of an attempt whose response was lost.
//!
//! The provider's search is fast, but may be an hour old, and not every provider has one. It can prove that a
//! payment exists, never that none does. The list of all payments in a window is current, and proves both when
//! it is read to its end.
//!
//! Sources: <https://docs.stripe.com/search#data-freshness>, `/api/payment_intents/list`.

use std::time::Duration;

use tokio::time::timeout;

use super::checkout::{self, SESSIONS};
use super::client::{Answer, Client, Fields, invalid};
use super::failure::read_answer;
use super::objects::{Head, List};
use super::pages::Pages;
use super::payments::retrieve_intent;
use crate::payment::{CallError, Find, Found, Observed, ObservedSession, PaymentStatus, Source, codes};

/// The most payments of a window that are read.
const MAX_LOOKED_AT: usize = 3_000;
/// The most payments of one attempt that are fetched one by one.
const MAX_PAYMENTS: usize = 10;
/// The deadline for all requests of one search together.
const OVERALL_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn find(client: &Client, request: &Find) -> Result<Found, CallError> {
    in_time(search_and_list(client, request)).await
}

/// Sessions have no search, so this reads their list.
pub(super) async fn find_session(
    client: &Client,
    request: &Find,
) -> Result<Option<ObservedSession>, CallError> {
    in_time(async {
        let newest: Fields = vec![("limit", "1".to_owned())];
        let theirs_s = client.get(SESSIONS, &newest, trace(request)).await?.date_s;
        let (ids, complete) = list(client, SESSIONS, request, window(request, theirs_s)).await?;
        if ids.is_empty() && !complete {
            let detail = format!("the window has more than {MAX_LOOKED_AT} sessions");
            return Err(CallError::Unknown { code: codes::TIMEOUT.to_owned(), detail });
        }
        let mut sessions = Vec::new();
        for id in ids.iter().take(MAX_PAYMENTS) {
            sessions.push(checkout::retrieve(client, id, trace(request)).await?);
        }
        Ok(sessions.into_iter().min_by_key(|session| match session.payment.status {
            PaymentStatus::Captured | PaymentStatus::Authorized | PaymentStatus::Processing => 0,
            PaymentStatus::RequiresAction { .. } => 1,
            _ => 2,
        }))
    })
    .await
}

async fn in_time<T>(search: impl Future<Output = Result<T, CallError>>) -> Result<T, CallError> {
    timeout(OVERALL_TIMEOUT, search).await.unwrap_or_else(|_| {
        Err(CallError::Unknown {
            code: codes::TIMEOUT.to_owned(),
            detail: format!("the search took longer than {} s", OVERALL_TIMEOUT.as_secs()),
        })
    })
}

async fn search_and_list(client: &Client, request: &Find) -> Result<Found, CallError> {
    // The id becomes part of a query, so it may hold only letters, digits, `_` and `-`.
    let word = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-');
    if request.attempt_id.is_empty() || !request.attempt_id.bytes().all(word) {
        return Err(invalid("the attempt's id is not a valid identifier"));
    }
    let (searched, theirs_s) = search(client, request).await?;
    if !searched.is_empty() {
        // The search may show an older state, so each payment is fetched as it is now.
        let payments = retrieve_all(client, request, searched).await?;
        // An unconfirmed or canceled payment may have a confirmed one beside it that the search does not know
        // yet.
        if payments.iter().any(|payment| !payment.status.is_idle()) {
            return Ok(Found { payments, complete: false });
        }
    }
    let (ids, complete) = list(client, "/v1/payment_intents", request, window(request, theirs_s)).await?;
    Ok(Found { payments: retrieve_all(client, request, ids).await?, complete })
}

/// Returns the window by both clocks. Payments carry the provider's time, and an empty result must hold even
/// when this node's clock is wrong.
fn window(request: &Find, theirs_s: Option<i64>) -> (i64, i64) {
    let ahead_s = theirs_s.map_or(0, |theirs_s| theirs_s.saturating_sub(request.now_s));
    let from_s = request.created_from_s.saturating_add(ahead_s.min(0));
    (from_s, request.created_to_s.saturating_add(ahead_s.max(0)))
}

/// Returns the ids that the search finds, and the provider's time. A provider without a search finds none.
async fn search(client: &Client, request: &Find) -> Result<(Vec<String>, Option<i64>), CallError> {
    let query: Fields = vec![
        ("query", format!("metadata['attempt']:'{}'", request.attempt_id)),
        ("limit", MAX_PAYMENTS.to_string()),
    ];
    let answer = client.get("/v1/payment_intents/search", &query, request.traceparent.as_deref()).await?;
    let theirs_s = answer.date_s;
    if is_refused(&answer) {
        return Ok((Vec::new(), theirs_s));
    }
    let found: List<Head> = read_answer(answer, &Source::Poll)?.or_not_done()?;
    let own = found.data.iter().filter(|intent| intent.is_of(&request.attempt_id));
    Ok((own.map(|intent| intent.id.clone()).take(MAX_PAYMENTS).collect(), theirs_s))
}

/// Returns the ids in the window, and whether it was read to its end.
async fn list(
    client: &Client,
    path: &'static str,
    request: &Find,
    (from_s, to_s): (i64, i64),
) -> Result<(Vec<String>, bool), CallError> {
    let mut pages = Pages::new(client, path, trace(request));
    let mut window: Fields = vec![("created[gte]", from_s.to_string()), ("created[lte]", to_s.to_string())];
    let mut ids = Vec::new();
    let mut after = None::<String>;
    let mut looked_at = 0;
    while looked_at < MAX_LOOKED_AT {
        let mut answer = pages.next(&window, after.as_deref()).await?;
        if !window.is_empty() && is_refused(&answer) {
            // This server cannot filter by time: all its payments are read, within the same limit.
            window.clear();
            answer = pages.next(&window, after.as_deref()).await?;
        }
        let page: List<Head> = read_answer(answer, &Source::Poll)?.or_not_done()?;
        looked_at += page.data.len();
        let own = page
            .data
            .iter()
            .filter(|it| it.is_of(&request.attempt_id) && (from_s..=to_s).contains(&it.created));
        ids.extend(own.map(|it| it.id.clone()));
        match page.data.last() {
            Some(last) if page.has_more => after = Some(last.id.clone()),
            _ => return Ok((ids, true)),
        }
    }
    Ok((ids, false))
}

async fn retrieve_all(client: &Client, request: &Find, ids: Vec<String>) -> Result<Vec<Observed>, CallError> {
    let mut payments = Vec::new();
    for id in ids.into_iter().take(MAX_PAYMENTS) {
        payments.push(retrieve_intent(client, &id, trace(request)).await?);
    }
    Ok(payments)
}

fn trace(request: &Find) -> Option<&str> {
    request.traceparent.as_deref()
}

fn is_refused(answer: &Answer) -> bool {
    matches!(answer.status, 400 | 404)
}
