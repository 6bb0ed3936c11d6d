//! What France's rules for e-invoices between businesses add to EN 16931. `BR-FR-` names a rule of their Schematron.

use shop::invoice::{Invoice, Kind, Note, NumberKind};

/// The scheme of an electronic address that starts with a SIREN (BR-FR-21).
pub const ADDRESS_SCHEME: &str = "0225";

pub struct French<'a> {
    /// BT-23: `B` for goods, `S` for services or `M` for both, then `2` if the invoice is paid, and else `1` (BR-FR-08).
    pub process: String,
    pub is_paid: bool,
    pub seller_siren: &'a str,
    /// `None` for a business abroad, and for one that has given no VAT id.
    pub buyer_siren: Option<String>,
}

impl<'a> French<'a> {
    /// Returns `None` unless the document is from a French seller to a business.
    pub fn of(invoice: &'a Invoice) -> Option<Self> {
        let seller = &invoice.seller;
        let seller_siren =
            seller.company.number.as_deref().filter(|_| seller.number_kind == Some(NumberKind::Siren))?;
        let supply = invoice.notes.iter().find_map(|note| match note {
            Note::Goods => Some('B'),
            Note::Services => Some('S'),
            Note::GoodsAndServices => Some('M'),
            Note::LatePayment | Note::RecoveryCosts | Note::EarlyPayment => None,
        })?;
        let is_paid = invoice.kind == Kind::Invoice && invoice.open_amount() == 0;
        let buyer_siren = invoice.buyer.as_ref().and_then(|buyer| buyer.reveal().siren());
        Some(Self {
            process: format!("{supply}{}", 1 + u8::from(is_paid)),
            is_paid,
            seller_siren,
            buyer_siren,
        })
    }
}
