//! The reports of sales, tax and stock. `docs/reports.md` defines their figures.

mod period;
mod traffic;

use serde::{Deserialize, Serialize};
use shop::ids::ProductId;
use shop::invoice::IssueOn;
use shop::pricing::Percent;
use shop::{Code, Currency, Money, Rejection};
use utoipa::{IntoParams, ToSchema};

pub use period::{Days, Period};
pub use traffic::{TrafficFigures, TrafficGrouping, TrafficReport, TrafficReportQuery, TrafficRow};

const DEFAULT_ROWS: u32 = 1_000;
const MAX_ROWS: u32 = 100_000;

/// What a sales report has a row for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SalesGrouping {
    #[default]
    Day,
    Product,
    Country,
    Promotion,
}

/// The format of a report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReportFormat {
    #[default]
    Json,
    Csv,
}

impl ReportFormat {
    /// Returns the most rows that a response has. A file cannot say that it is incomplete, so it has all by default.
    pub fn rows(self, limit: Option<u32>) -> Result<usize, Rejection> {
        match (limit, self) {
            (None, Self::Json) => Ok(DEFAULT_ROWS as usize),
            (None, Self::Csv) => Ok(usize::MAX),
            (Some(limit @ 1..=MAX_ROWS), _) => Ok(limit as usize),
            (Some(_), _) => Err(Rejection::new(
                Code::InvalidParameter,
                format!("limit: must be between 1 and {MAX_ROWS}"),
            )),
        }
    }
}

/// The query of `GET /admin/v1/reports/sales`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct SalesReportQuery {
    /// Defaults to `day`.
    #[param(inline)]
    pub by: Option<SalesGrouping>,
    /// The first day, in the shop's time zone. Defaults to the first day of the month of `date[lte]`.
    #[param(format = Date, example = "2026-11-01")]
    #[serde(rename = "date[gte]")]
    pub from: Option<String>,
    /// The last day, which is included. Defaults to today.
    #[param(format = Date, example = "2026-11-30")]
    #[serde(rename = "date[lte]")]
    pub to: Option<String>,
    /// A whole month instead of `date[gte]` and `date[lte]`: `2026-11`, `this` or `last`.
    pub month: Option<String>,
    /// The maximum number of rows for each currency. Defaults to 1,000 for JSON, and to all rows for CSV.
    #[param(minimum = 1, maximum = 100_000)]
    pub limit: Option<u32>,
    #[param(inline)]
    pub format: Option<ReportFormat>,
}

/// The query of `GET /admin/v1/reports/tax`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct TaxReportQuery {
    /// The first day, in the shop's time zone. Defaults to the first day of the month of `date[lte]`.
    #[param(format = Date, example = "2026-11-01")]
    #[serde(rename = "date[gte]")]
    pub from: Option<String>,
    /// The last day, which is included. Defaults to today.
    #[param(format = Date, example = "2026-11-30")]
    #[serde(rename = "date[lte]")]
    pub to: Option<String>,
    /// A whole month instead of `date[gte]` and `date[lte]`: `2026-11`, `this` or `last`.
    pub month: Option<String>,
    /// The maximum number of rows for each currency. Defaults to 1,000 for JSON, and to all rows for CSV.
    #[param(minimum = 1, maximum = 100_000)]
    pub limit: Option<u32>,
    #[param(inline)]
    pub format: Option<ReportFormat>,
}

/// The query of `GET /admin/v1/reports/stock`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct StockReportQuery {
    /// The currency of the prices. Defaults to the shop's currency.
    #[param(value_type = Option<String>, example = "EUR")]
    pub currency: Option<Currency>,
    /// The maximum number of rows. Defaults to 1,000 for JSON, and to all rows for CSV.
    #[param(minimum = 1, maximum = 100_000)]
    pub limit: Option<u32>,
    #[param(inline)]
    pub format: Option<ReportFormat>,
}

/// Sales and refunds. Amounts are in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesFigures {
    pub orders: i64,
    /// Less the units that were swapped, or canceled before they were paid. So are `sales` and `shipping`.
    pub units: i64,
    /// The units that were paid, and then refunded or canceled.
    pub refunded_units: i64,
    /// Discounts on products and shipping, with tax where prices include it. The other amounts are after discounts.
    pub discounts: i64,
    /// Products, without tax.
    pub sales: i64,
    /// Without tax.
    pub shipping: i64,
    /// What buyers have paid and get back, without tax.
    pub refunds: i64,
    /// `sales + shipping − refunds`
    pub net: i64,
    /// The tax that was charged, less the tax that was refunded.
    pub tax: i64,
    /// `net + tax`
    pub total: i64,
}

impl SalesFigures {
    pub fn values(self) -> [i64; 10] {
        let Self { orders, units, refunded_units, discounts, sales, shipping, refunds, net, tax, total } =
            self;
        [orders, units, refunded_units, discounts, sales, shipping, refunds, net, tax, total]
    }

