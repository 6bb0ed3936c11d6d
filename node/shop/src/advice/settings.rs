//! Which extensions are asked, and what their failure means.

use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};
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
}

/// What happens to an order if the extension does not respond in time, or its response is invalid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnFailure {
    /// The order is placed without the extension's advice.
    #[default]
    Continue,
    /// The order is rejected with `advice_unavailable`.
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
    pub(crate) fn all(read: &dyn ReadBytes) -> Result<Vec<Self>, Fault> {
        let of = |Connection { name, title, is_offered, sees_personal_data, advice, .. }| {
            Some(Self { name, title, sees_personal_data, settings: advice.filter(|_| is_offered)? })
        };
        Ok(connections(read)?.into_iter().filter_map(of).collect())
    }
}

impl Rules {
    pub fn takes_advice(&self) -> bool {
        !self.advisers.is_empty()
    }

    /// Returns whether an extension has rates, which may serve any address. An empty shipping table is then no free shipping.
    pub fn has_live_rates(&self) -> bool {
        self.advisers.iter().any(|adviser| adviser.settings.shipping_rates)
    }
}

/// Call it before a connection is stored or removed, with its settings if it is offered.
/// It rejects a change after which the shop would ship for free.
pub(crate) fn connection_changed(
    ctx: &mut Ctx<'_, '_>,
    name: &Slug,
    new: Option<AdviceSettings>,
) -> Result<(), Halt> {
    let rules = ctx.rules.get(&*ctx.tx)?;
    let keeps_rates = new.is_some_and(|new| new.shipping_rates)
        || rules.advisers.iter().any(|other| other.name != *name && other.settings.shipping_rates)
        || rules.shipping.as_ref().is_some_and(|table| !table.methods.is_empty());
    if rules.has_live_rates() && !keeps_rates {
        let detail = detail!(
            "without this extension's rates the shop would ship for free: add a shipping method first"
        );
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    if new.is_some() || rules.advisers.iter().any(|old| old.name == *name) {
        pricing::rules_changed(ctx)?;
    }
    Ok(())
}
