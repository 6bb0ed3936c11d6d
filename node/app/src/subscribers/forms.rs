//! The forms with which visitors sign up, ask for a back-in-stock notice, or write to the merchant.

use shop::Code;
use shop::storefront::storefront;
use shop::subscriber::{Forms, RequestStockNotice, SignUp, Source};
use shopnode_api_types::subscriber::{
    ContactMessageInput, FormsView, SignUpInput, StockNoticeInput, read_visitor,
};
use shopnode_gateway::{Call, ClientAddress, CommandResult, Problem, ReadResult};
use shopnode_languages::texts_for;

/// Returns the forms that work now, with the live theme's wordings.
///
/// # Errors
/// As [`Call::read`].
pub async fn offered(call: &Call, language: Option<&str>) -> Result<ReadResult<FormsView>, Problem> {
    // Signing in needs the same: a mail server, and a public address for links.
    let can_email = call.app.customers_sign_in();
    call.read_records(|view| {
        let texts = texts_for(view, language)?;
        let theme = call.app.themes.live(view)?;
        let wording = |name: &str| theme.text(&texts, "forms", name).unwrap_or_default();
        Ok(FormsView {
            forms: if can_email { storefront(view)?.settings.forms } else { Forms::default() },
            language: texts.language.tag().to_owned(),
            consent: wording("consent"),
            consent_with_reminder: wording("consent_with_reminder"),
        })
    })
    .await
}

/// # Errors
/// `invalid_value`, `conflict` if the form is off, `rate_limited`, `limit_reached`, and as [`Call::execute`].
pub async fn sign_up(
    call: &Call,
    input: &SignUpInput,
    source: Source,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let email = read_visitor(&input.email, input.language.as_deref())?;
    let FormsView { forms, language, consent, consent_with_reminder } =
        offered(call, input.language.as_deref()).await?.value;
    admit(call, forms.newsletter, "newsletter")?;
    let allows_reminders = input.allows_reminders;
    let wording = if allows_reminders { consent_with_reminder } else { consent };
    call.execute(SignUp { email, source, language, wording, allows_reminders }, fingerprint).await
}

/// # Errors
/// `sku_not_sellable`, `conflict` if the variant can be ordered, and as [`sign_up`].
pub async fn request_stock_notice(
    call: &Call,
    input: &StockNoticeInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let email = read_visitor(&input.email, input.language.as_deref())?;
    let FormsView { forms, language, .. } = offered(call, input.language.as_deref()).await?.value;
    admit(call, forms.back_in_stock, "back_in_stock")?;
    call.execute(RequestStockNotice { email, language, sku: input.sku.clone() }, fingerprint).await
}

/// # Errors
/// As [`sign_up`].
pub async fn send_message(
    call: &Call,
    input: &ContactMessageInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let FormsView { forms, language, .. } = offered(call, input.language.as_deref()).await?.value;
    let command = input.command(language)?;
    admit(call, forms.contact, "contact")?;
    call.execute(command, fingerprint).await
}

fn admit(call: &Call, is_on: bool, name: &str) -> Result<(), Problem> {
    if !is_on {
        let detail =
            format!("this form needs the setting `forms.{name}`, a mail server and `http.public_url`");
        return Err(Problem::new(Code::Conflict, detail));
    }
    // An API client relays the forms of many shoppers.
    if call.principal.client().is_some() || call.principal.is_staff() {
        return Ok(());
    }
    call.app.rate_limits.charge_form(ClientAddress(call.address))
}
