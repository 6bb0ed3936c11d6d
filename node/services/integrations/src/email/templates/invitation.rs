//! Writes the mail that invites a staff member: plain text, in the language of the person who invites.

use shopnode_base::language::Language;

use super::{Rendered, harmless};

/// Returns the mail. `page` accepts invitations, and `secret` is the code of this one. Browsers send no fragment, so a mail scanner
/// that opens the link uses nothing up.
pub fn render_invitation(shop_name: &str, page: &str, secret: &str, language: Language) -> Rendered {
    let shop = harmless(shop_name);
    let (subject, text) = match language == Language::GERMAN {
        false => (
            format!("{shop} invites you to join its staff"),
            format!(
                "You are invited to join the staff of {shop}. Open this link within 7 days:\n\n\
                 {page}#c={secret}\n\nYou can then choose how to sign in.\n\nIf the page asks for an \
                 invitation code, enter:\n\n{secret}\n\nDo not share the link or the code: whoever uses \
                 them first can sign in as you.\n\n{shop}\n"
            ),
        ),
        true => (
            format!("{shop} lädt Sie als Mitglied des Teams ein"),
            format!(
                "Sie sind in das Team von {shop} eingeladen. Öffnen Sie diesen Link innerhalb von 7 Tagen:\n\n{page}#c={secret}\n\n\
                 Dort wählen Sie, wie Sie sich anmelden.\n\n\
                 Wenn die Seite nach dem Code der Einladung fragt, ist es dieser:\n\n{secret}\n\n\
                 Geben Sie beides nicht weiter: Wer es zuerst hat, kann sich an Ihrer Stelle anmelden.\n\n{shop}\n"
            ),
        ),
    };
    Rendered { subject, text, html: String::new() }
}