    pub fn of(values: [i64; 10]) -> Self {
        let [orders, units, refunded_units, discounts, sales, shipping, refunds, net, tax, total] = values;
        Self { orders, units, refunded_units, discounts, sales, shipping, refunds, net, tax, total }
    }
}

/// The sales of one day, product, country or promotion in one currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesRow {
    /// The date, the product's id, the country code or the promotion's name. Null for shipping and refunds that belong to
    /// no product, and for orders without a country or a promotion.
    pub key: Option<String>,
    /// The product's title.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub currency: Currency,
    #[serde(flatten)]
    pub figures: SalesFigures,
}

/// The sales of the whole period in one currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesTotal {
    pub currency: Currency,
    #[serde(flatten)]
    pub figures: SalesFigures,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesReport {
    pub by: SalesGrouping,
    pub period: Period,
    /// Sorted by currency, and then by date or with the highest `net` first.
    pub data: Vec<SalesRow>,
    /// Whether `limit` has left rows out. The totals include them.
    pub has_more: bool,
    pub totals: Vec<SalesTotal>,
}

/// A tax rate, or a reason why no tax was charged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TaxGroup {
    /// The country that levies the tax. For untaxed sales, the buyer's country.
    pub country: Option<String>,
    /// The jurisdiction that levies the tax, such as `DE` or `US-CA`. For untaxed sales, the buyer's US state, or null.
    pub area: Option<String>,
    /// The name of the tax. Null for untaxed sales.
    pub name: Option<String>,
    pub percent: Percent,
    /// Why no tax was charged: a line's `tax_reason`, `exempt_shipping` or `tax_not_set_up`. Null for a tax.
    pub reason: Option<String>,
}

/// Taxable amounts and their tax, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TaxFigures {
    /// Products and shipping, after discounts and without tax. What is taken off without a refund lowers it.
    pub sales: i64,
    pub sales_tax: i64,
    /// What buyers have paid and get back, without tax.
    pub refunds: i64,
    pub refunds_tax: i64,
    /// `sales − refunds`
    pub net: i64,
    /// `sales_tax − refunds_tax`
    pub tax: i64,
}

impl TaxFigures {
    pub fn values(self) -> [i64; 6] {
        [self.sales, self.sales_tax, self.refunds, self.refunds_tax, self.net, self.tax]
    }

    pub fn of([sales, sales_tax, refunds, refunds_tax, net, tax]: [i64; 6]) -> Self {
        Self { sales, sales_tax, refunds, refunds_tax, net, tax }
    }
}

/// The tax at one rate in one currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TaxRow {
    #[serde(flatten)]
    pub group: TaxGroup,
    pub currency: Currency,
    #[serde(flatten)]
    pub figures: TaxFigures,
}

/// The tax of the whole period in one currency. An amount that bears several taxes counts once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TaxTotal {
    pub currency: Currency,
    #[serde(flatten)]
    pub figures: TaxFigures,
}

/// What the tax of a period adds up.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TaxBasis {
    /// The invoices and credit notes that are dated in the period.
    Documents,
    /// Orders without invoices, each from the day on which it was first paid or shipped.
    #[default]
    Orders,
    /// The documents, and the orders for which invoices were off.
    Mixed,
}

impl TaxBasis {
    /// A period without any tax has the basis that new orders get.
    pub fn of(has_documents: bool, has_orders: bool, issue_on: IssueOn) -> Self {
        match (has_documents, has_orders) {
            (true, true) => Self::Mixed,
            (true, false) => Self::Documents,
            (false, false) if issue_on != IssueOn::Never => Self::Documents,
            (false, _) => Self::Orders,
        }
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Documents => "documents",
            Self::Orders => "orders",
            Self::Mixed => "mixed",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TaxReport {
    pub period: Period,
    #[serde(default)]
    pub basis: TaxBasis,
    /// Sorted by currency, country and area, with the highest rate first.
    pub data: Vec<TaxRow>,
    /// Whether `limit` has left rows out. The totals include them.
    pub has_more: bool,
    pub totals: Vec<TaxTotal>,
}

/// The stock of one SKU at all locations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockValueRow {
    pub sku: String,
    /// Null if no product has the SKU.
    pub product_id: Option<ProductId>,
    pub title: Option<String>,
    /// The units on hand, including those of orders that have not shipped.
    pub units: i64,
    /// The units at their base price. Null if the SKU has no price in the report's currency.
    pub value_at_price: Option<Money>,
    /// Null if the SKU has no cost, and without the scope `catalog:write`.
    pub value_at_cost: Option<Money>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockValueTotals {
    pub skus: u64,
    pub units: i64,
    pub value_at_price: Money,
    pub skus_without_price: u64,
    /// One sum for each currency of a cost. Null without the scope `catalog:write`.
    pub value_at_cost: Option<Vec<Money>>,
    /// Null without the scope `catalog:write`.
    pub skus_without_cost: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockReport {
    /// The SKUs with units on hand, with the highest value at price first.
    pub data: Vec<StockValueRow>,
    /// Whether `limit` has left rows out. The totals include them.
    pub has_more: bool,
    pub totals: StockValueTotals,
}
