//! Changes the settings of invoices, and shows them on a sample.

use serde_json::Value;
use shop::calendar::{Date, UtcOffsets};
use shop::ids::OrderId;
use shop::invoice::{
    Buyer, Fonts, Invoice, IssueOn, IssueWaitingInvoices, Kind, Line, LineKind, Note, Rendering, Series,
    SetUtcOffsets, Tax, TaxGroup, WaitingInvoices, add_local_tax, invoicing, next_number, seller,
};
use shop::payment::Provider;
use shop::pricing::tax::{self, TaxReason};
use shop::settings::settings;
use shop::user::Address;
use shop::{Private, Timestamp};
use shopnode_api_types::invoice::{
    InvoiceSettingsView, patch_invoice_settings, renewed_offsets, utc_offsets,
};
use shopnode_api_types::settings::time_zone;
use shopnode_gateway::{Call, CommandResult, File, Problem, ReadResult, expected_revision};
use storage::{Read, Span, View};

use super::files::pdf_of;

/// Returns the settings with the next numbers.
///
/// # Errors
/// As [`Call::read`].
pub async fn invoice_settings(call: &Call) -> Result<ReadResult<InvoiceSettingsView>, Problem> {
    call.read_records(|view| Ok(InvoiceSettingsView::read(view, call.app.clock.now())?)).await
}

/// Updates the settings with a merge patch, and returns them. The request must have `If-Match`.
///
/// # Errors
/// `invalid_value`, `conflict` for an incomplete seller or a gap in the numbers, `precondition_failed`, and as
/// [`Call::execute`].
pub async fn update_invoice_settings(
    call: &Call,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, InvoiceSettingsView), Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| Ok(invoicing(view)?)).await?.value;
    let mut command = patch_invoice_settings(&current, patch)?;
    command.if_revision = Some(expected.revision(current.revision));
    store_first_offsets(call).await?;
    let done = call.execute(command, fingerprint).await?;
    let now = done.at;
    issue_waiting(call, done.index).await?;
    let seen = call.read_after(done.index, move |view| Ok(InvoiceSettingsView::read(view, now)?)).await?;
    Ok((done, seen.value))
}

/// Issues the invoices that the settings at `index` no longer keep waiting.
pub(crate) async fn issue_waiting(call: &Call, index: u64) -> Result<(), Problem> {
    let ready = call.read_after(index, |view| {
        let own = invoicing(view)?.settings;
        let mut ready = Vec::new();
        for entry in view.scan::<WaitingInvoices>(Span::all()) {
            let (order, missing) = entry?;
            // Only issuing an invoice tells which number it needs.
            let may_be_complete = missing.rate().is_none_or(|rate| rate.is_among(&own.exchange_rates));
            if own.issue_on == IssueOn::Never || may_be_complete {
                ready.push(order);
            }
        }
        Ok(ready)
    });
    let ready: Vec<OrderId> = ready.await?.value;
    for orders in ready.chunks(IssueWaitingInvoices::MAX_ORDERS) {
        if call.execute_further(IssueWaitingInvoices { orders: orders.to_vec() }).await.is_err() {
            // The settings are stored, so the request has succeeded. The finding stays until they are saved again.
            tracing::warn!("failed to issue the invoices that waited for these settings");
            break;
        }
    }
    Ok(())
}

/// Makes the shop's days follow its time zone from now on. Call it after each change of the shop's settings.
///
/// # Errors
/// As [`Call::execute_further`].
pub async fn follow_time_zone(call: &Call) -> Result<(), Problem> {
    let found = call.read_records(|view| Ok(renewed_offsets(view, call.app.clock.now())?));
    if let Some(offsets) = found.await?.value {
        call.execute_further(SetUtcOffsets { offsets }).await?;
    }
    Ok(())
}

