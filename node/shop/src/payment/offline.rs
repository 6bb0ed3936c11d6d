//! Named ways to pay outside the shop, on top of the provider `manual`. Types are stored by position: append only.

use serde::{Deserialize, Serialize};
use storage::since::is_omitted;
use storage::{Fault, ReadBytes, Since};
use utoipa::ToSchema;

use crate::actor::Actor;
use crate::calendar::Calendar;
use crate::catalog::Slug;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::email::PaymentReminders;
use crate::ids::OrderId;
use crate::money::Money;
use crate::order::{Order, Status};
use crate::payment::{ManualPayers, Provider, pay_later};
use crate::rejection::{Halt, Rejection};
use crate::settings::Settings;
use crate::tables::Present;
use crate::version::{DEFAULT_METHOD_SINCE, RECEIVABLES_SINCE};

/// The days that a prepayment may take, unless its method says otherwise.
pub const DEFAULT_DAYS: u32 = 7;

/// A way to pay outside the shop. An order chooses it with the provider `manual`, and its `id` as `method`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OfflineMethod {
    pub id: Slug,
    pub kind: OfflineKind,
    /// The name that shoppers see.
    #[schema(min_length = 1, max_length = 100, example = "Bank transfer")]
    pub title: String,
    /// Plain text about how to pay.
    #[serde(default)]
    #[schema(max_length = 2000)]
    pub instructions: Option<String>,
    /// The account to transfer the money to. Required for `prepayment`, and not allowed for `cash_on_delivery`.
    #[serde(default)]
    pub account: Option<BankAccount>,
    /// The countries of the shipping address, or else the billing address, for which it is offered. Empty means all.
    #[serde(default)]
    pub countries: Vec<String>,
    /// The highest order total. With a maximum, the method is offered only in this currency.
    #[serde(default)]
    pub max_total: Option<Money>,
    /// For `prepayment`: the days after which an unpaid order is canceled. Defaults to 7.
    /// For `invoice`: the days to pay, from the invoice or else the first shipment. Defaults to 30.
    #[serde(default)]
    #[schema(minimum = 1, maximum = 365)]
    pub days: Option<u32>,
    /// For `prepayment`: the days after which the customer gets one reminder. Defaults to half of `days`, rounded down.
    /// 0 means no reminder.
    /// For `invoice`: the days from the due date to the first reminder, and between up to three. Defaults to 0.
    #[serde(default)]
    pub remind_after_days: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OfflineKind {
    /// A bank transfer in advance. The order cannot be fulfilled until it is paid.
    Prepayment,
    Invoice,
    CashOnDelivery,
}

/// A bank account with an IBAN, a national account number, or both.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BankAccount {
    #[schema(min_length = 1, max_length = 70)]
    pub holder: String,
    /// Empty if the account has none.
    #[serde(default)]
    #[schema(example = "DE02120300000000202051")]
    pub iban: String,
    #[serde(default)]
    pub bic: Option<String>,
    /// The national account number.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub account_number: Option<String>,
    /// The routing number (US), sort code (GB), transit and institution number (CA), BSB (AU), IFSC (IN), or another
    /// country's code of the bank.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub bank_code: Option<String>,
    /// The country of `account_number` and `bank_code`. Defaults to the shop's.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "is_omitted")]
    pub country: Option<String>,
}

impl BankAccount {
    /// Returns what a country calls its `bank_code`.
    pub fn code_name(country: &str) -> &'static str {
        match country {
            "US" | "AS" | "GU" | "MP" | "PR" | "VI" => "routing_number",
            "GB" | "GG" | "IM" | "JE" => "sort_code",
            "CA" => "transit_number",
            "AU" => "bsb",
            "IN" => "ifsc",
            _ => "bank_code",
        }
    }

    /// Returns the name and the value of each national number.
    pub fn national_numbers(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let code = Self::code_name(self.country.as_deref().unwrap_or_default());
        let all = [(code, &self.bank_code), ("account_number", &self.account_number)];
        all.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?)))
    }
}

/// What a payment attempt keeps of its method, which may be changed or deleted later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfflineTerms {
    pub kind: OfflineKind,
    pub title: String,
    pub instructions: Option<String>,
    pub account: Option<BankAccount>,
}

impl OfflineMethod {
    pub fn terms(&self) -> OfflineTerms {
        let Self { kind, title, instructions, account, .. } = self.clone();
        OfflineTerms { kind, title, instructions, account }
    }

