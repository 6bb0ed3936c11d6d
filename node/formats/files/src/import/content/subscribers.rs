//! Subscribers and suppression lists, from this shop's exports or a mail tool's. An import never turns a no into a yes, and no
//! message repeats an address.

use shop::ids::SubscriberId;
use shop::storefront::{language_tag, storefront};
use shop::subscriber::{
    Consent, EmailKey, ImportSubscriber, Source, Status, Subscriber, Subscribers, SuppressAddress,
    accepts_marketing, queries,
};
use shop::user::{is_same_email, normalize_email};
use shop::{Command, Detail, Private, detail};
use shopnode_api_types::pricing::ShopZone;
use storage::{Fault, Read, View};

use super::consent::status;
use super::table::{Column, Item, Row, columns};
use super::{ContentFile, ContentKind, Plan, Shop};
use crate::import::truth;
use crate::rule_sheet::{DateOrder, Dates};

columns! {
    EMAIL = "email" | "Email address" | "E-mail" | "email_address" | "E-Mail-Adresse",
    STATUS = "status" | "Email Marketing Consent",
    ID = "id",
    LANGUAGE = "language",
    SOURCE = "source",
    REQUESTED_AT = "requested_at" | "OPTIN_TIME",
    CONFIRMED_AT = "confirmed_at" | "CONFIRM_TIME",
    UNSUBSCRIBED_AT = "unsubscribed_at" | "UNSUB_TIME",
    WORDING = "wording",
    REMINDERS = "allows_reminders",
}
const MAX_WORDING_CHARS: usize = 2_000;

pub(super) fn plan(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    items: &[&Item],
    plan: &mut Plan,
) -> Result<(), Fault> {
    let language = storefront(view)?.settings.languages.into_iter().next().unwrap_or_else(|| "en".to_owned());
    items.iter().try_for_each(|item| plan_item(file, view, shop, &language, item, plan))
}

/// `language` is for a row that has none.
fn plan_item(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    language: &str,
    item: &Item,
    plan: &mut Plan,
) -> Result<(), Fault> {
    // Among several rows for one address, a no wins.
    let refusal = item.rows().find(|row| file.says(row, Status::Unsubscribed).is_some());
    let row = refusal.unwrap_or(&item.first);
    if file.kind == ContentKind::Unsubscribed
        && refusal.is_none()
        && let Some(column) = file.says(row, Status::Subscribed)
    {
        let detail = detail!(
            "this address is marked as subscribed: remove the row, or import the file as subscribers"
        );
        plan.notes.fail(row.line, column, detail);
        return Ok(());
    }
    let said = match read(file, row, shop, language) {
        Ok(said) => said,
        Err((column, detail)) => {
            plan.notes.fail(row.line, file.name(column), detail);
            return Ok(());
        }
    };
    if let Ok(id) = file.text(row, ID).parse::<SubscriberId>()
        && view
            .get::<Subscribers>(&id)?
            .is_some_and(|it| !is_same_email(it.email.reveal(), said.email.reveal()))
    {
        let detail = detail!(
            "the subscriber with this id has another address, and a consent cannot move: add a new row"
        );
        plan.notes.fail(row.line, file.name(EMAIL), detail);
        return Ok(());
    }
    let accepts = accepts_marketing(view, said.email.reveal())?;
    let known = queries::subscriber(view, &EmailKey::of(said.email.reveal()))?.map(|(_, known)| known);
    let known = known.filter(|known| known.status() != Status::Pending);
    // A customer's account has the same answer, but not when and how it was given.
    let adds_record = known.is_none() && has_record(file, row);
    let mut warn = |column: Column, detail: &str| plan.notes.warn(row.line, file.name(column), detail);
    if let Some(Subscriber { consent, .. }) = &known {
        for (column, text) in [(LANGUAGE, &consent.language), (WORDING, &consent.wording)] {
            if file.value(row, column).is_some() && file.differs(row, column, text) {
                warn(column, detail!("the shop's record of this consent is kept"));
            }
        }
    }
    if said.status() == Status::Unsubscribed && status(file.text(row, STATUS)) == Some(Status::Subscribed) {
        warn(STATUS, detail!("this address has unsubscribed: only its owner can sign up again"));
    }
    // A time covers its minute, and a date its day.
    let span_millis = if file.text(row, UNSUBSCRIBED_AT).contains(':') { 60_000 } else { 86_400_000 };
    // An imported consent without a wording may have the time of its import.
    let confirmed_at =
        known.filter(|known| !known.consent.wording.is_empty()).and_then(|known| known.confirmed_at);
    let is_outdated = file.value(row, UNSUBSCRIBED_AT).is_some()
        && confirmed_at > said.unsubscribed_at.map(|at| at.plus_millis(span_millis));
    match (said.status(), accepts) {
        (Status::Pending, _) => {
            warn(STATUS, detail!("this row is skipped, because it has neither a yes nor a no"))
        }
        (Status::Subscribed, Some(false)) => {
            warn(STATUS, detail!("this address has unsubscribed: only its owner can sign up again"))
        }
        (Status::Unsubscribed, Some(true)) if is_outdated => {
            warn(UNSUBSCRIBED_AT, detail!("this address has signed up again since, which is kept"));
        }
        (status, _) => {
            let is_given = status == Status::Subscribed;
            let before = accepts.filter(|accepts| *accepts != is_given || !adds_record);
            plan.add(row.line, before, is_given, command(said, shop));
            return Ok(());
        }
    }
    plan.unchanged += 1;
    Ok(())
}

