//! Tells whether a shop would ship to every country for free, although nobody has chosen that.

use shop::pricing::shipping::Shipping;
use shop::providers::{Connection, connections};
use shop::settings::{SetupStep, settings};
use storage::{Fault, Read, View};

use super::sample;

/// Skipping the step of the checklist records the choice of free shipping.
pub(crate) fn is_shipping_undecided(view: &View<'_>) -> Result<bool, Fault> {
    let settings = settings(view)?;
    if settings.skipped_setup_steps.contains(&SetupStep::Shipping)
        || view.get::<Shipping>(&())?.is_some_and(|table| !table.methods.is_empty())
        || connections(view)?.iter().any(Connection::has_offered_rates)
    {
        return Ok(false);
    }
    Ok(sample(view, settings.currency)?.is_some_and(|sample| sample.needs_shipping))
}
