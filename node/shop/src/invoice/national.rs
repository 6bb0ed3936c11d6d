//! What the seller's own country asks of a document: the entry in its business register, and notes for business buyers.
//!
//! A document records what applied when it was issued. Apply reads [`COUNTRIES`], so a change of it needs a gate.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::invoice::{Buyer, Invoice, Kind, Rendering, Warning};
use crate::pricing::tax::TaxSystem;

/// The countries that have a name for the company number, or notes. The overseas departments have France's commercial law.
const COUNTRIES: [(&str, NumberKind, &[Note]); 4] = [
    // Code de commerce, Articles L441-9 and R123-237; Code général des impôts, annexe II, Article 242 nonies A.
    ("FR GF GP MQ RE YT", NumberKind::Siren, &[Note::LatePayment, Note::RecoveryCosts, Note::EarlyPayment]),
    ("IT", NumberKind::Rea, &[]),
    ("NL", NumberKind::Kvk, &[]),
    ("PL", NumberKind::Krs, &[]),
];

/// The seller's entry in the business register. Each page of a document shows what is set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = InvoiceCompany)]
pub struct Company {
    /// Such as the SIREN, or the KVK, KRS, REA or HRB number. A French VAT id already contains the SIREN.
    #[schema(max_length = 40)]
    pub number: Option<String>,
    /// The register, as documents show it.
    #[schema(max_length = 160, example = "RCS Lyon")]
    pub register: Option<String>,
    #[schema(max_length = 60, example = "SAS")]
    pub legal_form: Option<String>,
    #[schema(max_length = 60, example = "10 000 €")]
    pub share_capital: Option<String>,
    #[schema(max_length = 160)]
    pub registered_office: Option<String>,
    #[schema(max_length = 160)]
    pub directors: Option<String>,
}

/// A company number that has the same name in every language. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NumberKind {
    Siren,
    Kvk,
    Krs,
    Rea,
}

/// A sentence that the seller's country requires. The language's file has its text. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = InvoiceNote)]
pub enum Note {
    Goods,
    Services,
    GoodsAndServices,
    LatePayment,
    RecoveryCosts,
    EarlyPayment,
}

impl NumberKind {
    pub fn of(country: &str) -> Option<Self> {
        rules(country).map(|(kind, _)| kind)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Siren => "SIREN",
            Self::Kvk => "KVK",
            Self::Krs => "KRS",
            Self::Rea => "REA",
        }
    }

    /// `None` if it has no fixed form.
    pub const fn digits(self) -> Option<usize> {
        match self {
            Self::Siren => Some(9),
            Self::Kvk => Some(8),
            Self::Krs => Some(10),
            Self::Rea => None,
        }
    }

    /// Returns the number without separators, or `None` if it cannot be one of this kind.
    pub fn read(self, typed: &str) -> Option<String> {
        let Some(count) = self.digits() else { return Some(typed.to_owned()) };
        let number = typed.replace([' ', '\u{a0}', '\u{202f}', '.'], "");
        let has_form = number.len() == count && number.bytes().all(|byte| byte.is_ascii_digit());
        (has_form && (self != Self::Siren || passes_luhn(&number))).then_some(number)
    }
}

impl Buyer {
    pub fn is_business(&self) -> bool {
        let address = self.address.as_ref();
        self.vat_id.is_some() || self.company.is_some() || address.is_some_and(|it| it.company.is_some())
    }

    /// Returns the SIREN of a business in France. Monaco's VAT ids start with `FR` too, but contain none.
    pub fn siren(&self) -> Option<String> {
        let is_french = self.address.as_ref().is_none_or(|address| address.country != "MC");
        siren_in(self.vat_id.as_deref().filter(|_| is_french)?)
    }
}

impl Invoice {
    /// Returns the rules of the seller's country, if the document follows them.
    pub fn tax_system(&self) -> Option<&'static TaxSystem> {
        TaxSystem::of(&self.seller.address.country).filter(|_| self.rendering >= Rendering::Third)
    }

    /// Returns the name of the text that heads the document.
    pub fn title_text(&self) -> &'static str {
        // A sale without tax, such as by a seller who is not registered, has no tax invoice.
        let has_tax = self.groups.iter().any(|group| group.tax() != 0);
        match self.tax_system().filter(|_| has_tax) {
            Some(system) => system.titles[usize::from(self.kind == Kind::CreditNote)],
            None => self.kind.as_str(),
        }
    }

    /// Adds the kind of the seller's number and, for a business, the notes. `supply` says what is sold: it is the first note.
    pub fn add_national<E>(
        &mut self,
        is_business: bool,
        supply: impl FnOnce() -> Result<Note, E>,
    ) -> Result<(), E> {
        let seller = &mut self.seller;
        seller.number_kind = None;
        let Some((kind, notes)) = rules(&seller.address.country) else { return Ok(()) };
        let number = match &seller.company.number {
            Some(typed) => kind.read(typed),
            None => seller.vat_id.as_deref().filter(|_| kind == NumberKind::Siren).and_then(siren_in),
        };
        if number.is_some() {
            seller.company.number = number;
            seller.number_kind = Some(kind);
        }
        if is_business && !notes.is_empty() {
            self.notes = [&[supply()?], notes].concat();
            if self.kind == Kind::Invoice && self.seller.number_kind.is_none() {
                self.warnings.push(Warning::MissingCompanyNumber);
            }
        }
        Ok(())
    }
}

fn rules(country: &str) -> Option<(NumberKind, &'static [Note])> {
    let found = COUNTRIES.iter().find(|(codes, ..)| codes.split(' ').any(|code| code == country));
    found.map(|(_, kind, notes)| (*kind, *notes))
}

/// A French VAT id is `FR`, two check characters and the SIREN.
fn siren_in(vat_id: &str) -> Option<String> {
    NumberKind::Siren.read(vat_id.replace(' ', "").strip_prefix("FR")?.get(2..)?)
}

fn passes_luhn(digits: &str) -> bool {
    let weighted = digits.bytes().rev().zip([1, 2].into_iter().cycle());
    let products = weighted.map(|(digit, weight)| u32::from(digit - b'0') * weight);
    products.map(|product| product / 10 + product % 10).sum::<u32>().is_multiple_of(10)
}
