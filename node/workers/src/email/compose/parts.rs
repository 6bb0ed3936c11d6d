//! The parts that several emails share: items, totals, the address and the logo.

use std::collections::BTreeMap;

use shop::bill::Bill;
use shop::catalog::{FilledField, IndexedProduct, Sku, image_in, indexed_product, release};
use shop::event::Event;
use shop::inventory;
use shop::ledger::Subject;
use shop::order::{Delivery, Line};
use shop::pricing::tax::TaxLine;
use shopnode_integrations::email::templates::{harmless, one_line};
use shopnode_theme::{Frame, address};
use storage::Fault;

use super::Facts;
use super::page::{Block, Item, Logo, Page, Row};

/// The box into which the logo is fitted, in CSS pixels.
const LOGO_WIDTH: u32 = 240;
const LOGO_HEIGHT: u32 = 44;

/// Returns each line of the fields' labels and values.
pub(super) fn field_lines(fields: &[FilledField], translate: &dyn Fn(&str) -> String) -> Vec<String> {
    let translated = Vec::from_iter(fields.iter().map(|field| field.translated(translate)));
    FilledField::join(&translated).lines().map(one_line).collect()
}

impl Facts<'_> {
    /// Returns the number that `units` gives for each of the order's lines.
    pub(super) fn units(&self, mut units: impl FnMut(u16, &Line) -> u32) -> Vec<u32> {
        (0..).zip(&self.order.lines).map(|(position, line)| units(position, line)).collect()
    }

    /// Adds a list of these units without prices, unless there are none.
    pub(super) fn add_list(&self, page: &mut Page, heading: &str, units: &[u32]) -> Result<(), Fault> {
        page.lists.extend(self.list(heading, units, None)?);
        Ok(())
    }

    /// Adds the units that the order charges for, with their prices and the totals.
    pub(super) fn add_bill(&self, page: &mut Page, heading: &str) -> Result<(), Fault> {
        let bill = Bill::of_order(self.order);
        let units = self.units(|_, line| self.order.priced_units(line));
        page.lists.extend(self.list(heading, &units, Some(&bill))?);
        self.add_pre_orders(page)?;
        let mut rows = vec![("subtotal", bill.subtotal)];
        if bill.discount != 0 {
            rows.push(("discount", -bill.discount));
        }
        match self.deliveries.of_order() {
            Delivery::Pickup => rows.push(("pickup", bill.shipping)),
            Delivery::Nothing if bill.shipping == 0 => {}
            Delivery::Shipping | Delivery::Nothing => rows.push(("shipping", bill.shipping)),
        }
        let method =
            self.order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref()?.title.as_deref());
        let row = |(label, minor): (&str, i64)| {
            let mut row = self.row(label, self.money(minor));
            if let ("shipping", Some(title)) = (label, method) {
                row.label += &format!(" ({})", harmless(&self.frame.translate(title)));
            }
            row
        };
        page.totals = rows.into_iter().map(row).collect();
        let mut taxes = bill.taxes(self.order.pricing.as_deref());
        if taxes.is_empty() {
            taxes.push((None, 0));
        }
        page.totals.extend(taxes.into_iter().map(|(rate, minor)| self.tax_row(&bill, rate, minor)));
        page.totals.push(row(("total", bill.total)));
        page.totals.extend((bill.balance.adjusted > 0).then(|| row(("adjusted", -bill.balance.adjusted))));
        Ok(())
    }

    fn tax_row(&self, bill: &Bill, rate: Option<&TaxLine>, minor: i64) -> Row {
        let value = self.money(minor);
        let Some(rate) = rate else {
            return self.row(if bill.includes_tax { "included_tax" } else { "tax" }, value);
        };
        let texts = &self.frame.texts;
        let title = texts.tax_title(
            rate,
            |name| self.frame.translate(name),
            |name| texts.get("bill", name).to_owned(),
        );
        let label = if bill.includes_tax { texts.say("bill", "included", &[("tax", &title)]) } else { title };
        Row { label: one_line(&label), value }
    }

    /// They are paragraphs, so that a theme's older copy of the template shows them too.
    fn add_pre_orders(&self, page: &mut Page) -> Result<(), Fault> {
        for (position, line) in (0..).zip(&self.order.lines) {
            if let Some(date) = release::expected_on(self.view, line, self.at)?
                && self.order.priced_units(line) > 0
            {
                let text = self.words().pre_order(&self.item(position, line, 0, None)?.title, date);
                if !page.paragraphs.contains(&text) {
                    page.paragraphs.push(text);
                }
            }
        }
        Ok(())
    }

    pub(super) fn row(&self, label: &str, value: String) -> Row {
        Row { label: self.say(label, &[]), value }
    }

    fn list(&self, heading: &str, units: &[u32], bill: Option<&Bill>) -> Result<Option<Block<Item>>, Fault> {
        let listed = (0..).zip(&self.order.lines).zip(units).filter(|(_, units)| **units > 0);
        let lines: Vec<Item> = listed
            .map(|((position, line), units)| self.item(position, line, *units, bill))
            .collect::<Result<_, _>>()?;
        Ok((!lines.is_empty()).then(|| Block { heading: self.say(heading, &[]), lines }))
    }

    fn item(&self, position: u16, line: &Line, quantity: u32, bill: Option<&Bill>) -> Result<Item, Fault> {
        let product = indexed_product(self.view, line.product)?;
        let sku = line.current_sku(self.view)?;
        let picture = product.as_ref().and_then(|product| picture(self.site.base, product, &sku));
        // The translation of a product that was renamed since would not name what was ordered.
        let translation = (product.as_ref().filter(|product| product.title == line.title))
            .and_then(|product| self.frame.translation(&product.details.translations));
        let options = line.options.split(" / ").map(|value| {
            translation.and_then(|translation| translation.texts.get(value)).map_or(value, String::as_str)
        });
        let translate = |text: &str| {
            translation
                .and_then(|it| it.texts.get(text).cloned())
                .unwrap_or_else(|| self.frame.translate(text))
        };
        Ok(Item {
            title: harmless(
                translation.and_then(|translation| translation.title.as_ref()).unwrap_or(&line.title),
            ),
            options: harmless(&options.collect::<Vec<_>>().join(" / ")),
            fields: field_lines(self.personal.line_fields(position), &translate),
            sku: harmless(&line.sku.to_string()),
            image: picture,
            quantity,
            total: bill.map(|bill| bill.money(bill.lines[usize::from(position)].subtotal)),
        })
    }

    /// Returns the units whose stock the command has released. The order itself has only the sum of all cancellations.
    pub(super) fn released(&self) -> Result<Vec<u32>, Fault> {
        let mut movements = Vec::from_iter(self.events.iter().filter_map(|event| match event {
            Event::Inventory(inventory::Event::Moved(moved)) if moved.order_id == Some(self.id) => {
                // A cancellation that leaves the order paid also delivers its downloads.
                (moved.reason != inventory::Reason::Fulfilled).then_some(moved)
            }
            _ => None,
        }));
        let skus = self.order.lines.iter().map(|line| line.current_sku(self.view));
        let skus = skus.collect::<Result<Vec<_>, _>>()?;
        let mut left = BTreeMap::<&Sku, i64>::new();
        Ok(self.units(|position, line| {
            let sku = &skus[usize::from(position)];
            let later = &skus[usize::from(position) + 1..];
            let moved = movements.extract_if(.., |moved| moved.sku == line.sku || moved.sku == *sku);
            let left = left.entry(sku).or_default();
            *left -= moved.map(|moved| moved.change.committed).sum::<i64>();
            // Lines with one SKU share its movements.
            let units =
                if later.contains(sku) { self.canceled_now(position, line).min(*left) } else { *left };
            *left -= units;
            u32::try_from(units).unwrap_or(0)
        }))
    }

    /// Returns the units of a line that the command has taken out of the sale, or else all that are canceled.
    fn canceled_now(&self, position: u16, line: &Line) -> i64 {
        let entries = self.order.ledger.iter().filter(|entry| Some(entry.at) == self.caused_at);
        let taken = entries.flat_map(|entry| &entry.postings).filter(|posting| posting.units < 0);
        match taken.clone().next() {
            Some(_) => taken.filter(|it| it.subject == Subject::Item(position)).map(|it| -it.units).sum(),
            None => self.order.canceled_units(line).into(),
        }
    }

    pub(super) fn place(&self, delivery: Delivery) -> Option<Block<String>> {
        let (heading, lines) = match delivery {
            Delivery::Nothing => return None,
            Delivery::Pickup => {
                let mut lines = vec![self.frame.translate(&self.order.pickup()?)];
                lines.extend(self.order.pickup_address().map(str::to_owned));
                ("pickup_location", lines)
            }
            Delivery::Shipping if self.order.delivery_point().is_some() => {
                ("pickup_location", address::point_lines(self.order.pickup_point()?, &self.frame.texts))
            }
            Delivery::Shipping => (
                "shipping_address",
                address::lines(self.personal.shipping_address.as_ref()?, &self.frame.texts),
            ),
        };
        Some(Block {
            heading: self.say(heading, &[]),
            lines: lines.iter().map(|line| harmless(line)).collect(),
        })
    }
}

/// Returns the absolute URL of an image that the shop stores. Another host would learn who reads the email.
fn image(base: Option<&str>, url: &str, width: u32) -> Option<String> {
    let hash = image_in(url)?.ok()?;
    Some(format!("{}{}?width={width}", base?, shop::catalog::image_url(hash)))
}

pub(super) fn picture(base: Option<&str>, product: &IndexedProduct, sku: &Sku) -> Option<String> {
    let common = || product.images.iter().find(|url| !product.details.image_variants.contains_key(*url));
    image(base, product.own_image(sku).or_else(common)?, 160)
}

pub(super) fn logo(frame: &Frame, base: Option<&str>) -> Option<Logo> {
    let logo = frame.logo.as_ref()?;
    let fitted = logo
        .width
        .zip(logo.height)
        .and_then(|(width, height)| LOGO_WIDTH.saturating_mul(height).checked_div(width));
    Some(Logo {
        url: image(base, &logo.url, 640)?,
        height: fitted.unwrap_or(LOGO_HEIGHT).clamp(1, LOGO_HEIGHT),
    })
}
