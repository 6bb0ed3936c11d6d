use shop::past_order::PastOrder;
use shop::user::InternalDetails;

use crate::{check, part, value};

#[test]
fn past_order() {
    let order: PastOrder = serde_json::from_str(include_str!("past_order.json")).expect("an order");
    let consent = r#"{"marketing": {"email": true, "sms": false}}"#;
    let consent: InternalDetails = serde_json::from_str(consent).expect("details");
    check("past_order", vec![value("PastOrder", &order), part("marketing consent", &consent)]);
}
