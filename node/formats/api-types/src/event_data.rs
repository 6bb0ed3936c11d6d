//! The JSON form of events: the `data` of a CloudEvent.

use serde_json::{Value, json};
use shop::oauth::Person;
use shop::passkey::Owner;

pub fn data(event: &shop::Event) -> Value {
    match event {
        shop::Event::User(event) => user(event),
        shop::Event::Catalog(event) => catalog(event),
        shop::Event::Inventory(event) => inventory(event),
        shop::Event::Order(event) => order(event),
        shop::Event::Payment(event) => payment(event),
        shop::Event::Broker(event) => broker(event),
        shop::Event::Notification(event) => email(event),
        shop::Event::Cluster(event) => cluster(event),
        shop::Event::Sms(event) => sms(event),
        shop::Event::Staff(event) => staff(event),
        shop::Event::Grant(event) => oauth(event),
        shop::Event::Passkey(event) => passkey(event),
        shop::Event::Storefront(event) => storefront(event),
        shop::Event::Withdrawal(event) => json!(event.changed()),
        shop::Event::Subscriber(event) => json!({"subscriber_id": event.subscriber()}),
        shop::Event::Invoice(event) => invoice(event),
        shop::Event::Return(event) => returns(event),
    }
}

fn returns(event: &shop::returns::Event) -> Value {
    use shop::returns::{Event, number};

    match event {
        Event::Changed(changed) => json!({
            "return_id": changed.return_id,
            "order_id": changed.return_id.order(),
            "number": number(changed.order_number, changed.return_id),
            "is_withdrawal": changed.is_withdrawal,
        }),
        Event::SettingsUpdated { revision } => json!({"revision": revision}),
    }
}

fn user(event: &shop::user::Event) -> Value {
    use shop::user::Event;

    match event {
        Event::CustomerCreated { customer }
        | Event::CustomerErased { customer }
        | Event::ApplicationSubmitted { customer }
        | Event::ApplicationApproved { customer }
        | Event::ApplicationDeclined { customer } => {
            json!({"customer_id": customer})
        }
        Event::CustomerUpdated { customer, revision } => {
            json!({"customer_id": customer, "revision": revision})
        }
        Event::ClientCreated { client } | Event::ClientRevoked { client } => json!({"client_id": client}),
        Event::ApiKeyCreated { key, client } | Event::ApiKeyRevoked { key, client } => {
            json!({"key_id": key, "client_id": client})
        }
    }
}

fn catalog(event: &shop::catalog::Event) -> Value {
    use shop::catalog::Event;

    match event {
        Event::ProductCreated { product, revision, status }
        | Event::ProductUpdated { product, revision, status } => {
            json!({"product_id": product, "revision": revision, "status": status})
        }
        Event::ProductDeleted { product } => json!({"product_id": product}),
        Event::PriceChanged { product, variant, sku, before, after } => json!({
            "product_id": product, "variant_id": variant, "sku": sku, "before": before, "after": after,
        }),
        Event::CategoryCreated { category } | Event::CategoryDeleted { category } => {
            json!({"category": category})
        }
        Event::FieldUpdated { key, revision } => json!({"key": key, "revision": revision}),
        Event::FieldDeleted { key } => json!({"key": key}),
        Event::CategoryUpdated { category, revision } => {
            json!({"category": category, "revision": revision})
        }
    }
}

fn storefront(event: &shop::storefront::Event) -> Value {
    use shop::storefront::Event;

    match event {
        Event::Updated { revision } => json!({"revision": revision}),
        Event::PageSaved { page, revision } => json!({"page": page, "revision": revision}),
        Event::PageDeleted { page } => json!({"page": page}),
        Event::ArticleSaved { blog, article, revision } => {
            json!({"blog": blog, "article": article, "revision": revision})
        }
        Event::ArticleDeleted { blog, article } => json!({"blog": blog, "article": article}),
        Event::ThemePublished { theme } => json!({"theme": theme}),
        Event::LanguageUpdated { language } => json!({"language": language}),
    }
}

fn invoice(event: &shop::invoice::Event) -> Value {
    use shop::invoice::Event;

    match event {
        Event::Issued(issued) => json!(issued),
        Event::SettingsUpdated { revision } => json!({"revision": revision}),
    }
}

fn inventory(event: &shop::inventory::Event) -> Value {
    use shop::inventory::Event;
    let data = match event {
        Event::LocationCreated(created) => serde_json::to_value(created),
        Event::LocationUpdated { location_id } => Ok(json!({"location_id": location_id})),
        Event::Moved(movement) => serde_json::to_value(movement),
        Event::Low(alert) | Event::Out(alert) | Event::Back(alert) => serde_json::to_value(alert),
    };
    data.unwrap_or_default()
}

