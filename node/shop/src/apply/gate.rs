//! Keeps out the commands that not every node of the cluster can apply yet.

use crate::catalog::{SMALL_IMAGES, SMALL_VARIANTS, has_large_product, has_wide_sku};
use crate::codes::Code;
use crate::command::Command;
use crate::order;
use crate::payment::{self, Provider};
use crate::rejection::Rejection;
use crate::version::{
    EXTENDED_SINCE, HOSTED_PAGE_SINCE, LARGE_PRODUCTS_SINCE, PAY_LATER_SINCE, VERSIONS, WIDE_SKUS_SINCE,
};

/// Returns the rejection of a command that needs a higher level than the active version. Such a command
/// should not be in the log. If it is, every node that knows it rejects it alike, so their states stay the
/// same.
pub fn level_too_low(command: &Command, active_version: u32) -> Option<Rejection> {
    let mut needed = command.properties().since;
    if let Command::Payment(payment::Command::GiveBackWithinLimit(limited)) = command {
        needed = needed.max(Command::from(limited.change.clone()).properties().since);
    }
    (needed > active_version).then(|| too_low(&format!("{} needs", command.name()), needed, active_version))
}

fn too_low(subject_needs: &str, needed: u32, active_version: u32) -> Rejection {
    let detail = format!(
        "{subject_needs} active version {needed}, but the cluster is at {active_version}: finish the upgrade first"
    );
    Rejection::new(Code::LevelTooLow, detail)
}

/// Returns the rejection of a command that must not be proposed yet. Its data may need a higher level than
/// its kind does: older releases could not read it in the log, and would stop.
pub fn not_to_be_proposed(command: &Command, active_version: u32) -> Option<Rejection> {
    if let Some(rejection) = level_too_low(command, active_version) {
        return Some(rejection);
    }
    // No field is newer than this release, so a finished upgrade saves the encoding.
    let needed = if active_version < VERSIONS.most { version_of_fields(command) } else { 0 };
    if active_version < needed {
        let fields = match needed {
            EXTENDED_SINCE => {
                "details, codes, shipping methods, gift cards, and an address's company and district"
            }
            _ => "some fields of this request",
        };
        return Some(too_low(&format!("{fields} need"), needed, active_version));
    }
    if active_version < LARGE_PRODUCTS_SINCE && has_large_product(command) {
        let subject =
            format!("products with more than {SMALL_VARIANTS} variants or {SMALL_IMAGES} images need");
        return Some(too_low(&subject, LARGE_PRODUCTS_SINCE, active_version));
    }
    (active_version < WIDE_SKUS_SINCE && has_wide_sku(command))
        .then(|| too_low("SKUs with commas or non-ASCII letters need", WIDE_SKUS_SINCE, active_version))
}

/// Returns the lowest active version at which all nodes can read the command's fields.
fn version_of_fields(command: &Command) -> u32 {
    let choice = match command {
        Command::Order(order::Command::PlaceOrder(place)) => place.payment.as_ref(),
        Command::Payment(payment::Command::OpenAttempt(open)) => Some(&open.choice),
        Command::Broker(crate::broker::Command::UpdateSettings(update))
            if update.settings.offline_methods.iter().any(|method| method.has_invoice_terms()) =>
        {
            return crate::version::RECEIVABLES_SINCE;
        }
        // An update never removes an email address.
        Command::User(crate::user::Command::CreateCustomer(create))
            if create.personal.reveal().email.is_empty() =>
        {
            return crate::version::PHONE_CUSTOMERS_SINCE;
        }
        Command::Broker(crate::broker::Command::CreateJob(job))
            if job.kind == crate::job::JobKind::TestRestore =>
        {
            return crate::version::TEST_RESTORE_SINCE;
        }
        _ => None,
    };
    if choice.is_some_and(|choice| choice.provider == Provider::Connected) {
        return storage::since::needed_version(command).max(crate::version::CONNECTED_PAYMENTS_SINCE);
    }
    let has_gift_card = choice.is_some_and(|choice| choice.provider == Provider::GiftCard);
    // Older releases can read an offline method, but would ignore its rules.
    if choice.is_some_and(|choice| choice.provider == Provider::Manual && !choice.method.is_empty()) {
        return storage::since::needed_version(command).max(PAY_LATER_SINCE);
    }
    let hosted = if choice.is_some_and(payment::Choice::is_hosted) { HOSTED_PAGE_SINCE } else { 0 };
    storage::since::needed_version(command).max(if has_gift_card { EXTENDED_SINCE } else { 0 }).max(hosted)
}
