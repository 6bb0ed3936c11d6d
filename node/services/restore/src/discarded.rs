//! Lists the settings and the content that return to the restored moment.

use serde::Serialize;
use shop::audit::Trail;
use shop::catalog::Products;
use shop::ids::{OrderId, ProductId};
use shop::settings::{Hidden, settings};
use shop::storefront::storefront;
use shop::user::{Customer, Customers};
use shop::{email, invoice, returns};
use storage::{Fault, Read, Span, View};

use super::access::each_changed;
use super::later::Later;
use super::report::{Section, changed_fields};
use super::rules::Revocable;

impl Later {
    pub fn list_settings(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let shop = self.list_fields("shop", settings(then)?, &settings(end)?);
        if shop.hidden_from_public != Hidden::Nothing && shop.wholesale_groups.is_empty() {
            self.report.note(Section::Emptied, "wholesale groups", "no customer can see prices or order");
        }
        let first = storefront(then)?.settings;
        let last = storefront(end)?.settings;
        let kept = self.list_fields("storefront", first.clone(), &last);
        if kept.order_emails.is_empty() && !first.order_emails.is_empty() && !last.order_emails.is_empty() {
            self.report.note(Section::Emptied, "order emails", "nobody is told of new orders");
        }
        if kept.identity.email != first.identity.email {
            self.report.note(Section::Emptied, "contact email", "nobody is told of returns and withdrawals");
        }
        self.list_fields(
            "email",
            email::email_settings(then)?.settings,
            &email::email_settings(end)?.settings,
        );
        self.list_fields("invoices", invoice::invoicing(then)?.settings, &invoice::invoicing(end)?.settings);
        self.list_fields("returns", returns::settings(then)?.settings, &returns::settings(end)?.settings);
        Ok(())
    }

    /// Returns the settings that the restored shop gets.
    fn list_fields<T: Revocable + Serialize>(&mut self, subject: &str, mut restored: T, later: &T) -> T {
        restored.keep_revocations(later);
        for field in changed_fields(&restored, later) {
            self.report.add(Section::Settings, subject, field);
        }
        restored
    }

    pub fn list_groups(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let group = |customer: Customer| customer.personal?.0.terms.group;
        each_changed::<Customers>(then, end, |id, first, last| {
            if let Some(new) = group(last).filter(|new| group(first).as_ref() != Some(new)) {
                self.report.add(Section::Settings, id, format!("membership of the group {new}"));
            }
        })
    }

    /// Lists the objects that the later entries of the audit trail name.
    pub fn list_changed(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let newest = then.scan::<Trail>(Span::all().reversed()).next().transpose()?;
        for record in end.scan::<Trail>(newest.map_or_else(Span::all, |(index, _)| Span::after(&index))) {
            let (_, entry) = record?;
            for object in entry.objects {
                self.orders.extend(object.parse::<OrderId>());
                let product = match object.parse::<ProductId>() {
                    Ok(id) => then.get::<Products>(&id)?.or(end.get::<Products>(&id)?),
                    Err(_) => None,
                };
                let name = product.map_or(object, |product| format!("products/{}", product.slug));
                self.report.note(Section::Changed, name, format!("last changed at {}", entry.until));
            }
        }
        Ok(())
    }
}
