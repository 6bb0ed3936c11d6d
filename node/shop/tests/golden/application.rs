use shop::ids::{CustomerId, NoticeId};
use shop::subscriber::Content;
use shop::user::Event;
use shop::user::application::{Application, Business, Decision};
use shop::{Private, Timestamp};

use crate::{check, event, part, sixteen, value};

#[test]
fn application() {
    let customer = CustomerId(sixteen(1));
    let at = Timestamp::from_millis(70_000);
    let [vat_id, phone, message] = ["DE1", "+49", "Hi"].map(|text| Some(text.to_owned()));
    let application = Application {
        business: Private(Business { company: "Café".into(), vat_id, phone, message }),
        language: "de".into(),
        vat_check: None,
        created_at: at,
        decision: Some(Decision { at, group: "trade".parse().ok(), reason: Some(Private("No".into())) }),
        notices: vec![NoticeId(sixteen(2))],
    };
    let notices = [
        Content::BusinessApplication(customer),
        Content::BusinessApproved(customer),
        Content::BusinessDeclined(customer),
    ];
    let golden = vec![
        value("Application", &application),
        part("notices", &notices),
        event(shop::Event::User(Event::ApplicationSubmitted { customer })),
        event(shop::Event::User(Event::ApplicationApproved { customer })),
        event(shop::Event::User(Event::ApplicationDeclined { customer })),
    ];
    check("application", golden);
}