fn has_record(file: &ContentFile, row: &Row) -> bool {
    let columns = [REQUESTED_AT, CONFIRMED_AT, UNSUBSCRIBED_AT, WORDING];
    source(file, row).is_some() || columns.into_iter().any(|column| file.value(row, column).is_some())
}

fn source(file: &ContentFile, row: &Row) -> Option<Source> {
    serde_json::from_value(file.text(row, SOURCE).into()).ok()
}

fn command(Subscriber { email, consent, confirmed_at, unsubscribed_at }: Subscriber, shop: &Shop) -> Command {
    match unsubscribed_at {
        Some(unsubscribed_at) => SuppressAddress { email, consent, confirmed_at, unsubscribed_at }.into(),
        None => ImportSubscriber { email, consent, confirmed_at: confirmed_at.unwrap_or(shop.now) }.into(),
    }
}

/// Returns the most restrictive status that a row states.
fn status_of(file: &ContentFile, row: &Row) -> Option<Status> {
    if file.kind == ContentKind::Unsubscribed {
        return Some(Status::Unsubscribed);
    }
    let stricter =
        [Status::Unsubscribed, Status::Pending].into_iter().find(|it| file.says(row, *it).is_some());
    stricter.or_else(|| status(file.text(row, STATUS)))
}

/// A time that the status needs and the row lacks is that of the import.
fn read(file: &ContentFile, row: &Row, shop: &Shop, language: &str) -> Result<Subscriber, (Column, Detail)> {
    let email =
        normalize_email(file.text(row, EMAIL)).map_err(|error| (EMAIL, Detail::from(error.to_string())))?;
    let status = status_of(file, row)
        .ok_or_else(|| (STATUS, Detail::from(detail!("expected subscribed or unsubscribed"))))?;
    let time = |column: Column| {
        let read = file.value(row, column).map(|text| file.dates.clone().read(&text));
        read.transpose().map_err(|detail| (column, Detail::from(detail)))
    };
    let wording = file.text(row, WORDING).to_owned();
    if wording.chars().count() > MAX_WORDING_CHARS {
        return Err((
            WORDING,
            detail!("a wording can have at most {most} characters", most = MAX_WORDING_CHARS),
        ));
    }
    let (confirmed_at, unsubscribed_at) = match status {
        Status::Pending => (None, None),
        Status::Subscribed => (time(CONFIRMED_AT)?.or(Some(shop.now)), None),
        Status::Unsubscribed => (time(CONFIRMED_AT)?, time(UNSUBSCRIBED_AT)?.or(Some(shop.now))),
    };
    let consent = Consent {
        requested_at: time(REQUESTED_AT)?.or(confirmed_at).or(unsubscribed_at).unwrap_or(shop.now),
        source: source(file, row).unwrap_or(Source::Api),
        language: language_tag(file.text(row, LANGUAGE)).unwrap_or_else(|| language.to_owned()),
        allows_reminders: !wording.is_empty() && truth(file.text(row, REMINDERS)) == Some(true),
        wording,
    };
    Ok(Subscriber { email: Private(email), consent, confirmed_at, unsubscribed_at })
}

/// Finds out how the file writes dates.
pub(super) fn dates(file: &ContentFile, order: Option<DateOrder>, zone: ShopZone) -> Dates {
    let rows = file.items.iter().flat_map(Item::rows);
    let cells = rows
        .flat_map(|row| [REQUESTED_AT, CONFIRMED_AT, UNSUBSCRIBED_AT].map(|column| file.text(row, column)));
    Dates::of(order, zone, cells)
}
