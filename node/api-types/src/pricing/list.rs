//! The lists of promotions and of price rules.

use serde::{Deserialize, Serialize};
use shop::catalog::Skus;
use shop::pagination::Found;
use shop::pricing::promotion::{Promotions, uses};
use shop::rejection::Halt;
use storage::{Read, Span};
use utoipa::{IntoParams, ToSchema};

use super::{PromotionView, VariantPrices};
use crate::{Cursor, Limit, Page};

/// The maximum number of variants scanned for one page.
const MAX_SCANNED: usize = 2_000;

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct RulesQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

impl RulesQuery {
    pub fn promotions(&self, read: &impl Read) -> Result<Page<PromotionView>, Halt> {
        let found = Found::of(read.scan(self.span::<Promotions>()?), self.limit.unwrap_or_default().get())?;
        let found = found
            .try_map(|(name, promotion)| Ok(PromotionView { promotion, uses: uses::of(read, &name)? }))?;
        Ok(Page::of(found, |view| view))
    }

    /// Returns variants with price rules. A page may be empty and still have a next one.
    pub fn prices(&self, read: &impl Read) -> Result<Page<VariantPrices>, Halt> {
        let mut data = Vec::new();
        for (scanned, entry) in (1..).zip(read.scan(self.span::<Skus>()?)) {
            let (sku, record) = entry?;
            if !record.details.price_rules.is_empty() {
                data.push(VariantPrices { sku: sku.clone(), rules: record.details.price_rules });
            }
            if scanned == MAX_SCANNED || data.len() == self.limit.unwrap_or_default().get() {
                return Ok(Page { data, next_cursor: Some(Cursor::at(&sku)) });
            }
        }
        Ok(Page { data, next_cursor: None })
    }

    fn span<T: storage::Table>(&self) -> Result<Span<T>, Halt> {
        Ok(self
            .cursor
            .as_ref()
            .map(Cursor::key)
            .transpose()?
            .map_or_else(Span::all, |after| Span::after(&after)))
    }
}
