//! When invoices are issued, and what they say about the seller.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since};
use utoipa::ToSchema;

use crate::codes::Code;
use crate::invoice::{Company, ExchangeRate, Seller};
use crate::pricing::tax::Tax;
use crate::rejection::{Halt, Rejection};
use crate::storefront::{Identity, StorefrontTable};
use crate::time::Timestamp;
use crate::{detail, table};

table!(
    /// One record. Without it, the shop issues no invoices.
    InvoicingTable: () => Invoicing,
    audit: Whole(|()| "invoice-settings".into()), secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invoicing {
    pub settings: InvoiceSettings,
    /// When invoices were last switched on. Earlier orders may have an invoice from elsewhere, so they get one only on request.
    pub since: Timestamp,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(Invoicing, 1);

/// When an invoice is issued.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum IssueOn {
    /// The shop issues no invoices. Orders that have one still get credit notes.
    #[default]
    Never,
    /// One invoice when the order is paid, or when it ships before that.
    Payment,
    /// One invoice for each shipment.
    Shipment,
}

/// The settings of invoices. The seller's name, address and VAT id are those of the shop's identity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InvoiceSettings {
    pub issue_on: IssueOn,
    /// The start of each invoice's number. `{year}` stands for the year, and makes the numbers start at 1 each year.
    #[schema(example = "INV-{year}-", max_length = 24)]
    pub invoice_prefix: String,
    /// As `invoice_prefix`. If both are the same, invoices and credit notes share one series.
    #[schema(example = "CN-{year}-", max_length = 24)]
    pub credit_note_prefix: String,
    /// Whether test orders get numbers that start with `TEST-`, and stay out of the books.
    pub separate_test_orders: bool,
    /// The seller's national tax number. Required if the shop has no VAT id.
    pub tax_number: Option<String>,
    /// Text for the bottom of each page.
    pub footer: Option<String>,
    /// Why no tax is charged on exempt goods, or by a shop that charges none, such as a small business.
    pub exemption_note: Option<String>,
    /// For how many years after the end of its year an invoice keeps the name and address of an erased customer.
    #[schema(minimum = 1, maximum = 30)]
    pub retention_years: u8,
    /// The rates at which invoices state their tax in the currency of the country that levies it.
    #[serde(with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub exchange_rates: Vec<ExchangeRate>,
    #[serde(with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub company: Company,
}

impl Default for InvoiceSettings {
    fn default() -> Self {
        Self {
            issue_on: IssueOn::Never,
            invoice_prefix: "INV-{year}-".into(),
            credit_note_prefix: "CN-{year}-".into(),
            separate_test_orders: true,
            tax_number: None,
            footer: None,
            exemption_note: None,
            retention_years: 10,
            exchange_rates: Vec::new(),
            company: Company::default(),
        }
    }
}

pub fn invoicing(read: &dyn ReadBytes) -> Result<Invoicing, Fault> {
    Ok(read.get::<InvoicingTable>(&())?.unwrap_or_default())
}

/// Returns the seller and the shop's language, or what is missing.
pub fn seller(
    read: &dyn ReadBytes,
    settings: &InvoiceSettings,
) -> Result<Result<(Seller, String), Rejection>, Fault> {
    let storefront = read.get::<StorefrontTable>(&())?.unwrap_or_default().settings;
    let Identity { address, email, phone, vat_id, .. } = storefront.identity;
    let Some(address) = address else {
        let detail =
            detail!("invoices need the seller's legal name and address: set them in the shop's details");
        return Ok(Err(Rejection::new(Code::Conflict, detail)));
    };
    let vat_id = match vat_id {
        None => read.get::<Tax>(&())?.and_then(|table| table.vat_id),
        known => known,
    };
    if vat_id.is_none() && settings.tax_number.is_none() {
        let detail = detail!(
            "invoices need the seller's VAT id or tax number: set the VAT id in the shop's details, or the tax number in the invoice settings"
        );
        return Ok(Err(Rejection::new(Code::Conflict, detail)));
    }
    let InvoiceSettings { tax_number, footer, exemption_note, company, .. } = settings.clone();
    let trading_name = crate::settings::settings(read)?.store_name;
    let seller = Seller {
        trading_name,
        address,
        email,
        phone,
        vat_id,
        tax_number,
        footer,
        exemption_note,
        registrations: Vec::new(),
        company,
        number_kind: None,
    };
    Ok(Ok((seller, storefront.languages.into_iter().next().unwrap_or_else(|| "en".to_owned()))))
}

/// Rejects a state in which invoices are on and the seller is incomplete. Every command that changes the seller calls it last.
pub(crate) fn check_seller(read: &dyn ReadBytes) -> Result<(), Halt> {
    let settings = invoicing(read)?.settings;
    if settings.issue_on != IssueOn::Never {
        seller(read, &settings)??;
    }
    Ok(())
}