    /// Returns why an order cannot use this method.
    pub fn obstacle(&self, country: Option<&str>, total: Money) -> Option<String> {
        let is_served = self.countries.iter().any(|served| Some(served.as_str()) == country);
        if !self.countries.is_empty() && !is_served {
            return Some(format!("is offered only for addresses in {}", self.countries.join(", ")));
        }
        let most =
            self.max_total.filter(|most| most.currency != total.currency || most.amount < total.amount);
        most.map(|most| format!("is offered only for orders in {} of up to {most}", most.currency))
    }
}

impl Order {
    /// Returns whether the order must be paid before it can be fulfilled.
    pub fn awaits_prepayment(&self) -> bool {
        let latest = self.attempts.iter().rfind(|attempt| attempt.provider == Provider::Manual);
        let kind = latest.and_then(|attempt| attempt.offline.as_ref()).map(|terms| terms.kind);
        kind == Some(OfflineKind::Prepayment) && self.status == Status::Open && !self.is_paid()
    }
}

/// Returns the methods with which `actor` can pay an order, in the merchant's order.
pub fn offered(
    read: &dyn ReadBytes,
    settings: &Settings,
    actor: Actor,
    country: Option<&str>,
    total: Money,
) -> Result<Vec<OfflineMethod>, Fault> {
    let mut offered = Vec::new();
    for method in settings.offline_methods.iter().filter(|method| method.obstacle(country, total).is_none()) {
        if pay_later::refusal(read, settings, actor, Some(method.kind))?.is_none() {
            offered.push(method.clone());
        }
    }
    Ok(offered)
}

/// Returns the country that decides which methods an order can use.
fn country(order: &Order) -> Option<&str> {
    let personal = order.personal.as_ref()?.reveal();
    let address = personal.shipping_address.as_ref().or(personal.billing_address.as_ref())?;
    Some(address.country.as_str())
}

/// Returns the methods among which the shop chooses for a sender who names none. Such a sender asks for credit, so these
/// are the methods that give it, if the shop has any. Without candidates, the payment has no method.
fn candidates<'a>(ctx: &Ctx<'_, '_>, settings: &'a Settings) -> Vec<&'a OfflineMethod> {
    let is_shopper = matches!(ctx.actor, Actor::Guest | Actor::Customer(_));
    if !is_shopper || ctx.active_version < DEFAULT_METHOD_SINCE {
        return Vec::new();
    }
    let (prepayments, credits): (Vec<_>, Vec<_>) =
        settings.offline_methods.iter().partition(|method| method.kind == OfflineKind::Prepayment);
    // The merchant has approved the credit of each customer in these groups.
    let is_approved = settings.manual_payments_for == Some(ManualPayers::Customers)
        && !settings.manual_payment_groups.is_empty();
    if credits.is_empty() && !is_approved { prepayments } else { credits }
}

/// Gives the order's newest attempt, a manual one, the terms of its method, or rejects the method at `pointer`.
/// A shopper who has `named` none gets the first that fits, because the limits of all methods would not hold otherwise.
pub(crate) fn begin(
    ctx: &mut Ctx<'_, '_>,
    settings: &Settings,
    id: OrderId,
    order: &mut Order,
    named: Option<&OfflineMethod>,
    pointer: &str,
) -> Result<(), Halt> {
    let methods = named.map_or_else(|| candidates(ctx, settings), |method| vec![method]);
    let fitting = methods.iter().find(|method| method.obstacle(country(order), order.total()).is_none());
    let Some(&method) = fitting.or(methods.first()) else { return Ok(()) };
    if let Some(why) = method.obstacle(country(order), order.total()) {
        let detail = format!("`{}` {why}: use another payment method", method.id);
        return Err(Rejection::at(Code::ProviderNotEnabled, pointer, detail).into());
    }
    let now = ctx.now;
    let calendar = Calendar::of(ctx)?;
    let days = (method.kind == OfflineKind::Prepayment).then(|| method.days.unwrap_or(DEFAULT_DAYS));
    if let Some(attempt) = order.attempts.last_mut() {
        attempt.method = method.id.to_string();
        attempt.offline = Some(Box::new(method.terms()));
        attempt.act_until = days.map(|days| calendar.deadline(now, days));
        if method.kind == OfflineKind::Invoice && ctx.active_version >= RECEIVABLES_SINCE {
            attempt.receivable.days = method.days;
        }
    }
    let reminder = days.map(|days| method.remind_after_days.unwrap_or(days / 2));
    if let Some(days) = reminder.filter(|days| *days > 0) {
        ctx.tx.put::<PaymentReminders>(&(calendar.after(now, days), id), &Present)?;
    }
    Ok(())
}
