//! `shopctl invoice`: lists, downloads and issues invoices and credit notes, and sets them up.

mod font;

use std::io::{self, IsTerminal};
use std::path::PathBuf;

use serde::Serialize;
use serde_json::{Value, json};
use shop::Currency;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{Company, ExchangeRate, Kind};
use shopnode_api_types::invoice::{InvoiceSettingsView, InvoiceView, InvoicesQuery, IssueInvoiceInput};
use shopnode_api_types::{Page, Reference};
use shopnode_operations::{self as op, Operation, Target};

use super::export::Destination;
use super::input::Patch;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table, format_money};

/// List, download and issue invoices and credit notes, and set them up
#[derive(Debug, clap::Subcommand)]
pub enum Invoice {
    /// List invoices and credit notes, newest first
    List {
        #[command(flatten)]
        filters: InvoiceFilters,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show an invoice or a credit note
    Get {
        /// Number or id, e.g. INV-2026-000123
        id: Reference<InvoiceId>,
    },
    /// Download an invoice or a credit note as PDF
    Download {
        /// Number or id, e.g. INV-2026-000123
        id: Reference<InvoiceId>,
        /// File to write or replace (`-` for stdout; default: named after the number)
        file: Option<PathBuf>,
        /// Download only the Factur-X data
        #[arg(long)]
        xml: bool,
    },
    /// Download the PDFs of a period as a ZIP archive
    Export {
        /// File to write or replace (`-` for stdout)
        file: PathBuf,
        #[command(flatten)]
        filters: InvoiceFilters,
    },
    /// Invoice all of an order now, and email the customer
    Issue {
        /// Order number or id
        order: Reference<OrderId>,
        /// First cancel what is invoiced with a credit note, e.g. after correcting the address
        #[arg(long)]
        replace: bool,
    },
    /// Email an invoice or a credit note again
    Resend {
        /// Number or id, e.g. INV-2026-000123
        id: Reference<InvoiceId>,
    },
    /// Show the settings, or change them. An empty text resets a setting
    Settings(Box<InvoiceOptions>),
    /// Set the exchange rate at which invoices state their VAT in the local currency
    ///
    /// Of the other rates for these currencies, the latest three stay.
    Rate {
        /// Currency of the order, e.g. EUR
        currency: Currency,
        /// Currency of the country that levies the tax, e.g. GBP
        tax_currency: Currency,
        /// What one unit of the order's currency is worth, e.g. 0.8534
        rate: String,
        /// First day on which it applies, e.g. 2026-12-01
        #[arg(long, value_name = "DAY")]
        from: String,
    },
    /// Manage the fonts for Japanese, Arabic, Hindi and other scripts
    #[command(subcommand)]
    Font(font::Font),
    /// Download an invoice for an invented order, to check the settings
    Sample {
        /// File to write or replace (`-` for stdout)
        #[arg(default_value = "sample-invoice.pdf")]
        file: PathBuf,
    },
}

#[derive(Debug, clap::Args)]
pub struct InvoiceFilters {
    /// First day in the shop's time zone, e.g. 2026-11-01
    #[arg(long, value_name = "DAY")]
    from: Option<String>,
    /// Last day in the shop's time zone
    #[arg(long, value_name = "DAY")]
    to: Option<String>,
    /// A month such as 2026-11, `this` or `last`
    #[arg(long, conflicts_with_all = ["from", "to"])]
    month: Option<String>,
    /// invoice or credit_note
    #[arg(long, value_parser = word::<Kind>)]
    kind: Option<Kind>,
    /// Order number or id
    #[arg(long)]
    order: Option<Reference<OrderId>>,
}

impl InvoiceFilters {
    fn query(self) -> InvoicesQuery {
        let Self { from, to, month, kind, order } = self;
        InvoicesQuery { from, to, month, kind, order_id: order, ..InvoicesQuery::default() }
    }
}

#[derive(Debug, clap::Args)]
pub struct InvoiceOptions {
    /// When an invoice is issued
    #[arg(long, value_name = "WHEN", value_parser = ["payment", "shipment", "never"])]
    issue_on: Option<String>,
    /// Start of invoice numbers. With {year}, they start at 1 each year
    #[arg(long, value_name = "TEXT")]
    invoice_prefix: Option<String>,
    /// Start of credit note numbers
    #[arg(long, value_name = "TEXT")]
    credit_note_prefix: Option<String>,
    /// Where a series that has no invoice yet starts
    #[arg(long, value_name = "N")]
    next_invoice_number: Option<u64>,
    /// Where a series that has no credit note yet starts
    #[arg(long, value_name = "N")]
    next_credit_note_number: Option<u64>,
    /// Whether test orders get numbers that start with TEST-
    #[arg(long, value_name = "BOOL")]
    separate_test_orders: Option<bool>,
    /// Your national tax number. Required without a VAT id
    #[arg(long, value_name = "TEXT")]
    tax_number: Option<String>,
    /// Your number in the business register, e.g. the SIREN, or the KVK, KRS, REA or HRB number
    #[arg(long, value_name = "TEXT")]
    company_number: Option<String>,
    /// That register, e.g. 'RCS Lyon' or 'Amtsgericht Hamburg'
    #[arg(long, value_name = "TEXT")]
    register: Option<String>,
    /// Your legal form, e.g. SAS
    #[arg(long, value_name = "TEXT")]
    legal_form: Option<String>,
    /// Your share capital, e.g. '10 000 €'
    #[arg(long, value_name = "TEXT")]
    share_capital: Option<String>,
    /// Your registered office
    #[arg(long, value_name = "TEXT")]
    registered_office: Option<String>,
    /// The names of your directors
    #[arg(long, value_name = "TEXT")]
    directors: Option<String>,
    /// Text for the bottom of each page
    #[arg(long, value_name = "TEXT")]
    footer: Option<String>,
    /// Why no tax is charged on exempt goods, or by a small business
    #[arg(long, value_name = "TEXT")]
    exemption_note: Option<String>,
    /// Years for which invoices keep the name and address of an erased customer
    #[arg(long, value_name = "N")]
    retention_years: Option<u8>,
}

impl Invoice {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        match self {
            Self::List { filters, paging } => {
                let query = filters.query();
                let query = |limit, cursor| InvoicesQuery { limit, cursor, ..query.clone() };
                paging::list(context, &op::ListInvoices.at([]), paging, query, list).await
            }
            Self::Get { id } => context.output.answer(
                &client.get(&op::GetInvoice.at([&in_path(context, &id).await?]), &()).await?.body,
                one,
            ),
            Self::Download { id, file, xml } => {
                let format = if xml { "xml" } else { "pdf" };
                let name = id.to_string().replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
                let file = file.unwrap_or_else(|| format!("{name}.{format}").into());
                let id = in_path(context, &id).await?;
                let target = if xml { op::GetInvoiceXml.at([&id]) } else { op::GetInvoicePdf.at([&id]) };
                save(context, file, &target, &()).await
            }
            Self::Export { file, filters } => {
                save(context, file, &op::ExportInvoices.at([]), &filters.query()).await
            }
            Self::Issue { order, replace } => {
                let body = Payload::json(&IssueInvoiceInput { replace })?;
                let answer = client.change(&op::IssueInvoice.at([&order]), body).await?;
                context.changed(&answer, |Page { data, .. }: &Page<InvoiceView>| {
                    let numbers = Vec::from_iter(data.iter().map(|view| view.number.as_str())).join(" and ");
                    let lack =
                        data.last().and_then(missing).map(|lack| format!("; the PDF shows codes for {lack}"));
                    (format!("issued {numbers}{}", lack.unwrap_or_default()), vec![list(data)])
                })
            }
            Self::Resend { id } => {
                let answer = client
                    .change(&op::ResendInvoice.at([&in_path(context, &id).await?]), Payload::Nothing)
                    .await?;
                context.ended(&answer, &format!("queued the email with {id}"))
            }
            Self::Settings(options) => options.run(context).await,
            Self::Rate { currency, tax_currency, rate, from } => {
                set_rate(context, ExchangeRate { currency, tax_currency, rate, valid_from: from }).await
            }
            Self::Font(font) => font.run(context).await,
            Self::Sample { file } => save(context, file, &op::GetSampleInvoice.at([]), &()).await,
        }
    }
}

