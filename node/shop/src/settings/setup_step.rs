use serde::{Deserialize, Serialize};

/// A step of the setup checklist. New releases may add values.
// Stored by position: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SetupStep {
    Country,
    Address,
    TimeZone,
    Product,
    Shipping,
    Tax,
    Payments,
    Email,
    LegalPages,
    Invoices,
    Backups,
    Order,
    Open,
}
