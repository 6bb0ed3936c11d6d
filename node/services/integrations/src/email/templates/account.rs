//! Writes the emails about a customer's account, from the section `[account_email]` of their language.

use shopnode_languages::Texts;

use super::{Rendered, harmless};

/// Makes an email of paragraphs, and signs it with the shop's name.
fn letter(subject: String, paragraphs: &[&str], shop: &str) -> Rendered {
    Rendered { subject, text: format!("{}\n\n{shop}\n", paragraphs.join("\n\n")), html: String::new() }
}

/// Returns the email with a sign-in code, which is also in the subject, because phones show that. `page` is the address of
/// the page for the code.
///
/// The link has the code in the fragment, which browsers do not send. Mail scanners open links before the customer does, and
/// use nothing up. The page fills in the code, and only in the browser that requested it.
pub fn render_code(shop_name: &str, code: &str, page: &str, texts: &Texts) -> Rendered {
    let shop = harmless(shop_name);
    let text = |name| texts.get("account_email", name);
    let subject = texts.say("account_email", "code_subject", &[("code", code), ("shop", &shop)]);
    let link = format!("{page}#c={code}");
    letter(subject, &[text("code_lead"), code, text("code_link"), &link, text("code_warning")], &shop)
}

/// Returns the email that proves a new address with a code.
pub fn render_new_address(shop_name: &str, code: &str, texts: &Texts) -> Rendered {
    let shop = harmless(shop_name);
    let text = |name| texts.get("account_email", name);
    let subject = texts.say("account_email", "new_address_subject", &[("code", code), ("shop", &shop)]);
    letter(subject, &[text("new_address_lead"), code, text("new_address_valid"), text("code_warning")], &shop)
}

/// Returns the email to the old address. The page behind the link asks before it undoes anything, because mail scanners open
/// links.
pub fn render_address_changed(shop_name: &str, link: &str, texts: &Texts) -> Rendered {
    let shop = harmless(shop_name);
    let text = |name| texts.get("account_email", name);
    let subject = texts.say("account_email", "changed_subject", &[("shop", &shop)]);
    letter(subject, &[text("changed_lead"), text("changed_link"), link, text("changed_ignore")], &shop)
}

/// Returns the email to a person whose app was signed out, because its refresh token was copied. `app` is the app's name,
/// which its partner has chosen.
pub fn render_app_signed_out(shop_name: &str, app: &str, texts: &Texts) -> Rendered {
    let shop = harmless(shop_name);
    let app = harmless(app);
    let say = |name| texts.say("account_email", name, &[("shop", &shop), ("app", &app)]);
    letter(say("app_subject"), &[&say("app_lead"), &say("app_advice")], &shop)
}
