//! Draft orders, and the links with which buyers pay.
//!
//! A payment link is the page of an order that was placed from a draft, and is held for days. So its price and its stock are
//! fixed, and opening or paying it cannot make another order.

use shop::ids::{DraftId, OrderId};
use shop::order::drafts::{self, DraftContent, DraftOrder};
use shop::order::{self, DeleteDraft, Hold, Order, PlaceDraft, RequestPayment, SaveDraft, Settlement};
use shop::storefront::{Access, storefront};
use shop::user::Scope;
use shop::{Code, Money, Outcome, Private, Timestamp};
use shopnode_api_types::order::{
    DraftInput, DraftView, DraftsQuery, OrderView, PaymentLink, PaymentLinkInput, PlaceDraftInput,
    PlacedDraft, SavedDraft,
};
use shopnode_api_types::pricing::QuoteView;
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{
    Call, CommandResult, Problem, ReadResult, expected_revision, optional_revision, unexpected,
};
use storage::View;

use crate::orders::{order_not_found, order_of};
use crate::pricing::quotes::{quote, quote_order};
use crate::pricing::tax_services::apply_tax_services;

/// Checks that the caller may place orders. The routes require a scope of staff, because storefronts have this one too.
///
/// # Errors
/// `forbidden`.
pub fn authorize(call: &Call) -> Result<(), Problem> {
    call.require(Scope::OrdersPlace)
}

/// Returns a page of drafts, newest first.
///
/// # Errors
/// As [`authorize`] and [`Call::read`].
pub async fn list_drafts(call: &Call, query: DraftsQuery) -> Result<ReadResult<Page<DraftView>>, Problem> {
    authorize(call)?;
    let after: Option<DraftId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let asking = call.clone();
    call.read(move |view| {
        Ok(Page::of(drafts::list(view, after, limit)?, |(id, draft)| draft_view(&asking, view, id, draft)))
    })
    .await
}

/// Returns a draft.
///
/// # Errors
/// `not_found`, `conflict` once it is placed, and as [`list_drafts`].
pub async fn find_draft(call: &Call, id: DraftId) -> Result<ReadResult<DraftView>, Problem> {
    authorize(call)?;
    let asking = call.clone();
    call.read(move |view| Ok(draft_view(&asking, view, id, drafts::open(view, id, None)?))).await
}

pub(crate) fn draft_view(call: &Call, view: &View<'_>, id: DraftId, draft: DraftOrder) -> DraftView {
    let priced = quote(call, view, &draft.content.clone().order()).ok();
    let total = priced.map(|priced| Money::new(priced.totals.total, draft.content.agreement.currency));
    DraftView::of(id, draft, total)
}

/// Prices the content of a draft, which need not be saved.
///
/// # Errors
/// `invalid_value`, `sku_not_sellable`, and as [`list_drafts`].
pub async fn quote_draft(call: &Call, input: DraftInput) -> Result<ReadResult<QuoteView>, Problem> {
    authorize(call)?;
    let currency = input.currency;
    quote_order(call, content_of(call, input)?.order(), currency, None).await
}

/// Checks a draft, and spells its SKUs as the shop does.
fn content_of(call: &Call, input: DraftInput) -> Result<DraftContent, Problem> {
    let mut content = input.content()?;
    call.app.read_now(|view| {
        for (at, line) in content.agreement.lines.iter_mut().enumerate() {
            let Some(typed) = &mut line.sku else { continue };
            let unknown = || {
                Problem::at(Code::SkuNotSellable, format!("/lines/{at}/sku"), format!("{typed} is not known"))
            };
            *typed = shop::input::sku(view, typed)?.ok_or_else(unknown)?;
        }
        Ok(())
    })?;
    Ok(content)
}

/// Creates a draft, or replaces the one with this id. Replacing requires `If-Match`.
///
/// # Errors
/// `invalid_value`, `limit_reached`, `precondition_failed`, as [`find_draft`], and as [`Call::execute`].
pub async fn save_draft(
    call: &Call,
    id: Option<DraftId>,
    input: DraftInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, SavedDraft), Problem> {
    authorize(call)?;
    let content = Box::new(content_of(call, input)?);
    let command = SaveDraft { id, if_revision: None, content };
    let with = |command: &mut SaveDraft, revision| command.if_revision = revision;
    let done = match id {
        Some(_) => {
            call.execute_if_match(expected_revision(&call.headers)?, command, fingerprint, with).await?
        }
        None => call.execute(command, fingerprint).await?,
    };
    let Outcome::Order(order::Outcome::Draft { id, revision }) = done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    Ok((done, SavedDraft { id, revision }))
}

