//! Read-your-writes consistency for browsers. A cookie has the index of what the browser last changed or saw. A node that has
//! applied this index, and keeps up with the cluster, can show the cart without asking the leader.
//!
//! The cookie is not signed, because it grants nothing: without a usable index, the read is linearizable.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use http::header::{HeaderMap, SET_COOKIE};
use shop::Reply;
use shopnode_base::terms::Consistency;
use shopnode_base::unavailable::Unavailable;
use tokio::time::timeout;

use super::call::Call;
use super::cookies::{self, cookie, set_cookie};
use crate::state::app::App;

/// How long a node that is cut off can go on showing carts.
const MAX_SILENCE: Duration = Duration::from_secs(1);
/// How long a read waits for the index before it asks the leader. An index from before a restore may never come.
const INDEX_WAIT: Duration = Duration::from_millis(250);
const COOKIE_AGE_S: u64 = 30 * 24 * 3_600;

/// What one request knows of its browser's writes. All clones of its [`Call`] share it.
#[derive(Debug)]
pub(crate) struct OwnWrites(Mutex<Known>);

#[derive(Debug, Clone, Copy, Default)]
struct Known {
    /// An index that includes all of them, if one is known.
    index: Option<u64>,
    /// Whether this request has made a linearizable read.
    is_confirmed: bool,
    /// Whether this request has read or written, so that the cookie is out of date.
    is_used: bool,
    /// Whether the browser has the cookie, or is on a page that needs it.
    wants_cookie: bool,
}

impl OwnWrites {
    /// Returns `None` for a request that can neither get the cookie nor outdate it.
    pub(crate) fn of(headers: &HeaderMap, is_page: bool) -> Option<Self> {
        let sent = cookie(headers, cookies::INDEX);
        let index = sent.and_then(|text| text.parse().ok());
        let known = Known { index, wants_cookie: sent.is_some(), ..Known::default() };
        (is_page || sent.is_some()).then(|| Self(Mutex::new(known)))
    }

    pub(super) fn want_cookie(&self) {
        self.known().wants_cookie = true;
    }

    /// Makes the next read linearizable, unless an earlier one of this request was.
    pub(super) fn distrust_cookie(&self) {
        let mut known = self.known();
        if !known.is_confirmed {
            known.index = None;
        }
    }

    /// Waits until this node has applied the browser's writes.
    pub(super) async fn catch_up(&self, call: &Call) -> Result<(), Unavailable> {
        let core = &call.app.core;
        let deadline = call.read_deadline();
        let Known { index, is_confirmed, .. } = *self.known();
        // A customer also writes from other devices. The silence bounds the age of what else the cookie does not cover:
        // changes by others, and a write whose response was lost.
        let is_enough =
            is_confirmed || (call.principal.customer().is_none() && call.app.keeps_up(MAX_SILENCE));
        // The barrier extends its deadline by the distance between the nodes, so this wait has a timer of its own.
        let wait = || timeout(INDEX_WAIT, core.barrier(Consistency::Local, index, deadline));
        let is_reached = is_enough && index.is_some() && matches!(wait().await, Ok(Ok(())));
        if !is_reached {
            core.barrier(Consistency::Linearizable, None, deadline).await?;
        }
        let mut known = self.known();
        known.index = Some(core.applied());
        known.is_confirmed |= !is_reached;
        known.is_used = true;
        Ok(())
    }

    /// Records the result of a command. A rejection counts too, so that the page can show its cause.
    pub(super) fn record(&self, result: &Result<Reply, Unavailable>) {
        let mut known = self.known();
        known.is_used = true;
        known.index = match result {
            // A stored reply has an old index.
            Ok(reply) if reply.replayed => known.index.map(|index| index.max(reply.index)),
            Ok(reply) => Some(reply.index),
            // The command may have been committed all the same.
            Err(_) => None,
        };
    }

    pub(crate) fn update_cookie(&self, app: &App, response: &mut HeaderMap) {
        let known = *self.known();
        let cookie = match known.index {
            _ if !(known.is_used && known.wants_cookie) => return,
            // The next page must not show older prices than this one.
            Some(index) => {
                set_cookie(cookies::INDEX, &index.max(app.core.applied()).to_string(), COOKIE_AGE_S)
            }
            None => set_cookie(cookies::INDEX, "", 0),
        };
        if let Ok(cookie) = cookie {
            response.append(SET_COOKIE, cookie);
        }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
