//! Lists and revokes a signed-in customer's sessions.

use shop::user::{EndSessions, WhichSessions, sessions_of};
use shopnode_api_types::Page;
use shopnode_api_types::user::SessionView;
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};

use super::current_session;

/// Returns the customer's open sessions, oldest first.
///
/// # Errors
/// As [`Call::read`].
pub async fn active_sessions(call: &Call) -> Result<ReadResult<Page<SessionView>>, Problem> {
    let (id, current) = current_session(call)?;
    let now = call.app.clock.now();
    let seen = call.read(move |view| {
        let open = sessions_of(view, id)?.into_iter().filter(|(_, session)| now < session.expires_at);
        let data = open.map(|(id, session)| SessionView::of(id, &session, current)).collect();
        Ok(Page { data, next_cursor: None })
    });
    seen.await
}

/// Ends sessions of the customer.
///
/// # Errors
/// As [`Call::submit`].
pub async fn revoke_sessions(call: &Call, which: WhichSessions) -> Result<CommandResult, Problem> {
    let (customer, _) = current_session(call)?;
    call.execute(EndSessions { customer, which }, call.no_body()).await
}
