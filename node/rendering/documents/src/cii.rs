//! Writes a record as a UN/CEFACT Cross Industry Invoice, in the EN 16931 profile of Factur-X 1.09. Elements are in the
//! order of its schema. `BT-` names a term of EN 16931, and `BR-` one of its rules.

use shop::Money;
use shop::calendar::Date;
use shop::catalog::FilledField;
use shop::invoice::{Buyer, Invoice, Kind, Line, Note, NumberKind, PaymentMeans, Rendering, Seller};
use shop::pricing::Percent;
use shop::user::Address;
use shopnode_theme::format::{self, Escaped};

use crate::Document;
use crate::font::code;
use crate::french::{ADDRESS_SCHEME, French};
use crate::prices::{Prices, rate, rounded};
use crate::taxes::{Category, is_vat_id, reason};
use crate::wording::Wording;

const START: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<rsm:CrossIndustryInvoice xmlns:rsm="urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100" xmlns:ram="urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:100" xmlns:qdt="urn:un:unece:uncefact:data:standard:QualifiedDataType:100" xmlns:udt="urn:un:unece:uncefact:data:standard:UnqualifiedDataType:100">
"#;

/// Why EN 16931 cannot express a record without changing or inventing a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    #[error("EN 16931 allows two decimals, and the currency has three")]
    Decimals,
    #[error("EN 16931 requires the buyer's name and country")]
    Buyer,
    #[error("the tax differs from the net amount times the rate by more than EN 16931 allows")]
    Rounding,
}

/// The lines of one category and rate (BG-23).
struct Breakdown {
    category: Category,
    rate: i64,
    net: i64,
    tax: i64,
    reasons: Vec<String>,
}

pub fn write(document: &Document) -> Result<String, Obstacle> {
    let invoice = &document.invoice;
    let wording = Wording::of(document);
    if invoice.currency.exponent() > 2 {
        return Err(Obstacle::Decimals);
    }
    let buyer = invoice.buyer.as_ref().ok_or(Obstacle::Buyer)?.reveal();
    let country = (buyer.address.as_ref().map(|address| address.country.as_str()))
        .or(invoice.destination.as_deref())
        .or_else(|| vat_country(buyer))
        .ok_or(Obstacle::Buyer)?;
    let cii = Cii {
        invoice,
        wording,
        buyer,
        country,
        breakdowns: breakdowns(wording)?,
        french: French::of(invoice),
    };
    let process = optional("ID", cii.french.as_ref().map(|french| french.process.as_str()));
    let process = ram("BusinessProcessSpecifiedDocumentContextParameter", [process]);
    let guideline =
        ram("GuidelineSpecifiedDocumentContextParameter", [text("ID", "urn:cen.eu:en16931:2017")]);
    let lines = invoice.lines.iter().enumerate().map(|(at, line)| cii.line(at + 1, line)).collect();
    let parts = [
        group("rsm:ExchangedDocumentContext", [process, guideline]),
        cii.document(),
        group("rsm:SupplyChainTradeTransaction", [lines, cii.agreement(), cii.delivery(), cii.settlement()]),
    ];
    Ok(format!("{START}{}</rsm:CrossIndustryInvoice>\n", parts.concat()))
}

fn vat_country(buyer: &Buyer) -> Option<&str> {
    match buyer.vat_id.as_deref().filter(|id| is_vat_id(id))?.get(..2)? {
        "EL" => Some("GR"),
        prefix => Some(prefix),
    }
}