/// Deletes a draft. The request must have `If-Match`.
///
/// # Errors
/// As [`save_draft`].
pub async fn delete_draft(call: &Call, id: DraftId) -> Result<CommandResult, Problem> {
    authorize(call)?;
    let command = DeleteDraft { id, if_revision: None };
    let with = |command: &mut DeleteDraft, revision| command.if_revision = revision;
    call.execute_if_match(expected_revision(&call.headers)?, command, call.no_body(), with).await
}

/// Turns a draft into an order. `If-Match` is optional.
///
/// # Errors
/// As placing an order, as [`save_draft`], and `conflict` for a link without the built-in storefront.
pub async fn place_draft(
    call: &Call,
    id: DraftId,
    input: PlaceDraftInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, PlacedDraft), Problem> {
    authorize(call)?;
    let settlement = input.settlement()?;
    match settlement {
        Settlement::Paid => call.require(Scope::PaymentsWrite)?,
        Settlement::Link { .. } => require_storefront(call)?,
        Settlement::Later { .. } => {}
    }
    let expected_total = input.expected_total;
    let mut command =
        PlaceDraft { id, if_revision: 0, expected_total, settlement, vat_check: None, outside_tax: None };
    // Without the draft the command is rejected, or recognised as a repetition.
    if let Some(draft) = call.read_records(|view| Ok(drafts::open(view, id, None).ok())).await?.value {
        command.if_revision = optional_revision(&call.headers)?.revision(draft.revision);
        let mut order = Box::new(draft.content.order());
        apply_tax_services(call, &mut order).await?;
        command.vat_check = order.checkout.vat_check;
        command.outside_tax = order.checkout.outside_tax;
    }
    let done = call.execute(command, fingerprint).await?;
    let (id, order) = order_of(&done)?;
    let placed = PlacedDraft { order: OrderView::of(id, order), payment_link: link_if_held(call, id, order) };
    Ok((done, placed))
}

/// Returns the link with which the buyer of an unpaid order can pay.
///
/// # Errors
/// `not_found`, `conflict` if the order cannot be paid on its page, and as [`list_drafts`].
pub async fn find_payment_link(call: &Call, id: OrderId) -> Result<ReadResult<PaymentLink>, Problem> {
    authorize(call)?;
    require_storefront(call)?;
    call.read_records(|view| {
        let order = order::queries::get(view, id)?.ok_or_else(order_not_found)?;
        Ok(link(call, id, &order, order.payable_until()?))
    })
    .await
}

/// Extends the payment link of an unpaid order, and optionally emails it.
///
/// # Errors
/// As [`find_payment_link`] and [`Call::execute`].
pub async fn request_payment(
    call: &Call,
    order: OrderId,
    PaymentLinkInput { days, send_email }: PaymentLinkInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, PaymentLink), Problem> {
    authorize(call)?;
    require_storefront(call)?;
    let done = call.execute(RequestPayment { order, days, send_email }, fingerprint).await?;
    let link = link_if_held(call, order, order_of(&done)?.1).ok_or_else(|| unexpected(&done.outcome))?;
    Ok((done, link))
}

/// Returns whether the shop serves the pages that payment links lead to.
///
/// # Errors
/// When the state cannot be read.
pub fn has_order_pages(call: &Call) -> Result<bool, Problem> {
    let access = call.app.read_now(|view| Ok(storefront(view)?.settings.access))?.value;
    Ok(call.app.storefront.is_none() && access != Access::Off)
}

fn require_storefront(call: &Call) -> Result<(), Problem> {
    let detail = "a payment link needs the built-in storefront: open it, with or without a password";
    if has_order_pages(call)? { Ok(()) } else { Err(Problem::new(Code::Conflict, detail)) }
}

fn link_if_held(call: &Call, id: OrderId, order: &Order) -> Option<PaymentLink> {
    match order.hold {
        Hold::Active { expires_at } => Some(link(call, id, order, expires_at)),
        Hold::Committed | Hold::Released | Hold::Expired => None,
    }
}

fn link(call: &Call, id: OrderId, order: &Order, expires_at: Timestamp) -> PaymentLink {
    let base = &call.app.public_base;
    let token = call.app.keys.guests.for_link(id, order.link_generation);
    PaymentLink { url: Private(format!("{base}/orders/{id}/{token}")), expires_at }
}
