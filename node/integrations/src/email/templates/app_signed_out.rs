//! Writes the mail to a person whose app was signed out, because its refresh token was copied. It is in both languages, because
//! the shop does not know the person's.

use super::{Rendered, harmless};

/// Returns the mail. `app` is the app's name, which its partner has chosen.
pub fn render_app_signed_out(shop_name: &str, app: &str) -> Rendered {
    let (shop, app) = (harmless(shop_name), harmless(app));
    let subject = format!("{shop}: an app was signed out / eine App wurde abgemeldet");
    let text = format!(
        "The app \"{app}\" was signed out of your account at {shop}, because one of its old tokens was \
         used again. Someone may have copied that token.\n\n\
         If you use the app, sign in to it again. If you do not recognise it, check your account for \
         devices that are not yours, and sign them out.\n\n\
         ---\n\n\
         Die App \"{app}\" wurde von Ihrem Konto bei {shop} abgemeldet, weil ein alter Schlüssel von ihr \
         noch einmal benutzt wurde. Vielleicht hat ihn jemand kopiert.\n\n\
         Wenn Sie die App benutzen, melden Sie sich dort neu an. Wenn Sie sie nicht kennen, sehen Sie in \
         Ihrem Konto nach fremden Geräten, und melden Sie sie ab.\n\n\
         {shop}\n"
    );
    Rendered { subject, text, html: String::new() }
}