fn breakdowns(wording: Wording<'_>) -> Result<Vec<Breakdown>, Obstacle> {
    let invoice = wording.invoice;
    let mut all = Vec::<Breakdown>::new();
    for group in &invoice.groups {
        let category = Category::of(invoice, group);
        let rate = rate(group);
        let reason = reason(wording, group);
        match all.iter_mut().find(|known| (known.category, known.rate) == (category, rate)) {
            Some(known) => {
                known.net += group.net;
                known.tax += group.tax();
                known.reasons.extend(reason.filter(|reason| !known.reasons.contains(reason)));
            }
            None => {
                let reasons = reason.into_iter().collect();
                all.push(Breakdown { category, rate, net: group.net, tax: group.tax(), reasons });
            }
        }
    }
    // BR-S-09 and BR-CO-17 tolerate less than one major unit, and take a rate below 0.5% for none.
    let hundredths = 10_i128.pow(2 - invoice.currency.exponent());
    let whole = Percent::ALL.millionths();
    let is_tolerated = |part: &Breakdown| {
        let [net, tax] = [part.net, part.tax].map(|amount| i128::from(amount).abs() * hundredths);
        match part.rate {
            0 => tax == 0,
            rate if rate < whole / 200 && tax >= 50 => false,
            rate => (rounded(net * i128::from(rate), whole.into()) - tax).abs() < 100,
        }
    };
    if all.iter().all(is_tolerated) { Ok(all) } else { Err(Obstacle::Rounding) }
}

struct Cii<'a> {
    invoice: &'a Invoice,
    wording: Wording<'a>,
    buyer: &'a Buyer,
    /// The buyer's country.
    country: &'a str,
    breakdowns: Vec<Breakdown>,
    french: Option<French<'a>>,
}

