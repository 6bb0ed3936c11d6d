//! Which extensions are asked, and what their failure means.

use serde::{Deserialize, Serialize};
use storage::Since;
use utoipa::ToSchema;

use crate::catalog::Slug;
use crate::pricing::{self, Rules};
use crate::providers::{Connection, connections};
use crate::{Code, Ctx, Halt, Rejection, detail};

/// How an extension takes part in the checkout.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdviceSettings {
    /// Whether the extension has declared that it offers shipping rates.
    pub shipping_rates: bool,
    pub on_failure: OnFailure,
    /// Set once its rates are offered, and kept while it is switched off. A shop without shipping methods then does not
    /// ship for free.
    #[serde(default)]
    pub has_offered_rates: bool,
    /// Whether the extension has declared that no order depends on its consent.
    #[serde(default, with = "Since::<12>")]
    pub only_rates: bool,
    /// Whether the merchant has chosen `on_failure`.
    #[serde(default, with = "Since::<12>")]
    pub is_on_failure_chosen: bool,
}

impl AdviceSettings {
    /// Returns whether a failure could let a refused order through, although nobody has agreed to that.
    pub fn is_skipped_unasked(self) -> bool {
        self.on_failure == OnFailure::Continue && !self.only_rates && !self.is_on_failure_chosen
    }
}

/// What happens to an order if the extension does not respond in time, or its response is invalid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnFailure {
    /// The order is placed without the extension's advice.
    Continue,
    /// The order is rejected with `advice_unavailable`.
    #[default]
    Reject,
}

/// What pricing needs of an offered connection that gives advice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Adviser {
    pub name: Slug,
    pub title: String,
    pub sees_personal_data: bool,
    pub settings: AdviceSettings,
}

impl Adviser {
    pub(crate) fn of(connection: Connection) -> Option<Self> {
        let Connection { name, title, is_offered, sees_personal_data, advice, .. } = connection;
        Some(Self { name, title, sees_personal_data, settings: advice.filter(|_| is_offered)? })
    }
}

impl Rules {
    pub fn takes_advice(&self) -> bool {
        !self.advisers.is_empty()
    }

    /// Returns whether an extension has rates, which may serve any address.
    pub fn has_live_rates(&self) -> bool {
        self.advisers.iter().any(|adviser| adviser.settings.shipping_rates)
    }
}

impl Connection {
    pub fn has_offered_rates(&self) -> bool {
        self.advice.is_some_and(|advice| advice.has_offered_rates)
    }
}

/// Call it before a connection is stored or removed. It rejects a change after which the shop would ship for free. Switching
/// an extension off is no such change, because an emergency or a restore must be able to do that.
pub(crate) fn connection_changed(
    ctx: &mut Ctx<'_, '_>,
    name: &Slug,
    new: Option<&mut Connection>,
) -> Result<(), Halt> {
    let all = connections(&*ctx.tx)?;
    let old = all.iter().find(|old| old.name == *name).and_then(|old| old.advice);
    let had_rates = old.is_some_and(|old| old.has_offered_rates);
    let new = new.and_then(|new| {
        let advice = new.advice.as_mut()?;
        advice.has_offered_rates = advice.shipping_rates && (new.is_offered || had_rates);
        Some(*advice)
    });
    let keeps_rates = new.is_some_and(|new| new.has_offered_rates)
        || all.iter().any(|other| other.name != *name && other.has_offered_rates())
        || ctx.rules.get(&*ctx.tx)?.shipping.as_ref().is_some_and(|table| !table.methods.is_empty());
    if had_rates && !keeps_rates {
        let detail = detail!(
            "without this extension's rates the shop would ship for free: add a shipping method first"
        );
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    if old.or(new).is_some() {
        pricing::rules_changed(ctx)?;
    }
    Ok(())
}