impl InvoiceOptions {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut patch = Patch::of(None)?;
        patch.set(&["issue_on"], self.issue_on);
        patch.set(&["invoice_prefix"], self.invoice_prefix);
        patch.set(&["credit_note_prefix"], self.credit_note_prefix);
        patch.set(&["next_invoice_number"], self.next_invoice_number);
        patch.set(&["next_credit_note_number"], self.next_credit_note_number);
        patch.set(&["separate_test_orders"], self.separate_test_orders);
        patch.set(&["tax_number"], self.tax_number);
        patch.set(&["company", "number"], self.company_number);
        patch.set(&["company", "register"], self.register);
        patch.set(&["company", "legal_form"], self.legal_form);
        patch.set(&["company", "share_capital"], self.share_capital);
        patch.set(&["company", "registered_office"], self.registered_office);
        patch.set(&["company", "directors"], self.directors);
        patch.set(&["footer"], self.footer);
        patch.set(&["exemption_note"], self.exemption_note);
        patch.set(&["retention_years"], self.retention_years);
        if patch.is_empty() {
            let answer = context.client.get(&op::GetInvoiceSettings.at([]), &()).await?;
            return context.output.answer(&answer.body, settings);
        }
        let body = Payload::json(&patch.finish()?)?;
        let answer = context.client.change_if(&op::PatchInvoiceSettings.at([]), body, None).await?;
        context.changed(&answer, |view| ("updated the invoice settings".to_owned(), settings(view)))
    }
}

