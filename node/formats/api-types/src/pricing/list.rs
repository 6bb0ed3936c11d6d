//! The lists of promotions and of price rules.

use serde::{Deserialize, Serialize};
use shop::catalog::Skus;
use shop::pricing::promotion::Promotion;
use shop::rejection::Halt;
use storage::{Read, ReadBytes, Span};
use utoipa::{IntoParams, ToSchema};

use super::{PromotionState, VariantPrices};
use crate::{Cursor, Limit, Page};

/// The most variants that are read for one page of price rules.
const MAX_SCANNED: usize = 2_000;

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct RulesQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

impl RulesQuery {
    /// Returns variants with price rules. A page may be empty and still have a next one.
    pub fn prices(&self, read: &dyn ReadBytes) -> Result<Page<VariantPrices>, Halt> {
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

/// The query parameters for listing promotions.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PromotionsQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
    /// A part of the name, title or code, or a whole single-use code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    #[serde(rename = "status", skip_serializing_if = "Option::is_none")]
    pub state: Option<PromotionState>,
}

impl PromotionsQuery {
    /// Returns what the [`promotion_text`] of a match contains, unless it is a single-use code.
    pub fn part(&self) -> String {
        self.q.as_deref().unwrap_or_default().trim().to_uppercase()
    }
}

/// Returns the text in which a promotion is searched.
pub fn promotion_text(promotion: &Promotion) -> String {
    let texts = [Some(promotion.name.as_str()), promotion.title.as_deref(), promotion.code.as_deref()];
    Vec::from_iter(texts.into_iter().flatten()).join("\n").to_uppercase()
}
