//! Writes the mail with a sign-in code: plain text, in the customer's language.
//!
//! Its link has the code in the fragment, which browsers do not send. Mail scanners open links before the customer does, and use
//! nothing up. The page fills in the code, and only in the browser that requested it.

use shopnode_base::language::Language;

use super::{Rendered, harmless};

/// Returns the mail. `page` is the address of the page for the code. The code has a line of its own. It is also in the subject,
/// because phones show the subject.
pub fn render_code(shop_name: &str, code: &str, page: &str, language: Language) -> Rendered {
    let shop = harmless(shop_name);
    let (subject, text) = match language {
        Language::English => (
            format!("{code} is your code for {shop}"),
            format!(
                "Your sign-in code:\n\n{code}\n\nIt is valid for 10 minutes, on the device that requested \
                 it. On that device, you can also open this link to fill it in:\n\n{page}#c={code}\n\nDo \
                 not share this code. If you did not request it, you can ignore this email.\n\n{shop}\n"
            ),
        ),
        Language::German => (
            format!("{code} ist Ihr Code für {shop}"),
            format!(
                "Ihr Code zum Anmelden:\n\n{code}\n\nEr gilt 10 Minuten lang, auf dem Gerät, das ihn angefordert hat. Wenn Sie \
                 dies dort lesen, trägt dieser Link ihn ein:\n\n{page}#c={code}\n\n\
                 Geben Sie ihn niemandem weiter. Wenn Sie ihn nicht angefordert haben, müssen Sie nichts tun.\n\n{shop}\n"
            ),
        ),
    };
    Rendered { subject, text, html: String::new() }
}