/// Drops old rates, so that a daily job never fills the list.
async fn set_rate(context: &Context, new: ExchangeRate) -> Result<(), Failure> {
    let answer = context.client.get(&op::GetInvoiceSettings.at([]), &()).await?;
    let received: Value = output::read(&answer.body)?;
    let InvoiceSettingsView { exchange_rates, revision, .. } = output::read(&answer.body)?;
    let (mut same, mut rates): (Vec<_>, Vec<_>) = exchange_rates
        .into_iter()
        .partition(|rate| (rate.currency, rate.tax_currency) == (new.currency, new.tax_currency));
    same.retain(|rate| rate.valid_from != new.valid_from);
    same.sort_by(|a, b| b.valid_from.cmp(&a.valid_from));
    rates.push(new);
    rates.extend(same.into_iter().take(3));
    let rates = keep_unknown::<Vec<ExchangeRate>>(&received["exchange_rates"], &rates)?;
    let body = Payload::json(&json!({"exchange_rates": rates}))?;
    let answer = context.client.change_if(&op::PatchInvoiceSettings.at([]), body, Some(revision)).await?;
    context.changed(&answer, |view| ("set the exchange rate".to_owned(), settings(view)))
}

/// A path cannot have a number with a slash, so this looks up its id.
async fn in_path(context: &Context, given: &Reference<InvoiceId>) -> Result<String, Failure> {
    let given = given.to_string();
    if !given.contains('/') {
        return Ok(given);
    }
    let query = InvoicesQuery { q: Some(given), ..InvoicesQuery::default() };
    let found: Page<output::Identified> =
        output::read(&context.client.get(&op::ListInvoices.at([]), &query).await?.body)?;
    let missing = || Failure::Failed("no invoice or credit note has this number".into());
    found.data.into_iter().next().map(|view| view.id).ok_or_else(missing)
}

pub(super) async fn save(
    context: &Context,
    file: PathBuf,
    target: &Target,
    query: &impl Serialize,
) -> Result<(), Failure> {
    if file.as_os_str() == "-"
        && io::stdout().is_terminal()
        && target.segments.last().is_none_or(|last| last != "xml")
    {
        return Err(Failure::Usage("this file cannot be shown in a terminal: name a file".into()));
    }
    Destination { file }.download(context, target, query).await
}

fn buyer(view: &InvoiceView) -> Option<&String> {
    let buyer = view.buyer.as_ref()?.reveal();
    buyer.company.as_ref().or(buyer.address.as_ref().map(|address| &address.name)).or(Some(&buyer.email))
}

