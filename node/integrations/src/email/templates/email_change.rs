//! Writes the two mails about a change of a customer's email address: plain text, in the customer's language.

use shopnode_base::language::Language;

use super::{Rendered, harmless};

/// Returns the mail that proves the new address with a code.
pub fn render_new_address(shop_name: &str, code: &str, language: Language) -> Rendered {
    let shop = harmless(shop_name);
    let (subject, text) = match language {
        Language::English => (
            format!("{code} confirms your new email address at {shop}"),
            format!(
                "Your code to confirm your new email address:\n\n{code}\n\nIt is valid for 10 minutes, on \
                 the device where you are signed in.\n\nDo not share this code. If you did not request it, \
                 you can ignore this email.\n\n{shop}\n"
            ),
        ),
        Language::German => (
            format!("{code} bestätigt Ihre neue Mailadresse bei {shop}"),
            format!(
                "Ihr Code für die neue Mailadresse:\n\n{code}\n\nEr gilt 10 Minuten lang, dort, wo Sie angemeldet sind.\n\n\
                 Geben Sie ihn niemandem weiter. Wenn Sie ihn nicht angefordert haben, müssen Sie nichts tun.\n\n{shop}\n"
            ),
        ),
    };
    Rendered { subject, text, html: String::new() }
}

/// Returns the mail to the old address. The page behind the link asks before it undoes anything, because mail scanners open
/// links.
pub fn render_address_changed(shop_name: &str, link: &str, language: Language) -> Rendered {
    let shop = harmless(shop_name);
    let (subject, text) = match language {
        Language::English => (
            format!("Your email address at {shop} has changed"),
            format!(
                "The email address of your account was changed. You can no longer sign in with this \
                 address.\n\nIf you did not make this change, recover your account within 7 days:\n\n\
                 {link}\n\nIf you made this change, you can ignore this email.\n\n{shop}\n"
            ),
        ),
        Language::German => (
            format!("Ihre Mailadresse bei {shop} wurde geändert"),
            format!(
                "Ihr Konto hat jetzt eine andere Mailadresse. Mit dieser können Sie sich nicht mehr anmelden.\n\n\
                 Wenn Sie das nicht waren, holen Sie sich Ihr Konto innerhalb von 7 Tagen zurück:\n\n{link}\n\n\
                 Wenn Sie es selbst geändert haben, müssen Sie nichts tun.\n\n{shop}\n"
            ),
        ),
    };
    Rendered { subject, text, html: String::new() }
}
