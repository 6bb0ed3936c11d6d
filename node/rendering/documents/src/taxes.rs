//! Why a group of lines has no tax: in words, and as a VAT category of EN 16931. The articles are those of the VAT
//! Directive, 2006/112/EC, whose Article 226 (points 11 and 11a) demands the mention.

use shop::invoice::{Invoice, TaxGroup};
use shop::pricing::tax::TaxReason;

use crate::prices::rate;
use crate::wording::Wording;

/// The sellers whose documents cite the Directive for exports and gift cards.
const EU: &str = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MC MT NL PL PT RO SE SI SK";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Category {
    Standard,
    Zero,
    Exempt,
    ReverseCharge,
    IntraCommunity,
    Export,
    OutOfScope,
}

impl Category {
    /// Returns the most specific category whose rules the document meets. `Exempt` has the same wording and fewer rules.
    pub fn of(invoice: &Invoice, group: &TaxGroup) -> Self {
        let has_seller_id = invoice.seller.vat_id.as_deref().is_some_and(is_vat_id);
        let buyer_id = invoice.buyer.as_ref().and_then(|buyer| buyer.reveal().vat_id.as_deref());
        let has_buyer_id = buyer_id.is_some_and(is_vat_id);
        let is_out_of_scope = |group: &TaxGroup| match group.reason {
            Some(TaxReason::GiftCard | TaxReason::NotRegistered) => true,
            None => invoice.seller.exemption_note.is_none() && group.taxes.is_empty(),
            Some(_) => false,
        };
        match group.reason {
            _ if rate(group) > 0 => Self::Standard,
            // BR-O-11: it cannot stand beside another category.
            _ if invoice.groups.iter().all(is_out_of_scope) => Self::OutOfScope,
            // BR-AE-02, BR-IC-02 and BR-G-02.
            Some(TaxReason::ReverseCharge) if has_buyer_id => Self::ReverseCharge,
            Some(TaxReason::IntraCommunitySupply) if has_seller_id && has_buyer_id => Self::IntraCommunity,
            Some(TaxReason::Export) if has_seller_id && is_in_eu(invoice) => Self::Export,
            _ if exemption(invoice, group).is_none() => Self::Zero,
            _ => Self::Exempt,
        }
    }

    /// Returns its code in UNTDID 5305.
    pub fn code(self) -> &'static str {
        match self {
            Self::Standard => "S",
            Self::Zero => "Z",
            Self::Exempt => "E",
            Self::ReverseCharge => "AE",
            Self::IntraCommunity => "K",
            Self::Export => "G",
            Self::OutOfScope => "O",
        }
    }

    /// Returns its code in the VATEX list.
    pub fn reason_code(self) -> Option<&'static str> {
        match self {
            Self::Standard | Self::Zero | Self::Exempt => None,
            Self::ReverseCharge => Some("VATEX-EU-AE"),
            Self::IntraCommunity => Some("VATEX-EU-IC"),
            Self::Export => Some("VATEX-EU-G"),
            Self::OutOfScope => Some("VATEX-EU-O"),
        }
    }
}

/// Returns whether an id starts with a country, as BR-CO-09 demands.
pub fn is_vat_id(id: &str) -> bool {
    id.get(..2).is_some_and(|prefix| match prefix {
        "EL" | "XI" => true,
        "XK" => false,
        _ => shop::input::country(prefix) == Some(prefix),
    })
}

fn is_in_eu(invoice: &Invoice) -> bool {
    EU.split(' ').any(|member| member == invoice.seller.address.country)
}

/// Says why no tax is charged. `None`: the group has a rate, which may be zero.
pub fn reason(wording: Wording<'_>, group: &TaxGroup) -> Option<String> {
    let (name, note) = exemption(wording.invoice, group)?;
    Some(note.unwrap_or(wording.get(name)).to_owned())
}

/// Returns the name of the reason's text, and the seller's own note if that takes its place.
fn exemption<'a>(invoice: &'a Invoice, group: &TaxGroup) -> Option<(&'static str, Option<&'a str>)> {
    let note = invoice.seller.exemption_note.as_deref();
    let name = match group.reason {
        _ if rate(group) > 0 => return None,
        Some(TaxReason::IntraCommunitySupply) => "no_tax_intra_community",
        Some(TaxReason::ReverseCharge) => "no_tax_reverse_charge",
        // The record does not say whether a line is for goods or for a service.
        Some(TaxReason::Export) if is_in_eu(invoice) => "no_tax_export_from_eu",
        Some(TaxReason::Export) => "no_tax_export",
        Some(TaxReason::GiftCard) if is_in_eu(invoice) => "no_tax_gift_card_in_eu",
        Some(TaxReason::GiftCard) => "no_tax_gift_card",
        Some(TaxReason::NotRegistered) => "no_tax_not_registered",
        Some(TaxReason::ExemptCustomer) => "no_tax_exempt_customer",
        Some(TaxReason::ExemptGoods) => return Some(("no_tax_exempt_goods", note)),
        Some(TaxReason::ZeroRated) => return None,
        _ if !group.taxes.is_empty() => return None,
        None | Some(TaxReason::NoRate) => return Some(("no_tax", note)),
        Some(TaxReason::Destination | TaxReason::Origin | TaxReason::OutsideProvider) => "no_tax",
    };
    Some((name, None))
}
