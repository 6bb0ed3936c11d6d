//! Changes the shop's settings.

use serde_json::Value;
use shop::broker::Outcome;
use shop::order::queries::{Filter, list};
use shop::payment::ManualPayers;
use shop::settings::{Settings, settings};
use shop::storefront::{Access, Storefront, UpdateStorefront, storefront};
use shop::user::Scope;
use shopnode_api_types::country::Country;
use shopnode_api_types::settings::{SettingsView, patch_settings};
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision, unexpected};
use storage::View;

/// Updates the settings with a merge patch, and returns them. A new country brings its defaults. The request must have
/// `If-Match`.
///
/// # Errors
/// `invalid_value`, `forbidden`, `precondition_failed`, and as [`Call::execute`].
pub async fn update_settings(
    call: &Call,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, SettingsView), Problem> {
    let expected = expected_revision(&call.headers)?;
    let (mut current, mut front, is_trading) = call.read(read).await?.value;
    let revision = current.revision;
    let before = front.settings.clone();
    let country = patch["country"].as_str().and_then(|typed| Country::read(typed).ok());
    if let Some(country) = country.filter(|_| !is_trading) {
        country.apply(&mut current, &mut front.settings);
    }
    let mut command = patch_settings(&current, patch)?;
    if erases_sooner(&current, &command.settings) {
        call.require(Scope::CustomersWrite)?;
    }
    // A bank transfer in advance needs this switch too. Giving strangers credit is a decision of its own.
    if command.settings.manual_payments && !current.manual_payments {
        command.settings.manual_payments_for.get_or_insert(ManualPayers::Clients);
    }
    // The state machine compares the revision. A repeated request therefore gets its first response, whatever the
    // revision is now.
    command.if_revision = Some(expected.revision(revision));
    // The storefront comes first: once the settings have the country, a repeated request would leave it as it is.
    if front.settings != before && command.if_revision == Some(revision) {
        let if_revision = Some(front.revision);
        let settings = Box::new(front.settings);
        call.execute_further(UpdateStorefront { if_revision, settings, password: front.password }).await?;
    }
    let done = call.execute(command, fingerprint).await?;
    crate::invoices::settings::follow_time_zone(call).await?;
    let view = match &done.outcome {
        shop::Outcome::Broker(Outcome::Settings(settings)) => SettingsView::from(settings),
        other => return Err(unexpected(other)),
    };
    Ok((done, view))
}

/// A new or shorter period erases personal data, so it takes the scope of an erasure.
fn erases_sooner(before: &Settings, after: &Settings) -> bool {
    let is_shorter = |old: Option<u32>, new: Option<u32>| new.unwrap_or(u32::MAX) < old.unwrap_or(u32::MAX);
    is_shorter(before.anonymize_unpaid_after_days, after.anonymize_unpaid_after_days)
        || is_shorter(before.anonymize_all_after_days, after.anonymize_all_after_days)
}

/// Also returns whether the shop has customers, for whom a country must change nothing.
fn read(view: &View<'_>) -> Result<(Settings, Storefront, bool), Problem> {
    let front = storefront(view)?;
    let has_orders = !list(view, Filter::default(), None, 1)?.items.is_empty();
    let is_trading = has_orders && front.settings.access != Access::Password;
    Ok((settings(view)?, front, is_trading))
}

#[cfg(test)]
mod tests {
    use super::{Settings, erases_sooner};

    #[test]
    fn only_a_new_or_shorter_period_erases_sooner() {
        let with = |days| Settings { anonymize_all_after_days: days, ..Settings::default() };
        assert!(erases_sooner(&with(None), &with(Some(730))));
        assert!(erases_sooner(&with(Some(730)), &with(Some(365))));
        assert!(!erases_sooner(&with(Some(730)), &with(Some(730))));
        assert!(!erases_sooner(&with(Some(730)), &with(None)));
    }
}
