//! What a customer still has to pay outside the shop, and how.

use qrcode::render::svg;
use qrcode::{EcLevel, QrCode};
use serde::Serialize;
use shop::order::Order;
use shop::payment::offline::{BankAccount, OfflineKind, OfflineMethod};
use shop::settings::Settings;
use shop::{Currency, Money, Timestamp};
use shopnode_api_types::country::Country;

use crate::{Frame, format};

/// The limits of EPC069-12.
const MAX_QR_BYTES: usize = 331;
const MAX_QR_CENTS: i64 = 99_999_999_999;
/// The countries of the IBANs that a SEPA transfer reaches outside the EEA (EPC409-09). Their codes must have the BIC.
const SEPA_OUTSIDE_EEA: [&str; 12] = ["AD", "AL", "CH", "GB", "GI", "MC", "MD", "ME", "MK", "RS", "SM", "VA"];

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PaymentDue {
    /// `kind` and `title` are `None` for a manual payment without a method.
    pub kind: Option<OfflineKind>,
    pub title: Option<String>,
    pub instructions: Option<String>,
    pub amount: Money,
    pub pay_by: Option<Timestamp>,
    /// Its IBAN is in groups of four.
    pub account: Option<BankAccount>,
    /// The label and the value of the account's national numbers, such as the sort code.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub national_numbers: Vec<(String, String)>,
    /// What the customer quotes with the payment.
    pub reference: String,
    /// A data URL of a QR code that fills in the transfer in a banking app. Only for a SEPA transfer.
    pub qr: Option<String>,
}

impl PaymentDue {
    /// Returns `None` unless an offline payment is due.
    pub fn of(frame: &Frame, settings: &Settings, order: &Order) -> Option<PaymentDue> {
        let amount = order.manual_payment_due()?;
        let (_, attempt) = order.open_attempt()?;
        // While the method exists, a corrected account also reaches the orders that are not paid yet.
        let terms = attempt.offline.as_deref().map(|kept| {
            let is_it =
                |method: &&OfflineMethod| method.id.as_str() == attempt.method && method.kind == kept.kind;
            settings.offline_methods.iter().find(is_it).map_or_else(|| kept.clone(), OfflineMethod::terms)
        });
        let terms = terms.as_ref();
        let instructions = terms.map_or(&settings.payment_instructions, |terms| &terms.instructions);
        let account = terms.and_then(|terms| terms.account.as_ref());
        let reference = order.number.to_string();
        Some(PaymentDue {
            kind: terms.map(|terms| terms.kind),
            title: terms.map(|terms| frame.translate(&terms.title)),
            instructions: instructions.as_deref().map(|text| frame.translate(text)),
            amount,
            pay_by: order.pay_by(),
            account: account.map(|account| BankAccount { iban: grouped(&account.iban), ..account.clone() }),
            national_numbers: (account.iter().flat_map(|account| account.national_numbers()))
                .map(|(name, value)| (frame.texts.get("bank", name).to_owned(), value.to_owned()))
                .collect(),
            qr: account
                .filter(|account| !account.iban.is_empty())
                .and_then(|account| qr_code(&transfer(account, amount, &reference)?)),
            reference,
        })
    }
}

fn grouped(iban: &str) -> String {
    iban.as_bytes().chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" ")
}

/// Writes a SEPA credit transfer as in version 002 of the European Payments Council's EPC069-12: in UTF-8, without a
/// purpose code, and with an unstructured reference.
fn transfer(account: &BankAccount, amount: Money, reference: &str) -> Option<String> {
    let BankAccount { holder, iban, bic, .. } = account;
    let country = Country::read(iban.get(..2)?).ok()?;
    if !(country.is_in_eea || bic.is_some() && SEPA_OUTSIDE_EEA.contains(&country.code)) {
        return None;
    }
    let bic = bic.as_deref().unwrap_or_default();
    let euros = format::decimal(amount);
    let text = format!("BCD\n002\n1\nSCT\n{bic}\n{holder}\n{iban}\nEUR{euros}\n\n\n{reference}");
    (amount.currency == Currency::EUR && amount.amount <= MAX_QR_CENTS && text.len() <= MAX_QR_BYTES)
        .then_some(text)
}

fn qr_code(text: &str) -> Option<String> {
    let code = QrCode::with_error_correction_level(text, EcLevel::M).ok()?;
    let image = code.render::<svg::Color>().module_dimensions(4, 4).build();
    Some(format!("data:image/svg+xml,{}", format::encoded(&image)))
}

#[cfg(test)]
mod tests {
    use shop::payment::offline::BankAccount;
    use shop::{Currency, Money};

    use super::{qr_code, transfer};

    #[test]
    fn only_a_transfer_in_euros_has_a_qr_code() {
        let account = BankAccount {
            holder: "Müller".into(),
            iban: "DE02120300000000202051".into(),
            ..BankAccount::default()
        };
        let text = transfer(&account, Money::new(123_405, Currency::EUR), "1001").unwrap();
        assert_eq!(text, "BCD\n002\n1\nSCT\n\nMüller\nDE02120300000000202051\nEUR1234.05\n\n\n1001");
        assert!(qr_code(&text).unwrap().starts_with("data:image/svg+xml,%3C"));
        assert_eq!(transfer(&account, Money::new(100, "CHF".parse().unwrap()), "1001"), None);
    }

    #[test]
    fn an_account_outside_the_eea_needs_sepa_and_a_bic() {
        for (iban, bic, has_code) in [
            ("NO9386011117947", None, true),
            ("CH9300762011623852957", None, false),
            ("CH9300762011623852957", Some("UBSWCHZH80A"), true),
            ("GB29NWBK60161331926819", None, false),
            ("TR330006100519786457841326", Some("TGBATRIS"), false),
            ("", Some("CHASUS33"), false),
        ] {
            let account =
                BankAccount { iban: iban.into(), bic: bic.map(Into::into), ..BankAccount::default() };
            assert_eq!(
                transfer(&account, Money::new(100, Currency::EUR), "1").is_some(),
                has_code,
                "{iban} {bic:?}"
            );
        }
    }
}
