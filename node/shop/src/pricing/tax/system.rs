//! What countries outside the EU call their taxes and their documents. `docs/countries.md` has the source of each rule, and
//! `defaults.rs` the standard rates.
//!
//! Apply reads this table, and issued documents are rendered with it. So a change needs a new `invoice::Rendering`.

use storage::{Fault, Read, ReadBytes};

use super::{Tax, TaxId, TaxIdKind};
use crate::storefront::StorefrontSettings;

/// A text here is the name of one in the section `[invoice]` of the languages.
#[derive(Debug, PartialEq, Eq)]
pub struct TaxSystem {
    pub country: &'static str,
    /// The name of the national tax in the table's rates.
    pub tax: &'static str,
    /// The texts of the taxes whose names differ by language.
    pub tax_texts: &'static [(&'static str, &'static str)],
    /// The percentage of a reduced rate that the set-up adds.
    pub reduced_rate: Option<&'static str>,
    pub id: TaxIdKind,
    /// A region whose own tax has a number that invoices must show too.
    pub regional_id: Option<(&'static str, TaxIdKind)>,
    /// The texts that head an invoice and a credit note which have tax.
    pub titles: [&'static str; 2],
    /// The currency in which an invoice must state the tax.
    pub tax_currency: Option<&'static str>,
}

static ALL: [TaxSystem; 4] = [
    TaxSystem {
        country: "AU",
        tax: "GST",
        tax_texts: &[],
        reduced_rate: None,
        id: TaxIdKind::Abn,
        regional_id: None,
        titles: ["tax_invoice", "adjustment_note"],
        tax_currency: Some("AUD"),
    },
    TaxSystem {
        country: "CA",
        tax: "GST",
        tax_texts: &[("GST", "ca_gst"), ("HST", "ca_hst"), ("PST", "ca_pst"), ("QST", "ca_qst")],
        reduced_rate: None,
        id: TaxIdKind::GstHst,
        regional_id: Some(("QC", TaxIdKind::Qst)),
        titles: ["invoice", "credit_note"],
        tax_currency: None,
    },
    TaxSystem {
        country: "CH",
        tax: "VAT",
        tax_texts: &[("VAT", "ch_vat")],
        reduced_rate: Some("2.6"),
        id: TaxIdKind::Uid,
        regional_id: None,
        titles: ["invoice", "credit_note"],
        tax_currency: None,
    },
    TaxSystem {
        country: "NZ",
        tax: "GST",
        tax_texts: &[],
        reduced_rate: None,
        id: TaxIdKind::Ird,
        regional_id: None,
        titles: ["tax_invoice", "credit_note"],
        tax_currency: Some("NZD"),
    },
];

impl TaxSystem {
    pub fn of(country: &str) -> Option<&'static Self> {
        ALL.iter().find(|system| system.country == country)
    }

    /// Returns the system of the shop's legal address, or without one that of the tax table's home.
    pub fn of_shop(
        read: &dyn ReadBytes,
        storefront: &StorefrontSettings,
    ) -> Result<Option<&'static Self>, Fault> {
        Ok(match &storefront.identity.address {
            Some(seller) => Self::of(&seller.country),
            None => read.get::<Tax>(&())?.and_then(|table| Self::of(table.home.country())),
        })
    }

    /// Reads one of the country's own tax IDs.
    pub fn read_id(&self, typed: &str) -> Option<TaxId> {
        self.id.read(typed).or_else(|| self.regional_id?.1.read(typed))
    }

    /// Returns whether a text is a valid tax ID in any of these countries.
    pub fn knows_id(typed: &str) -> bool {
        ALL.iter().any(|system| system.read_id(typed).is_some())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::{StorefrontSettings, TaxSystem};
    use crate::pricing::SetTax;
    use crate::testing::Harness;

    #[test]
    fn without_an_address_the_tax_table_decides() {
        let mut harness = Harness::new();
        harness.active_version = crate::VERSIONS.most;
        let table = json!({"home": "AU", "prices_include_tax": true, "rates": [{"area": "AU", "name": "GST", "percent": "10"}]});
        harness.ok(SetTax { table: from_value(table).unwrap() });
        let system = TaxSystem::of_shop(&harness.view(), &StorefrontSettings::default()).unwrap();
        assert_eq!(system, TaxSystem::of("AU"));
    }
}
