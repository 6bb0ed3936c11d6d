//! What the commands of an import would change.

use serde_json::{Value, json};
use shop::catalog::Content;
use shop::user::{InternalDetails, Personal};
use shop::{Command, Private, catalog, inventory, past_order, storefront, subscriber, user};
use storage::{Fault, ReadBytes};

use super::difference::RecordChange;
use super::subject::{Subject, category_document, product_document, products_to_compare};

/// Returns the changes that a command would make now, if the shop accepts it.
pub fn preview(read: &dyn ReadBytes, command: &Command) -> Result<Vec<RecordChange>, Fault> {
    let mut changes = Vec::new();
    // `after` has the members that the command replaces.
    let compare = |subject: Subject, after: Value| {
        let before = subject.current(read)?.document;
        let mut whole = before.as_object().cloned().unwrap_or_default();
        whole.extend(after.as_object().cloned().unwrap_or_default());
        let after = Value::Object(whole);
        let is_changed = before != after;
        is_changed.then(|| RecordChange::of(read, &subject, &before, &after)).transpose()
    };
    match command {
        Command::Catalog(catalog::Command::UpsertProducts(upsert)) => {
            for content in &upsert.products {
                changes.extend(product(read, content)?);
            }
        }
        Command::Catalog(catalog::Command::CreateCategory(create)) => {
            let after = category_document(&create.title, &create.details);
            changes.extend(compare(Subject::Category(create.slug.clone()), after)?);
        }
        Command::Catalog(catalog::Command::UpdateCategory(update)) => {
            let after = match &update.details {
                Some(details) => category_document(&update.title, details),
                None => json!({"title": update.title}),
            };
            changes.extend(compare(Subject::Category(update.slug.clone()), after)?);
        }
        Command::Inventory(inventory::Command::SetStock(set)) => {
            if let Some(location) = set.location.or(inventory::queries::locations(read)?.default_location()) {
                let after = json!({"on_hand": set.on_hand});
                changes.extend(compare(Subject::Stock(set.sku.clone(), location), after)?);
            }
        }
        Command::Storefront(storefront::Command::PutPage(put)) => {
            changes.extend(compare(Subject::Page(put.slug.clone()), json!(put.content))?);
        }
        Command::Storefront(storefront::Command::SetRedirects(set)) => {
            for (path, target) in &set.redirects {
                changes.extend(compare(Subject::Redirect(path.clone()), json!(target))?);
            }
        }
        Command::Storefront(storefront::Command::UpdateStorefront(update)) => {
            changes.extend(compare(Subject::Storefront, json!(update.settings))?);
        }
        Command::PastOrder(past_order::Command::PutPastOrders(put)) => {
            for (order, _) in &put.orders {
                changes.extend(compare(Subject::PastOrder(order.id), json!(order))?);
            }
        }
        Command::User(user::Command::CreateCustomer(create)) => {
            changes.push(customer("customers".to_owned(), None, create.personal.reveal()));
        }
        Command::User(user::Command::UpdateCustomer(update)) => {
            let before = user::customer(read, update.id, None)?.and_then(|customer| customer.personal);
            changes.push(customer(
                update.id.to_string(),
                before.as_ref().map(Private::reveal),
                update.personal.reveal(),
            ));
        }
        Command::Subscriber(subscriber::Command::ImportSubscriber(import)) => {
            changes.push(consent(read, import.email.reveal(), true)?)
        }
        Command::Subscriber(subscriber::Command::SuppressAddress(suppress)) => {
            changes.push(consent(read, suppress.email.reveal(), false)?)
        }
        _ => {}
    }
    Ok(changes)
}

fn product(read: &dyn ReadBytes, content: &Content) -> Result<Option<RecordChange>, Fault> {
    if let Some(id) = catalog::product_id(read, &content.slug)?
        && let Some(known) = catalog::indexed_product(read, id)?
    {
        let [before, after] = products_to_compare(known.content(), content.clone());
        let is_changed = before != after;
        return is_changed
            .then(|| RecordChange::of(read, &Subject::Product(id), &before, &after))
            .transpose();
    }
    let object = format!("products/{}", content.slug);
    let after = product_document(content.clone());
    Ok(Some(RecordChange::new("product", object, content.title.clone(), &Value::Null, &after)))
}

fn consent(read: &dyn ReadBytes, email: &str, is_given: bool) -> Result<RecordChange, Fault> {
    let document = |is_given: bool| json!({"marketing": is_given});
    // If a customer has that answer already, the subscriber's record is new.
    let before = subscriber::accepts_marketing(read, email)?.filter(|accepts| *accepts != is_given);
    let before = before.map_or(Value::Null, document);
    Ok(RecordChange::new(
        "subscriber",
        "subscribers".to_owned(),
        email.to_owned(),
        &before,
        &document(is_given),
    ))
}

fn customer(object: String, before: Option<&Personal>, after: &Personal) -> RecordChange {
    let document = |Personal { email, name, phone, addresses, details, terms, internal }: &Personal| {
        let InternalDetails { tags, note, marketing, .. } = internal;
        let email = (!email.is_empty()).then_some(email);
        json!({
            "email": email, "name": name, "phone": phone, "addresses": addresses, "tags": tags, "note": note, "marketing": marketing,
            "company": details.company, "vat_id": details.vat_id, "language": details.language, "group": terms.group,
        })
    };
    RecordChange::new(
        "customer",
        object,
        after.email_address().or(after.phone.as_ref()).cloned().unwrap_or_default(),
        &before.map_or(Value::Null, document),
        &document(after),
    )
}