/// Stores the offsets before the first invoice, also those of UTC, so that a later zone does not move the days that it names.
async fn store_first_offsets(call: &Call) -> Result<(), Problem> {
    let found = call.read_records(|view| Ok((settings(view)?.time_zone, UtcOffsets::read(view)?)));
    let (zone, stored) = found.await?.value;
    if stored.0.is_empty() {
        let offsets = utc_offsets(&time_zone(zone.as_deref()), call.app.clock.now());
        call.execute_further(SetUtcOffsets { offsets }).await?;
    }
    Ok(())
}

/// Returns the PDF of an invoice for an invented order. It uses up no number.
///
/// # Errors
/// `conflict` if the seller is incomplete, `overloaded`, and as [`Call::read`].
pub async fn sample_pdf(call: &Call) -> Result<File, Problem> {
    let found = call.read_records(|view| sample(view, call.app.clock.now())).await?;
    Ok(File { name: "sample-invoice.pdf".to_owned(), ..pdf_of(call, found).await? })
}

pub(super) fn sample(view: &View<'_>, now: Timestamp) -> Result<Invoice, Problem> {
    const NET: i64 = 10_000;
    let own = invoicing(view)?.settings;
    let date = UtcOffsets::read(view)?.date(now);
    let (seller, language) = seller(view, &own)??;
    let table = view.get::<tax::Tax>(&())?;
    let rates = table.as_ref().map(|table| table.home_rates(now)).unwrap_or_default();
    let taxes = Vec::from_iter(rates.iter().map(|rate| Tax {
        name: rate.name.clone(),
        percent: rate.percent,
        area: rate.area.clone(),
        amount: rate.percent.of(NET),
    }));
    let group = TaxGroup {
        reason: rates.first().map(|_| TaxReason::Destination),
        net: NET,
        taxes,
        services: Default::default(),
    };
    let prices_include_tax = table.as_ref().is_some_and(|table| table.prices_include_tax);
    let texts = shopnode_languages::texts_for(view, Some(&language))?;
    let line = Line {
        kind: LineKind::Item,
        sku: "EXAMPLE-1".parse().ok(),
        title: texts.get("sample", "product").to_owned(),
        options: String::new(),
        quantity: 1,
        unit_price: Some(group.net + if prices_include_tax { group.tax() } else { 0 }),
        discount: 0,
        net: group.net,
        tax: group.tax(),
        group: 0,
    };
    let address = Address {
        name: "Ada Lovelace".to_owned(),
        line1: texts.get("sample", "street").to_owned(),
        line2: None,
        phone: None,
        company: None,
        ..seller.address.clone()
    };
    let mut invoice = Invoice {
        kind: Kind::Invoice,
        number: next_number(view, &Series::of(&own, Kind::Invoice, date, false))?,
        is_test: true,
        issued_at: now,
        date,
        order: OrderId::least_at(now),
        order_number: 1001,
        ordered_on: date,
        supplied_on: Some(date),
        corrects: Vec::new(),
        texts: shop::storefront::invoice_texts(view, &language)?,
        language,
        keep_until: Date { year: date.year + u16::from(own.retention_years), month: 12, day: 31 },
        destination: Some(address.country.clone()),
        buyer: Some(Private(Buyer {
            email: "ada@example.com".to_owned(),
            company: None,
            vat_id: None,
            address: Some(address.clone()),
            shipping_address: Some(address),
            purchase_order: None,
            checkout_fields: Vec::new(),
            line_fields: Default::default(),
        })),
        seller,
        currency: settings(view)?.currency,
        prices_include_tax,
        settled: vec![(Provider::Manual, group.net + group.tax())],
        lines: vec![line],
        groups: vec![group],
        due_on: None,
        payment_instructions: None,
        authorized: 0,
        payment_means: None,
        replaces: Vec::new(),
        exchange_rate: None,
        prepaid_on: None,
        rendering: Rendering::Fourth,
        reason: None,
        warnings: Vec::new(),
        notes: Vec::new(),
        fonts: Fonts::read(view)?.hashes(),
    };
    add_local_tax(&mut invoice, None, table.as_ref(), &own.exchange_rates);
    // The merchant should see all that a document can say.
    invoice.add_national(true, || Ok::<_, Problem>(Note::Goods))?;
    Ok(invoice)
}