fn missing(view: &InvoiceView) -> Option<String> {
    view.missing_characters.as_ref().filter(|missing| !missing.is_empty()).map(|missing| missing.join(" "))
}

fn list(views: &[InvoiceView]) -> Table {
    let mut table = Table::new(&["NUMBER", "KIND", "DATE", "ORDER", "BUYER", "TAX", "TOTAL"]);
    for view in views {
        table.row(vec![
            Cell::of(&view.number),
            Cell::word(&view.kind),
            Cell::of(&view.date),
            Cell::number(view.order_number),
            Cell::maybe(buyer(view)),
            Cell::money(view.tax),
            Cell::money(view.total),
        ]);
    }
    table
}

fn one(view: &InvoiceView) -> Vec<Table> {
    let details = [
        ("id", Cell::of(view.id)),
        ("number", Cell::of(&view.number)),
        ("kind", Cell::word(&view.kind)),
        ("date", Cell::of(&view.date)),
        ("order", Cell::of(view.order_number)),
        ("buyer", Cell::maybe(buyer(view))),
        ("net", Cell::text(format_money(view.net))),
        ("tax", Cell::text(format_money(view.tax))),
        ("total", Cell::text(format_money(view.total))),
        ("keep until", Cell::of(&view.keep_until)),
    ];
    let corrects = view.corrects.iter().map(|other| ("corrects", Cell::of(&other.number)));
    let replaces = view.replaces.iter().map(|other| ("replaces", Cell::of(&other.number)));
    let local_tax = view.local_tax.map(|tax| ("local tax", Cell::text(format_money(tax))));
    let warnings = view.warnings.iter().map(|warning| ("warning", Cell::word(warning)));
    let missing = missing(view).map(|missing| ("shown as codes in the PDF", Cell::text(missing)));
    let mut lines = Table::new(&["KIND", "SKU", "TITLE", "QUANTITY", "NET", "TAX"]);
    for line in &view.lines {
        lines.row(vec![
            Cell::word(&line.kind),
            Cell::maybe(line.sku.as_ref()),
            Cell::text(&line.title),
            Cell::number(line.quantity),
            Cell::money(line.net),
            Cell::money(line.tax),
        ]);
    }
    let optional = corrects.chain(replaces).chain(local_tax).chain(warnings).chain(missing);
    vec![Table::details(details.into_iter().chain(optional)), lines]
}

fn settings(view: &InvoiceSettingsView) -> Vec<Table> {
    let seller = view.seller.as_ref();
    let incomplete = "incomplete: set an address and a VAT id with `shopctl storefront set`";
    let rates =
        view.exchange_rates.iter().map(|ExchangeRate { currency, tax_currency, rate, valid_from }| {
            ("exchange rate", Cell::text(format!("1 {currency} = {rate} {tax_currency} from {valid_from}")))
        });
    let details = [
        ("issue on", Cell::word(&view.issue_on)),
        ("seller", Cell::text(seller.map_or(incomplete, |seller| seller.address.name.as_str()))),
        ("VAT id", Cell::maybe(seller.and_then(|seller| seller.vat_id.as_ref()))),
        ("tax number", Cell::maybe(view.tax_number.as_ref())),
        ("invoice prefix", Cell::text(&view.invoice_prefix)),
        ("next invoice", Cell::text(&view.next.invoice)),
        ("credit note prefix", Cell::text(&view.credit_note_prefix)),
        ("next credit note", Cell::text(&view.next.credit_note)),
        ("separate test orders", Cell::of(view.separate_test_orders)),
        ("footer", Cell::maybe(view.footer.as_ref())),
        ("exemption note", Cell::maybe(view.exemption_note.as_ref())),
        ("retention years", Cell::of(view.retention_years)),
    ];
    let Company { number, register, legal_form, share_capital, registered_office, directors } = &view.company;
    let company = [
        ("company number", number),
        ("register", register),
        ("legal form", legal_form),
        ("share capital", share_capital),
        ("registered office", registered_office),
        ("directors", directors),
    ];
    let company = company.into_iter().filter_map(|(name, value)| Some((name, Cell::text(value.as_ref()?))));
    vec![Table::details(details.into_iter().chain(company).chain(rates))]
}
