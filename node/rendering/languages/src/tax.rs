//! The names of taxes and tax IDs. They depend on a country as well as on the language.

use shop::pricing::tax::{TaxLine, TaxSystem};

use crate::Texts;

impl Texts {
    /// Returns a country's own name for a tax, if it has one: Canada's `GST` is `TPS` in French.
    pub fn national_tax(&self, country: &str, name: &str) -> Option<&str> {
        let system = TaxSystem::of(country)?;
        // The console of 0.4.0 gave this name to the GST of Australia and New Zealand.
        if name == "Tax" && system.tax_texts.is_empty() {
            return Some(system.tax);
        }
        let (_, text) = system.tax_texts.iter().find(|(known, _)| *known == name)?;
        Some(self.get("invoice", text))
    }

    /// Names a tax with its rate: `5% GST`. `translated` is the merchant's name for it, and `text` reads the section `[bill]`.
    pub fn tax_title(
        &self,
        rate: &TaxLine,
        translated: impl FnOnce(&str) -> String,
        text: impl Fn(&str) -> String,
    ) -> String {
        let name = match self.national_tax(rate.area.country(), &rate.name) {
            Some(national) => match translated(&rate.name) {
                own if own != rate.name => own,
                _ => national.to_owned(),
            },
            None if rate.name == "VAT" => text("vat"),
            None => translated(&rate.name),
        };
        let percent = rate.percent.to_string().replace('.', &text("decimal_point"));
        text("rate").replace("{percent}", &percent).replace("{name}", &name)
    }

    /// Replaces the built-in texts that speak of the EU's VAT. The merchant's own stay.
    pub(crate) fn use_tax_system(&mut self, system: &TaxSystem) {
        let tax = self.national_tax(system.country, system.tax).unwrap_or(system.tax);
        let included = self.get("tax", "included").replace(self.get("bill", "vat"), tax);
        let id = self.get("invoice", system.id.label()).to_owned();
        let more = self.say("checkout", "more_with_id", &[("name", &id)]);
        let wrong = self.say("wrong", "tax_id", &[("example", system.id.example())]);
        for (key, text) in [
            ("tax.included", &included),
            ("checkout.more", &more),
            ("field.vat_id", &id),
            ("email.vat_id", &id),
            ("customer.business.vat_id", &id),
            ("wrong.vat_id", &wrong),
            ("customer.business.wrong_vat_id", &wrong),
        ] {
            if let Some(origin) = self.find_key(key).map(|old| old.origin).filter(|origin| !origin.is_own) {
                self.add(key, text.clone(), origin);
            }
        }
    }
}