impl Cii<'_> {
    fn buyer_siren(&self) -> Option<&str> {
        self.french.as_ref()?.buyer_siren.as_deref()
    }

    fn has(&self, category: Category) -> bool {
        self.breakdowns.iter().any(|part| part.category == category)
    }

    /// Returns whether the XML has to make up for a missing date of supply.
    fn is_before_supply(&self) -> bool {
        self.invoice.rendering >= Rendering::Fourth && self.invoice.supplied_on.is_none()
    }

    /// Between German parties, BR-FX-EN-04 demands a day of delivery, or else a period and a country. It exempts type 386,
    /// but that announces a final invoice, and none follows.
    fn needs_german_period(&self) -> bool {
        self.is_before_supply() && self.invoice.seller.address.country == "DE" && self.country == "DE"
    }

    fn decimal(&self, amount: i64) -> String {
        format::decimal(Money::new(amount, self.invoice.currency))
    }

    fn amount(&self, name: &str, amount: i64) -> String {
        text(name, &self.decimal(amount))
    }

    fn document(&self) -> String {
        let Self { invoice, wording, .. } = self;
        let note = |content: &str| ram("IncludedNote", [text("Content", content)]);
        let coded = |subject: &str, content: &str| {
            let subject = optional("SubjectCode", (!content.is_empty()).then_some(subject));
            ram("IncludedNote", [text("Content", content), subject])
        };
        // A line has one rate here, so taxes that apply side by side count as their sum, and a note names them.
        let side_by_side = invoice.groups.iter().filter(|group| group.taxes.len() > 1).map(|group| {
            let taxes =
                group.taxes.iter().map(|tax| format!("{}: {}", wording.tax(tax), wording.money(tax.amount)));
            note(&taxes.collect::<Vec<_>>().join("; "))
        });
        let not_shipped = (self.is_before_supply() && invoice.kind == Kind::Invoice)
            .then(|| note(&wording.labelled(wording.get("supplied_on"), wording.get("not_shipped"))));
        let parts = [
            text("ID", &invoice.number),
            text("TypeCode", if invoice.kind == Kind::Invoice { "380" } else { "381" }),
            date("IssueDateTime", "udt", Some(invoice.date)),
            note(if invoice.is_test { wording.get("test") } else { "" }),
            note(wording.reason().unwrap_or_default()),
            not_shipped.unwrap_or_default(),
            side_by_side.collect(),
            note(&FilledField::join(&self.buyer.checkout_fields)),
            note(invoice.seller.footer.as_deref().unwrap_or_default()),
            coded("REG", &wording.company()),
            invoice.notes.iter().map(|national| coded(subject(*national), wording.note(*national))).collect(),
            // BR-FR-20: the invoice goes through the French platforms.
            self.buyer_siren().map(|_| coded("BAR", "B2B")).unwrap_or_default(),
        ];
        group("rsm:ExchangedDocument", parts)
    }

    fn line(&self, number: usize, line: &Line) -> String {
        let Self { invoice, wording, .. } = self;
        let Prices { unit, quantity, discount, amount } = Prices::without_tax(invoice, line);
        let product = [
            optional("SellerAssignedID", line.sku.as_ref().map(|sku| sku.as_str())),
            text("Name", &wording.item(line)),
            text("Description", &line.options),
        ];
        let price = unit.complete(self.decimal(unit.minor), invoice.currency, ".");
        let tax = invoice.groups.get(usize::from(line.group)).map(|group| {
            let category = Category::of(invoice, group);
            let parts = [
                text("TypeCode", "VAT"),
                text("CategoryCode", category.code()),
                percent(category, rate(group)),
            ];
            ram("ApplicableTradeTax", parts)
        });
        let allowance = (discount != 0).then(|| {
            let parts = [
                ram("ChargeIndicator", [element("udt:Indicator", "", "false")]),
                self.amount("ActualAmount", discount),
                text("ReasonCode", "95"),
                text("Reason", wording.get("discount")),
            ];
            ram("SpecifiedTradeAllowanceCharge", parts)
        });
        let sum =
            ram("SpecifiedTradeSettlementLineMonetarySummation", [self.amount("LineTotalAmount", amount)]);
        // BT-127. A line has at most one note.
        let note =
            ram("IncludedNote", [text("Content", &FilledField::join(invoice.line_fields(number - 1)))]);
        let parts = [
            ram("AssociatedDocumentLineDocument", [text("LineID", &number.to_string()), note]),
            ram("SpecifiedTradeProduct", product),
            ram(
                "SpecifiedLineTradeAgreement",
                [ram("NetPriceProductTradePrice", [text("ChargeAmount", &price)])],
            ),
            // C62 is "one" in UN/ECE Recommendation 20.
            ram(
                "SpecifiedLineTradeDelivery",
                [element("ram:BilledQuantity", r#" unitCode="C62""#, &quantity.to_string())],
            ),
            ram(
                "SpecifiedLineTradeSettlement",
                [tax.unwrap_or_default(), allowance.unwrap_or_default(), sum],
            ),
        ];
        ram("IncludedSupplyChainTradeLineItem", parts)
    }

    fn agreement(&self) -> String {
        let order = text("IssuerAssignedID", &self.invoice.order_number.to_string());
        let purchase_order = optional("IssuerAssignedID", self.buyer.purchase_order.as_deref());
        ram(
            "ApplicableHeaderTradeAgreement",
            [
                self.seller(),
                self.buyer(),
                ram("SellerOrderReferencedDocument", [order]),
                ram("BuyerOrderReferencedDocument", [purchase_order]),
            ],
        )
    }

    /// BR-O-02 forbids VAT ids on a document that is out of scope.
    fn vat_id<'a>(&self, id: Option<&'a str>) -> Option<&'a str> {
        id.filter(|id| is_vat_id(id) && !self.has(Category::OutOfScope))
    }

    fn seller(&self) -> String {
        let Seller { trading_name, address, email, phone, vat_id, tax_number, company, number_kind, .. } =
            &self.invoice.seller;
        // There is room for one number of each kind (BT-31, BT-32), and those under which the tax is charged come first.
        let local = || self.invoice.seller.registrations.iter();
        let national =
            local().find(|known| known.area.region().is_empty()).map(|known| known.number.as_str());
        let other = local().map(|known| known.number.as_str()).rfind(|number| !is_vat_id(number));
        let any_id = national.or(vat_id.as_deref());
        let tax_number = other.or(tax_number.as_deref());
        let vat_id = self.vat_id(any_id);
        let contact = [
            ram("TelephoneUniversalCommunication", [optional("CompleteNumber", phone.as_deref())]),
            ram("EmailURIUniversalCommunication", [optional("URIID", email.as_deref())]),
        ];
        let parts = [
            // BR-CO-26: without a VAT id, something else must identify the seller.
            optional("ID", any_id.or(tax_number).filter(|_| vat_id.is_none())),
            text("Name", name(address)),
            ram(
                "SpecifiedLegalOrganization",
                [
                    company_number(*number_kind, company.number.as_deref()),
                    text("TradingBusinessName", trading_name),
                ],
            ),
            ram("DefinedTradeContact", contact),
            postal(Some(address), &address.country),
            electronic(self.french.as_ref().map(|french| french.seller_siren), email.as_deref()),
            registration("VA", vat_id),
            registration("FC", tax_number.or(any_id.filter(|id| !is_vat_id(id)))),
        ];
        ram("SellerTradeParty", parts)
    }

    fn buyer(&self) -> String {
        let Buyer { email, company, vat_id, address, .. } = self.buyer;
        let name = company.as_deref().or(address.as_ref().map(name)).unwrap_or(email);
        let person = address.as_ref().map(|address| address.name.as_str()).filter(|person| *person != name);
        let parts = [
            text("Name", name),
            ram("SpecifiedLegalOrganization", [company_number(Some(NumberKind::Siren), self.buyer_siren())]),
            ram("DefinedTradeContact", [optional("PersonName", person)]),
            postal(address.as_ref(), self.country),
            electronic(self.buyer_siren(), Some(email)),
            registration("VA", self.vat_id(vat_id.as_deref())),
        ];
        ram("BuyerTradeParty", parts)
    }

    fn delivery(&self) -> String {
        let ship_to = match &self.buyer.shipping_address {
            Some(address) => text("Name", name(address)) + &postal(Some(address), &address.country),
            // BR-IC-12 demands a country even if the buyer collects the goods. It is the one that taxes the acquisition.
            None if self.has(Category::IntraCommunity) => {
                postal(None, vat_country(self.buyer).unwrap_or(self.country))
            }
            None if self.needs_german_period() => postal(None, self.country),
            None => String::new(),
        };
        let supplied = ram(
            "ActualDeliverySupplyChainEvent",
            [date("OccurrenceDateTime", "udt", self.invoice.supplied_on)],
        );
        let content = ram("ShipToTradeParty", [ship_to]) + &supplied;
        // The schema requires it even if it is empty.
        format!("<ram:ApplicableHeaderTradeDelivery>{content}</ram:ApplicableHeaderTradeDelivery>\n")
    }

    fn settlement(&self) -> String {
        let Self { invoice, wording, .. } = self;
        let total = invoice.total().amount;
        let open = invoice.open_amount();
        let currency = invoice.currency.as_str();
        // A payment on account makes tax chargeable (BT-7). Only one breakdown may have that date (CII-SR-461).
        let first_taxed = self.breakdowns.iter().position(|part| part.tax != 0);
        let taxes = self.breakdowns.iter().enumerate().map(|(at, part)| {
            let tax_point = invoice.prepaid_on.filter(|_| first_taxed == Some(at));
            let parts = [
                self.amount("CalculatedAmount", part.tax),
                text("TypeCode", "VAT"),
                text("ExemptionReason", &part.reasons.join(" ")),
                self.amount("BasisAmount", part.net),
                text("CategoryCode", part.category.code()),
                optional("ExemptionReasonCode", part.category.reason_code()),
                ram("TaxPointDate", [date_string("udt:DateString", tax_point)]),
                percent(part.category, part.rate),
            ];
            ram("ApplicableTradeTax", parts)
        });
        // BR-IC-11 demands a day of delivery or a period. Before the shipment, there is only the time since the order.
        let needs_period = self.has(Category::IntraCommunity) && invoice.supplied_on.is_none();
        let period = (needs_period || self.needs_german_period()).then(|| {
            let start = date("StartDateTime", "udt", Some(invoice.ordered_on.min(invoice.date)));
            ram("BillingSpecifiedPeriod", [start, date("EndDateTime", "udt", Some(invoice.date))])
        });
        // BR-FR-CO-07 forbids a day before the invoice's own, which the replacement of an overdue invoice has.
        let may_be_overdue = self.french.as_ref().is_none_or(|french| french.is_paid);
        let terms = [
            optional("Description", wording.terms().as_deref()),
            date(
                "DueDateDateTime",
                "udt",
                invoice.due_on.filter(|day| may_be_overdue || *day >= invoice.date),
            ),
        ];
        let local_tax = invoice.local_tax();
        let sums = [
            self.amount("LineTotalAmount", invoice.net()),
            self.amount("TaxBasisTotalAmount", invoice.net()),
            tax_total(Money::new(invoice.tax(), invoice.currency)),
            local_tax.map(tax_total).unwrap_or_default(),
            self.amount("GrandTotalAmount", total),
            self.amount("TotalPrepaidAmount", total - open),
            self.amount("DuePayableAmount", open),
        ];
        let corrected = invoice.corrects.iter().chain(&invoice.replaces).map(|earlier| {
            let issued = date("FormattedIssueDateTime", "qdt", Some(earlier.date));
            ram("InvoiceReferencedDocument", [text("IssuerAssignedID", &earlier.number), issued])
        });
        let reference = (invoice.authorized == 0 || open > 0).then(|| invoice.order_number.to_string());
        let parts = [
            optional("PaymentReference", reference.as_deref()),
            optional("TaxCurrencyCode", local_tax.as_ref().map(|tax| tax.currency.as_str())),
            text("InvoiceCurrencyCode", currency),
            invoice.payment_means.as_ref().map(payment_means).unwrap_or_default(),
            taxes.collect(),
            period.unwrap_or_default(),
            ram("SpecifiedTradePaymentTerms", terms),
            ram("SpecifiedTradeSettlementHeaderMonetarySummation", sums),
            corrected.collect(),
        ];
        ram("ApplicableHeaderTradeSettlement", parts)
    }
}

