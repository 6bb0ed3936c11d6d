use shop::Timestamp;
use shop::ids::WebhookId;
use shop::webhook::{Delivery, DeliveryRound, Endpoint, Failure, Header, Progress, Retry};

use crate::{check, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);

#[test]
fn webhook() {
    let endpoint = Endpoint {
        url: "https://erp.example/in".into(),
        events: vec!["order.*".into()],
        description: "ERP".into(),
        is_enabled: true,
        sealed_secret: vec![1; 5],
        previous_secret: Some((vec![2; 5], AT)),
        revision: 300,
        header: None,
    };
    let progress = Progress {
        after: 400,
        retries: [(390, Retry { attempts: 2, due_at: AT })].into(),
        revision: 7,
        logged: 6,
        failure: Some(Failure { since: AT, status: Some(503), error: "busy".into() }),
        paused_until: AT,
        last_success_at: Some(AT),
        missed_events_at: None,
    };
    let delivery =
        Delivery { seq: 390, attempt: 2, status: Some(503), millis: 40, error: Some("busy".into()) };
    let created = shop::broker::Outcome::Webhook { id: WebhookId(sixteen(1)) };
    let header = Some(Header { name: "Authorization".into(), sealed_value: vec![3; 5] });
    let golden = vec![
        value("Endpoint", &endpoint),
        value("Progress", &progress),
        value("DeliveryRound", &DeliveryRound { at: AT, deliveries: vec![delivery] }),
        part("outcome webhook", &shop::Outcome::from(created)),
        value("Endpoint with a header", &Endpoint { header, ..endpoint }),
        value("Progress with missed events", &Progress { missed_events_at: Some(AT), ..progress }),
    ];
    check("webhook", golden);
}