fn order(event: &shop::order::Event) -> Value {
    use shop::order::Event;
    let data = match event {
        Event::Placed(placed) => serde_json::to_value(placed),
        Event::Shipped(shipped) | Event::FulfilmentCanceled(shipped) => serde_json::to_value(shipped),
        Event::Label(_, changed) => serde_json::to_value(changed),
        Event::Delivered(delivered) => serde_json::to_value(delivered),
        Event::UnitsCanceled(canceled) => serde_json::to_value(canceled),
        Event::CancelOptions(options) => serde_json::to_value(options),
        Event::Corrected(corrected) => serde_json::to_value(corrected),
        Event::TrackingChanged(changed) => serde_json::to_value(changed),
        Event::EmailResent(resent) => serde_json::to_value(resent),
        Event::Edited(edited) => serde_json::to_value(edited),
        Event::Adjusted(adjusted) => serde_json::to_value(adjusted),
        Event::GiftCardsIssued(cards) | Event::GiftCardsRevoked(cards) | Event::GiftCardResent(cards) => {
            serde_json::to_value(cards)
        }
        Event::Confirmed(changed)
        | Event::CancelRequested(changed)
        | Event::Canceled(changed)
        | Event::Expired(changed)
        | Event::Completed(changed)
        | Event::PaymentRequested(changed)
        | Event::PrepaymentRequested(changed)
        | Event::Prepaid(changed)
        | Event::Reopened(changed)
        | Event::Erased(changed) => serde_json::to_value(changed),
    };
    data.unwrap_or_default()
}

fn payment(event: &shop::payment::Event) -> Value {
    // {"Captured": {...}} -> {...}: the event's `type` names the kind already.
    match serde_json::to_value(event) {
        Ok(Value::Object(tagged)) => tagged.into_values().next().unwrap_or_default(),
        _ => Value::Null,
    }
}

fn broker(event: &shop::broker::Event) -> Value {
    use shop::broker::Event;

    match event {
        // The node parsed it before it proposed the command.
        Event::Published { data, .. } => {
            serde_json::from_str(data).unwrap_or_else(|_| Value::String(data.clone()))
        }
        Event::TopicCreated { topic } => json!({"topic": topic}),
        Event::SettingsUpdated { revision } => json!({"revision": revision}),
        Event::JobCompleted { job, status } => json!({"job_id": job, "status": status}),
        Event::Restored { index, last_seq } => json!({"index": index, "last_seq": last_seq}),
    }
}

fn email(event: &shop::email::Event) -> Value {
    use shop::email::Event;
    match event {
        Event::Sent { order, kind, seq }
        | Event::Retried { order, kind, seq }
        | Event::Queued { order, kind, seq } => {
            json!({"order_id": order, "kind": kind.as_str(), "cause_seq": seq})
        }
        Event::Failed { order, kind, seq, reason } => {
            json!({"order_id": order, "kind": kind.as_str(), "cause_seq": seq, "reason": reason})
        }
    }
}

fn cluster(event: &shop::cluster::Event) -> Value {
    use shop::cluster::{Event, hex};

    match event {
        Event::NodeJoined { node }
        | Event::NodeUpdated { node }
        | Event::NodeDraining { node }
        | Event::NodeUndrained { node }
        | Event::NodeRemoved { node } => json!({"node_id": node}),
        Event::TokenCreated { token } | Event::TokenRevoked { token } => json!({"token_id": token}),
        Event::AuthorityAdded { fingerprint } | Event::AuthorityRetired { fingerprint } => {
            json!({"fingerprint": hex(fingerprint)})
        }
        Event::AutopilotUpdated => json!({}),
        Event::ActiveVersionRaised { version } => json!({"active_version": version}),
        Event::TimeRewound { from } => json!({"from": from}),
    }
}

fn sms(event: &shop::sms::Event) -> Value {
    use shop::sms::Event;
    match event {
        Event::Sent { order, kind, seq } | Event::Retried { order, kind, seq } => {
            json!({"order_id": order, "kind": kind.as_str(), "cause_seq": seq})
        }
        Event::Failed { order, kind, seq, reason } => {
            json!({"order_id": order, "kind": kind.as_str(), "cause_seq": seq, "reason": reason})
        }
    }
}

fn staff(event: &shop::staff::Event) -> Value {
    use shop::staff::Event;

    match event {
        Event::MemberInvited { member, role } | Event::RoleAssigned { member, role } => {
            json!({"staff_id": member, "role": role})
        }
        Event::MemberJoined { member }
        | Event::MemberDisabled { member }
        | Event::MemberEnabled { member }
        | Event::MemberRemoved { member } => json!({"staff_id": member}),
        Event::RoleUpdated { role } | Event::RoleDeleted { role } => json!({"role": role}),
    }
}

fn oauth(event: &shop::oauth::Event) -> Value {
    use shop::oauth::Event;

    match event {
        Event::AppChanged { client } => json!({"client_id": client}),
        Event::GrantMisused { grant, client, person } => {
            let (customer, staff) = match person {
                Person::Customer(id) => (Some(id), None),
                Person::Staff(id) => (None, Some(id)),
            };
            json!({"grant_id": grant, "client_id": client, "customer_id": customer, "staff_id": staff})
        }
    }
}

fn passkey(event: &shop::passkey::Event) -> Value {
    match event.parts() {
        (_, Owner::Customer(id), passkey) => json!({"customer_id": id, "passkey_id": passkey}),
        (_, Owner::Staff(id), passkey) => json!({"staff_id": id, "passkey_id": passkey}),
    }
}
