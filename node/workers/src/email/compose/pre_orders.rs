//! The emails to buyers who wait for a pre-order.

use shop::catalog::release;
use shop::ids::ProductId;
use shop::order::downloads::{self, Access};
use storage::Fault;

use super::Facts;
use super::page::Page;

impl Facts<'_> {
    pub(super) fn pre_order_moved(&self, product: ProductId) -> Result<Option<Page>, Fault> {
        let mut page = self.begin("pre_order_moved", 0, self.say("pre_order_moved", &[]));
        let mut units = self.files_of(product, Access::PreOrder)?;
        for (line, units) in
            self.order.lines.iter().zip(&mut units).filter(|(line, _)| line.product == product)
        {
            let Some(date) = release::expected_on(self.view, line, self.at)? else { continue };
            *units = line.outstanding().max(*units);
            let text = self.frame.texts.date(&date.to_string());
            let text = self.say("pre_order_date", &[("date", &text)]);
            if *units > 0 && !page.paragraphs.contains(&text) {
                page.paragraphs.push(text);
            }
        }
        self.with_units(page, &units)
    }

    pub(super) fn download_released(&self, product: ProductId) -> Result<Option<Page>, Fault> {
        let page = self.begin("download_released", 0, self.say("download_released", &[]));
        self.with_units(page, &self.files_of(product, Access::Granted)?)
    }

    /// Returns the units of the product's lines whose files have this access.
    fn files_of(&self, product: ProductId, access: Access) -> Result<Vec<u32>, Fault> {
        let all = downloads::of_order(self.view, self.order, self.at, true)?;
        Ok(self.units(|position, line| {
            let has_it =
                all.iter().any(|download| download.position == position && download.access == access);
            if has_it && line.product == product { self.order.priced_units(line) } else { 0 }
        }))
    }

    /// Without units, the email no longer applies.
    fn with_units(&self, mut page: Page, units: &[u32]) -> Result<Option<Page>, Fault> {
        self.add_list(&mut page, "list_items", units)?;
        Ok((!page.lists.is_empty()).then_some(page))
    }
}
