//! A customer applies for a business account, and staff decide.

use shop::ids::CustomerId;
use shop::settings::{Hidden, settings};
use shop::storefront::storefront;
use shop::user::application::{ApplicationStatus, Applications, applicants};
use shop::user::{ApproveApplication, DeclineApplication, SubmitApplication, customer};
use shop::{Code, detail};
use shopnode_api_types::user::{
    ApplicationInput, ApplicationView, ApplicationsQuery, ApproveApplicationInput, DeclineApplicationInput,
};
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use shopnode_integrations::tax::Purpose;
use shopnode_languages::texts_for;
use storage::{Fault, Read, View};

use super::{current_customer, load_customer};
use crate::pricing::tax_services::check_vat_id;

/// Submits the signed-in customer's application.
///
/// # Errors
/// `invalid_value`, `conflict` if the form is off or another application stands, and as [`Call::execute`].
pub async fn submit(
    call: &Call,
    input: &ApplicationInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let customer = current_customer(call)?;
    let (_, personal) = load_customer(call, customer).await?;
    let business = input.read(&personal)?;
    let found = call.app.read_now(|view| {
        let texts = texts_for(view, input.language.as_deref().or(personal.details.language.as_deref()))?;
        let is_on = storefront(view)?.settings.forms.business_account;
        Ok((texts.language.tag().to_owned(), is_on, call.app.rules.get(view)?))
    });
    let (language, is_on, rules) = found?.value;
    let vat_check = match (&rules.tax, &business.reveal().vat_id) {
        // As for a quote, the check counts against the shopper's rate limit.
        (Some(table), Some(id)) if is_on => Box::pin(check_vat_id(call, table, id, &Purpose::Quote)).await,
        _ => None,
    };
    call.execute(SubmitApplication { customer, business, language, vat_check }, fingerprint).await
}

/// # Errors
/// `not_found`, `conflict` unless it is pending, `invalid_value` for a group that cannot order, and as [`Call::execute`].
pub async fn approve(
    call: &Call,
    customer: CustomerId,
    input: ApproveApplicationInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let settings = call.read_records(|view| Ok(settings(view)?)).await?.value;
    if settings.hidden_from(Some(&input.group)) != Hidden::Nothing {
        let detail =
            detail!("this group cannot order: choose one of your wholesale groups, or add it to them first");
        return Err(Problem::at(Code::InvalidValue, "/group", detail));
    }
    let sends_email = call.app.customers_sign_in();
    call.execute(ApproveApplication { customer, group: input.group, sends_email }, fingerprint).await
}

/// # Errors
/// `invalid_value`, and as [`approve`].
pub async fn decline(
    call: &Call,
    customer: CustomerId,
    input: DeclineApplicationInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let sends_email = call.app.customers_sign_in();
    call.execute(DeclineApplication { customer, reason: input.read()?, sends_email }, fingerprint).await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find(call: &Call, id: CustomerId) -> Result<ReadResult<ApplicationView>, Problem> {
    let missing = || Problem::new(Code::NotFound, "this customer has not applied for a business account");
    call.read(move |view| view_of(view, id)?.ok_or_else(missing)).await
}

/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list(
    call: &Call,
    query: ApplicationsQuery,
) -> Result<ReadResult<Page<ApplicationView>>, Problem> {
    let after = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let status = query.status.unwrap_or(ApplicationStatus::Pending);
    let limit = query.limit.unwrap_or_default();
    call.read(move |view| {
        let found = applicants(view, status, after, limit.get())?.try_map(|id| view_of(view, id))?;
        let next_cursor = found.next.as_ref().map(Cursor::at);
        Ok(Page { data: found.items.into_iter().flatten().collect(), next_cursor })
    })
    .await
}

pub(super) fn view_of(view: &View<'_>, id: CustomerId) -> Result<Option<ApplicationView>, Fault> {
    let personal = customer(view, id, None)?.and_then(|found| found.personal);
    let both = personal.zip(view.get::<Applications>(&id)?);
    Ok(both.map(|(personal, application)| ApplicationView::of(id, personal.into_inner(), application)))
}