/// BT-110, or BT-111 in the local currency.
fn tax_total(tax: Money) -> String {
    element("ram:TaxTotalAmount", &format!(r#" currencyID="{}""#, tax.currency), &format::decimal(tax))
}

/// BG-16, with the codes of UNTDID 4461.
fn payment_means(means: &PaymentMeans) -> String {
    let (code, payee) = match means {
        PaymentMeans::Other => ("1", String::new()),
        PaymentMeans::Cash => ("10", String::new()),
        PaymentMeans::Online => ("68", String::new()),
        PaymentMeans::Transfer(account) => {
            // BT-84 is the IBAN, or else the national numbers.
            let national = Vec::from_iter(account.national_numbers().map(|(_, value)| value)).join(" ");
            let holder = text("AccountName", &account.holder);
            let parts = match account.iban.as_str() {
                "" => [holder, text("ProprietaryID", &national)],
                iban => [text("IBANID", iban), holder],
            };
            let bic = optional("BICID", account.bic.as_deref());
            let bank = ram("PayeeSpecifiedCreditorFinancialInstitution", [bic]);
            ("30", ram("PayeePartyCreditorFinancialAccount", parts) + &bank)
        }
    };
    ram("SpecifiedTradeSettlementPaymentMeans", [text("TypeCode", code), payee])
}

fn name(address: &Address) -> &str {
    address.company.as_deref().unwrap_or(&address.name)
}

fn postal(address: Option<&Address>, country: &str) -> String {
    let part = |name, part: fn(&Address) -> Option<&str>| optional(name, address.and_then(part));
    let parts = [
        part("PostcodeCode", |address| address.postal_code.as_deref()),
        part("LineOne", |address| Some(&address.line1)),
        part("LineTwo", |address| address.line2.as_deref()),
        part("LineThree", |address| address.district.as_deref()),
        part("CityName", |address| Some(&address.city)),
        // EN 16931 has its own code for Kosovo.
        text("CountryID", if country == "XK" { "1A" } else { country }),
        part("CountrySubDivisionName", |address| address.region.as_deref()),
    ];
    ram("PostalTradeAddress", parts)
}

/// BT-34 or BT-49.
fn electronic(siren: Option<&str>, email: Option<&str>) -> String {
    let (scheme, address) = siren.map_or(("EM", email.unwrap_or_default()), |siren| (ADDRESS_SCHEME, siren));
    ram("URIUniversalCommunication", [element("ram:URIID", &format!(r#" schemeID="{scheme}""#), address)])
}

/// BT-30 or BT-47, with its scheme in ISO 6523 if it has one.
fn company_number(kind: Option<NumberKind>, number: Option<&str>) -> String {
    let scheme = match kind {
        Some(NumberKind::Siren) => r#" schemeID="0002""#,
        Some(NumberKind::Kvk) => r#" schemeID="0106""#,
        Some(NumberKind::Krs | NumberKind::Rea) | None => "",
    };
    element("ram:ID", scheme, number.unwrap_or_default())
}

/// BT-21, from UNTDID 4451.
fn subject(note: Note) -> &'static str {
    match note {
        Note::Goods | Note::Services | Note::GoodsAndServices => "AAI",
        Note::LatePayment => "PMD",
        Note::RecoveryCosts => "PMT",
        Note::EarlyPayment => "AAB",
    }
}

fn registration(scheme: &str, id: Option<&str>) -> String {
    ram(
        "SpecifiedTaxRegistration",
        [element("ram:ID", &format!(r#" schemeID="{scheme}""#), id.unwrap_or_default())],
    )
}

/// BR-O-05: what is out of scope has no rate.
fn percent(category: Category, millionths: i64) -> String {
    let digits = format!("{}.{:04}", millionths / 10_000, millionths % 10_000);
    let rate = digits.trim_end_matches('0').trim_end_matches('.');
    optional("RateApplicablePercent", (category != Category::OutOfScope).then_some(rate))
}

fn date(name: &str, prefix: &str, date: Option<Date>) -> String {
    ram(name, [date_string(&format!("{prefix}:DateTimeString"), date)])
}

fn date_string(name: &str, date: Option<Date>) -> String {
    let digits = date.map(|date| date.to_string().replace('-', "")).unwrap_or_default();
    element(name, r#" format="102""#, &digits)
}

fn optional(name: &str, value: Option<&str>) -> String {
    text(name, value.unwrap_or_default())
}

fn text(name: &str, value: &str) -> String {
    prefixed_element("ram:", name, "", value)
}

fn ram<const N: usize>(name: &str, children: [String; N]) -> String {
    prefixed_group("ram:", name, &children)
}

fn group<const N: usize>(name: &str, children: [String; N]) -> String {
    prefixed_group("", name, &children)
}

fn element(name: &str, attributes: &str, value: &str) -> String {
    prefixed_element("", name, attributes, value)
}

/// Returns an element with elements in it. Empty elements are not allowed, so without children it returns nothing.
fn prefixed_group(prefix: &str, name: &str, children: &[String]) -> String {
    let length: usize = children.iter().map(String::len).sum();
    if length == 0 {
        return String::new();
    }
    let mut xml = String::with_capacity(length + 2 * (prefix.len() + name.len()) + "<>\n</>\n".len());
    xml.extend(["<", prefix, name, ">\n"]);
    xml.extend(children.iter().map(String::as_str));
    xml.extend(["</", prefix, name, ">\n"]);
    xml
}

/// Returns an element with a text in it, or nothing if the text is blank.
fn prefixed_element(prefix: &str, name: &str, attributes: &str, value: &str) -> String {
    if value.trim_matches([' ', '\t', '\n', '\r']).is_empty() {
        return String::new();
    }
    let is_plain =
        |byte: u8| matches!(byte, b' '..=b'~') && !matches!(byte, b'&' | b'<' | b'>' | b'"' | b'\'');
    let changed = (!value.bytes().all(is_plain)).then(|| escaped(value));
    ["<", prefix, name, attributes, ">", changed.as_deref().unwrap_or(value), "</", prefix, name, ">\n"]
        .concat()
}

/// Returns a text as the content of an element.
pub fn escaped(text: &str) -> String {
    let escaped = Escaped(&allowed_in_xml(text)).to_string();
    // A parser would read a literal carriage return as a line feed.
    if escaped.contains('\r') { escaped.replace('\r', "&#13;") } else { escaped }
}

/// Replaces the characters that XML 1.0 (section 2.2) forbids with their codes.
pub fn allowed_in_xml(text: &str) -> String {
    let mut allowed = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'.. => allowed.push(c),
            _ => allowed.push_str(&code(c)),
        }
    }
    allowed
}
