//! Keeps a request's credentials valid to its end. Authentication sees only what this node has applied, so they are
//! checked again at each commit, and in a state that is at least as new as the one that the response shows.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use shop::authority::Authority;
use shop::user::Scope;
use shop::version::AUTHORITY_SINCE;
use shop::{Command, Reply};
use shopnode_auth::Principal;
use shopnode_base::terms::{Consistency, READ_TIMEOUT};
use shopnode_base::unavailable::Unavailable;
use shopnode_operations::{Access, Policy};

use super::call::Call;
use super::problem::Problem;
use crate::state::app::App;

/// How long a node that is cut off goes on serving personal data from its own state.
const MAX_SILENCE: Duration = Duration::from_secs(3);

/// What one request knows of its credentials. All clones of its [`Call`] share it.
#[derive(Debug)]
pub(crate) struct Standing {
    authority: Authority,
    /// Whether the request may have changed something. Its response must then say so, whatever was revoked since.
    has_effect: AtomicBool,
    /// Whether the request may have revoked its own credentials, as a sign-out does.
    has_changed_access: AtomicBool,
}

impl Standing {
    /// Returns `None` for a guest.
    pub(crate) fn of(principal: &Principal) -> Option<Self> {
        let authority = principal.authority()?;
        Some(Self { authority, has_effect: false.into(), has_changed_access: false.into() })
    }

    /// Returns what apply must check before the next command of this request.
    pub(super) fn for_command(&self, app: &App) -> Option<Authority> {
        let is_understood = app.health.active_version() >= AUTHORITY_SINCE;
        (is_understood && !self.has_changed_access.load(Ordering::Relaxed)).then_some(self.authority)
    }

    pub(super) fn record(&self, command: &Command, result: &Result<Reply, Unavailable>) {
        if result.as_ref().is_ok_and(|reply| reply.result.is_err() || reply.replayed) {
            return;
        }
        self.has_effect.store(true, Ordering::Relaxed);
        if matches!(command, Command::User(_) | Command::Staff(_) | Command::Grant(_) | Command::Passkey(_)) {
            self.has_changed_access.store(true, Ordering::Relaxed);
        }
    }

    /// Checks the credentials before a handler that may act without a command, such as one that removes a node.
    pub(crate) async fn check_first(&self, call: &Call) -> Result<(), Problem> {
        let app = &call.app;
        // An admin must be able to make a backup, or to repair the cluster, while it has no quorum.
        if app.keeps_up(MAX_SILENCE) {
            let deadline = Instant::now() + READ_TIMEOUT / 2;
            let _ = app.core.barrier(Consistency::Linearizable, None, deadline).await;
        }
        self.check_response(app)?;
        self.has_effect.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Checks the credentials after the handler has read what it shows.
    pub(crate) fn check_response(&self, app: &App) -> Result<(), Problem> {
        if self.has_effect.load(Ordering::Relaxed) {
            return Ok(());
        }
        app.read_now(|view| Ok(self.authority.check(view)?)).map(drop)
    }
}

/// Returns whether a request may have an effect that does not pass through the shop's commands.
pub(crate) fn acts_outside_the_log(call: &Call) -> bool {
    let scope = scope_of(&call.policy);
    !call.method.is_safe()
        && matches!(scope, Some(Scope::ClusterWrite | Scope::BackupsWrite | Scope::SettingsWrite))
}

/// Returns the consistency that a request gets. A node that may have missed a revocation or an erasure shows personal
/// data only if the cluster confirms its state.
pub(crate) fn consistency(app: &App, policy: &Policy, asked: Consistency) -> Consistency {
    if asked == Consistency::Local && may_be_personal(policy) && !app.keeps_up(MAX_SILENCE) {
        return Consistency::Linearizable;
    }
    asked
}

fn may_be_personal(policy: &Policy) -> bool {
    match policy.access {
        Access::Open => !policy.is_local,
        _ => !matches!(scope_of(policy), Some(Scope::CatalogRead | Scope::StockRead | Scope::ClusterRead)),
    }
}

fn scope_of(policy: &Policy) -> Option<Scope> {
    match policy.access {
        Access::GuestOr(scope) | Access::Only(scope) | Access::Staff(scope) => Some(scope),
        Access::Open | Access::AnyStaff | Access::Customer | Access::Member | Access::Account => None,
    }
}
