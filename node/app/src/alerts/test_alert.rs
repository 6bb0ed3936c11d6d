//! Sends a test alert.

use std::time::{Duration, Instant};

use futures::future::join_all;
use shop::user::Scope;
use shopnode_api_types::cluster::{AlertDelivery, TestAlertResult};
use shopnode_gateway::{Call, Problem};
use shopnode_integrations::guarded::RequestError;

use super::destination::{Channel, Destination, destinations};
use super::message;
use crate::providers::permit;

const LIMIT: Duration = Duration::from_secs(12);

/// Sends to each destination of this node. A failure is a result, and a finding until something is delivered.
///
/// # Errors
/// `overloaded`.
pub async fn send_test_alert(call: &Call) -> Result<TestAlertResult, Problem> {
    let _asked = permit(call)?;
    let tests = destinations(&call.app).into_iter().map(|destination| test(call, destination));
    Ok(TestAlertResult { deliveries: join_all(tests).await })
}

async fn test(call: &Call, destination: Destination) -> AlertDelivery {
    let app = &call.app;
    let limit = LIMIT.min(call.deadline.saturating_duration_since(Instant::now()) / 2);
    let error = match tokio::time::timeout(limit, destination.send(app, &message::test(app))).await {
        Ok(sent) => sent.err().map(|failure| failure.cause),
        Err(_) => Some(RequestError::Timeout.to_string()),
    };
    app.alerts.ledger().record_attempt(&destination.name, app.node, app.clock.now(), error.clone());
    let destination = match destination.channel {
        Channel::Email(address) if call.principal.has(Scope::StaffWrite) => address,
        _ => destination.name,
    };
    AlertDelivery { destination, error }
}
