//! The settings that the shop's staff can change, in one record.

mod hidden;
mod setup_step;
mod update_settings;
mod weight_unit;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since};

use crate::catalog::{LineField, Slug};
use crate::money::Currency;
use crate::payment::ManualPayers;
use crate::payment::offline::OfflineMethod;
use crate::table;
use crate::time::Timestamp;

pub use hidden::Hidden;
pub use setup_step::SetupStep;
pub use update_settings::UpdateSettings;
pub use weight_unit::WeightUnit;

table!(
    /// The settings: one record.
    SettingsTable: () => Settings,
    audit: Whole(|()| "settings".into()), secrets: None, files: None, personal: None;
);

/// The shop's settings. Until staff set them, the defaults apply.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// The shop's name, in emails and receipts.
    pub store_name: String,
    /// The currency of prices that name none, as in imported files.
    pub currency: Currency,
    /// How long stock is held for an unpaid order.
    pub hold_minutes: u32,
    /// How long a payment may wait for the customer (`requires_action`) before it is canceled at the provider.
    pub payment_deadline_minutes: u32,
    /// Whether an authorised payment is captured at once.
    pub automatic_capture: bool,
    /// Whether customers may pay outside the shop (invoice, cash on delivery): provider `manual`.
    pub manual_payments: bool,
    /// How long an unchanged cart is kept.
    pub cart_days: u32,
    /// How long events are kept, unless their topic keeps them longer.
    pub event_days: u32,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
    /// How customers make a manual payment, such as the shop's bank details.
    #[serde(with = "Since::<9>")]
    pub payment_instructions: Option<String>,
    /// Who may use the provider `manual`; `None`: everyone, and the merchant has not chosen that.
    #[serde(with = "Since::<9>")]
    pub manual_payments_for: Option<ManualPayers>,
    /// The customer groups that may; empty: all customers.
    #[serde(with = "Since::<9>")]
    pub manual_payment_groups: Vec<Slug>,
    /// After how many days an order with the provider `manual` is canceled, if it is neither paid nor shipped.
    #[serde(with = "Since::<9>")]
    pub manual_payment_days: Option<u32>,
    /// The IANA name of the time zone of the shop's days; `None`: UTC. Only the node reads it, never a command.
    #[serde(with = "Since::<9>")]
    pub time_zone: Option<String>,
    /// Rules for the catalogue search, such as `sofa, couch` or `mac => macbook`.
    #[serde(with = "Since::<9>")]
    pub search_synonyms: Vec<String>,
    /// The named methods of the provider `manual`.
    #[serde(with = "Since::<9>")]
    pub offline_methods: Vec<OfflineMethod>,
    /// The share of a variant's unsold stock that guests' unpaid orders may hold together.
    #[serde(with = "Since::<10>")]
    pub guest_hold_percent: Option<u32>,
    /// The units of a variant that guests' unpaid orders may hold together, if that is more than `guest_hold_percent`.
    /// If neither is set, there is no limit.
    #[serde(with = "Since::<10>")]
    pub guest_hold_units: Option<u32>,
    /// An order that is paid online is exempt from the limit for guests if it has at most this many units of a variant.
    #[serde(with = "Since::<10>")]
    pub guest_hold_exempt_units: Option<u32>,
    /// The country whose defaults the shop has. No command reads it, nor the two fields below.
    #[serde(with = "Since::<10>")]
    pub country: Option<String>,
    /// The unit in which the console shows weights; `None`: grams.
    #[serde(with = "Since::<10>")]
    pub weight_unit: Option<WeightUnit>,
    #[serde(with = "Since::<10>")]
    pub skipped_setup_steps: Vec<SetupStep>,
    /// What guests, and customers outside `wholesale_groups`, cannot see. If it is anything, they cannot order.
    #[serde(with = "Since::<10>")]
    pub hidden_from_public: Hidden,
    #[serde(with = "Since::<10>")]
    pub wholesale_groups: Vec<Slug>,
    #[serde(with = "Since::<10>")]
    pub checkout_fields: Vec<LineField>,
    /// The days after its last change at which an order that ended unpaid loses its personal data; `None`: never.
    #[serde(with = "Since::<12>")]
    pub anonymize_unpaid_after_days: Option<u32>,
    /// The same for every finished order.
    #[serde(with = "Since::<12>")]
    pub anonymize_all_after_days: Option<u32>,
}

storage::versioned!(Settings, 1);

impl Default for Settings {
    fn default() -> Self {
        Self {
            store_name: "Shop".into(),
            currency: Currency::EUR,
            hold_minutes: 30,
            payment_deadline_minutes: 60,
            automatic_capture: true,
            manual_payments: false,
            cart_days: 30,
            event_days: 30,
            updated_at: Timestamp::default(),
            revision: 0,
            payment_instructions: None,
            manual_payments_for: None,
            manual_payment_groups: Vec::new(),
            manual_payment_days: None,
            time_zone: None,
            search_synonyms: Vec::new(),
            hidden_from_public: Hidden::Nothing,
            wholesale_groups: Vec::new(),
            offline_methods: Vec::new(),
            guest_hold_percent: None,
            guest_hold_units: None,
            guest_hold_exempt_units: None,
            country: None,
            weight_unit: None,
            skipped_setup_steps: Vec::new(),
            checkout_fields: Vec::new(),
            anonymize_unpaid_after_days: None,
            anonymize_all_after_days: None,
        }
    }
}

impl Settings {
    /// Returns the defaults with a limit for guests. An upgrade does not give an existing shop that limit, because it can
    /// refuse orders.
    pub fn of_new_shop() -> Self {
        Self {
            guest_hold_percent: Some(50),
            guest_hold_units: Some(20),
            guest_hold_exempt_units: Some(4),
            ..Self::default()
        }
    }
}

/// Returns the current settings.
pub fn settings(read: &dyn ReadBytes) -> Result<Settings, Fault> {
    Ok(read.get::<SettingsTable>(&())?.unwrap_or_default())
}
