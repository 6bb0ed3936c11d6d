//! Subscribers and notices, as staff see them.

mod export;
pub mod forms;
pub mod links;

use shop::catalog::indexed_product;
use shop::ids::SubscriberId;
use shop::subscriber::queries::{self, Entry};
use shop::subscriber::{Content, EmailKey, Notices, State, Subscriber, Subscribers, Unsubscribe};
use shop::user::normalize_email;
use shop::{Code, Private};
use shopnode_api_types::subscriber::{
    AwaitedItem, NoticeKind, NoticeStatus, NoticeView, NoticesQuery, SubscriberView, SubscribersQuery,
    SubscriptionExport,
};
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{App, Call, CommandResult, Problem, ReadResult};
use shopnode_sql::lists::Criteria;
use storage::{Direction, Fault, Read, View};

use crate::filtered_list::{Paging, filtered_page};

pub use export::export;

/// # Errors
/// `invalid_parameter` for a cursor of another list, and as [`Call::read`].
pub async fn list(call: &Call, query: SubscribersQuery) -> Result<ReadResult<Page<SubscriberView>>, Problem> {
    let paging = Paging::new(query.cursor.as_ref(), query.limit, Direction::Reverse)?;
    let status = query.status;
    let has_status = move |found: &Subscriber| status.is_none_or(|status| status == found.status());
    let part = query.q.unwrap_or_default().trim().to_lowercase();
    if let Ok(email) = normalize_email(&part) {
        let seen = call.read_records(|view| Ok(queries::subscriber(view, &EmailKey::of(&email))?)).await?;
        if let Some(entry) = seen.value {
            let data = Vec::from_iter(has_status(&entry.1).then(|| with_link(&call.app, entry)));
            return Ok(ReadResult { value: Page { data, next_cursor: None }, index: seen.index });
        }
    }
    let is_filtered = !part.is_empty() || status.is_some();
    let criteria = is_filtered.then(|| Criteria::Subscribers { part: part.clone(), status });
    let app = call.app.clone();
    filtered_page::<Subscribers, _>(call, paging, criteria, move |_, id, found| {
        let matches = has_status(&found) && found.email.reveal().contains(&part);
        Ok(matches.then(|| with_link(&app, (*id, found))))
    })
    .await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find(call: &Call, id: SubscriberId) -> Result<ReadResult<SubscriberView>, Problem> {
    let missing = || Problem::new(Code::NotFound, format!("there is no subscriber {id}"));
    call.read_records(|view| {
        Ok(with_link(&call.app, (id, view.get::<Subscribers>(&id)?.ok_or_else(missing)?)))
    })
    .await
}

/// # Errors
/// `invalid_value`, `not_found`, and as [`Call::execute`].
pub async fn unsubscribe(
    call: &Call,
    email: &Private<String>,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let email = normalize_email(email.reveal())
        .map_err(|error| Problem::at(Code::InvalidValue, "/email", error.to_string()))?;
    call.execute(Unsubscribe { email: Private(email) }, fingerprint).await
}

/// # Errors
/// As [`list`].
pub async fn list_notices(call: &Call, query: NoticesQuery) -> Result<ReadResult<Page<NoticeView>>, Problem> {
    let after = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    call.read(move |view| {
        let found = queries::newest::<Notices, _>(view, after, limit, |id, found| {
            query.kind.is_none_or(|kind| kind == NoticeKind::of(&found.content)).then_some((id, found))
        })?;
        Ok(Page::of(found.try_map(|entry| notice_view(view, entry))?, std::convert::identity))
    })
    .await
}

/// Returns what is stored under a normalised address, for a privacy request.
pub(crate) fn of_person(view: &View<'_>, email: Option<&str>) -> Result<SubscriptionExport, Fault> {
    let Some(key) = email.map(EmailKey::of) else { return Ok(SubscriptionExport::default()) };
    let notices = queries::notices_of(view, &key)?.into_iter().map(|entry| notice_view(view, entry));
    Ok(SubscriptionExport {
        subscriber: queries::subscriber(view, &key)?.map(view_of),
        notices: notices.collect::<Result<_, _>>()?,
    })
}

fn with_link(app: &App, entry: (SubscriberId, Subscriber)) -> SubscriberView {
    SubscriberView { unsubscribe_url: Some(links::unsubscribe_url(app, &entry.0)), ..view_of(entry) }
}

fn view_of((id, found): (SubscriberId, Subscriber)) -> SubscriberView {
    let status = found.status();
    let Subscriber { email, consent, confirmed_at, unsubscribed_at } = found;
    SubscriberView { id, email, status, consent, confirmed_at, unsubscribed_at, unsubscribe_url: None }
}

fn notice_view(view: &View<'_>, (id, notice): Entry) -> Result<NoticeView, Fault> {
    let kind = NoticeKind::of(&notice.content);
    let expires_at = notice.expires_at(id);
    let (status, reason) = match notice.state {
        State::AwaitingStock => (NoticeStatus::AwaitingStock, None),
        State::Pending { .. } => (NoticeStatus::Pending, None),
        State::Sent { .. } => (NoticeStatus::Sent, None),
        State::Failed { reason, .. } => (NoticeStatus::Failed, Some(reason)),
    };
    let (item, name, message) = match notice.content {
        Content::BackInStock { product, variant } => {
            let found = indexed_product(view, product)?;
            let sku = found.as_ref().and_then(|it| it.variant_by_id(variant)).map(|it| it.sku.clone());
            (Some(AwaitedItem { product_id: product, variant_id: variant, sku }), None, None)
        }
        Content::ContactMessage { name, message } => (None, Some(name), Some(message)),
        Content::Confirmation(_)
        | Content::CheckoutReminder { .. }
        | Content::BusinessApplication(_)
        | Content::BusinessApproved(_)
        | Content::BusinessDeclined(_) => (None, None, None),
    };
    let email = notice.email;
    let language = notice.language;
    let created_at = id.created_at();
    Ok(NoticeView { id, kind, email, language, status, reason, created_at, expires_at, item, name, message })
}
