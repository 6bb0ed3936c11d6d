//! The third-party services that the storefront loads with consent. Structs and enums are stored by position: append only.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};
use utoipa::ToSchema;

use crate::table;
use crate::time::Timestamp;

table!(
    /// All services: one record.
    ServicesTable: () => Services,
    audit: Whole(|()| "services".into()), secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Services {
    pub list: Vec<Service>,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(Services, 1);

impl Services {
    pub fn meta_pixel(&self) -> Option<&str> {
        self.list.iter().find(|service| service.kind == ServiceKind::Meta)?.id.as_deref()
    }
}

/// A third party whose script the storefront loads once a visitor has agreed to its purpose.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = StorefrontService)]
pub struct Service {
    pub kind: ServiceKind,
    /// The ID at Google or Meta.
    pub id: Option<String>,
    /// What the consent banner calls it. It is unique.
    pub name: String,
    pub purpose: Purpose,
    /// The URL of a custom service's script.
    pub script: Option<String>,
    /// The hosts that it may reach, besides that of its script and those that are built in for its kind.
    pub hosts: Vec<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ServiceKind {
    GoogleAnalytics,
    GoogleAds,
    Meta,
    #[default]
    Custom,
}

/// What a visitor agrees to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ServicePurpose)]
pub enum Purpose {
    /// Additional features, such as a chat or reviews.
    Functional,
    Analytics,
    Marketing,
}

impl Purpose {
    pub const ALL: [Self; 3] = [Self::Functional, Self::Analytics, Self::Marketing];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Functional => "functional",
            Self::Analytics => "analytics",
            Self::Marketing => "marketing",
        }
    }
}

pub fn services(read: &dyn ReadBytes) -> Result<Services, Fault> {
    Ok(read.get::<ServicesTable>(&())?.unwrap_or_default())
}
