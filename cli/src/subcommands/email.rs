//! `shopctl email`: sets the mail server, the sender and the texts of emails, and tries them.

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use serde_json::Value;
use shopnode_api_types::email_settings::{EMAIL_KINDS, EmailSettingsView, TestEmailResult};
use shopnode_operations::{self as op, Operation};

use super::input::secret;
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::table::{Cell, Table};
use crate::verb::{Call, Layout, Request, Verb, View};

pub const NOUN: Verb = noun! {
    /// Set the mail server, the sender and your own words in emails, and send a test email
    "email":

    /// Show the sender, and the emails that have your own words
    "show" => read(op::GetEmailSettings).shows(SETTINGS);
    /// Change the sender. An empty value resets a setting
    "sender"(
        /// Name that recipients see
        --name: Option<String> => "sender.name",
        /// Address that emails come from
        --address: Option<String> => "sender.address",
        /// Address that replies go to
        --reply_to "ADDRESS": Option<String> => "sender.reply_to",
    ) => patch(op::PatchEmailSettings).says("updated the emails").shows(SETTINGS);
    /// Put your own words into an email. An empty value resets a text
    ///
    /// {number}, {name} and {shop} stand for the order's number, the customer's name and the shop's.
    "text"(
        /// The email
        kind: String = PossibleValuesParser::new(EMAIL_KINDS),
        /// The email's language, e.g. de
        --language: String,
        /// Replaces the subject
        --subject "TEXT": Option<String> => "texts.$kind.$language.subject",
        /// Replaces the heading
        --heading "TEXT": Option<String> => "texts.$kind.$language.heading",
        /// Follows the email's first sentence
        --message "TEXT": Option<String> => "texts.$kind.$language.message",
    ) => patch(op::PatchEmailSettings).says("updated the emails").shows(SETTINGS);
    /// Print an email about an invented order
    "preview"(
        /// The email
        --kind: String [Default("confirmed")] = PossibleValuesParser::new(EMAIL_KINDS) => "kind",
        /// Defaults to the storefront's default language
        --language: Option<String> => "language",
        /// Print the HTML part instead of the plain text
        --html: bool,
    ) => query(op::PreviewEmail)
        .prints("Subject: {subject}\n\n{text}")
        .when("html", &Call::query(op::PreviewEmail).prints("{html}"));
    /// Send an email about an invented order, and show the mail server's response
    "test"(
        /// The recipient's address
        to: String => "to",
        /// The email
        --kind: String [Default("confirmed")] = PossibleValuesParser::new(EMAIL_KINDS) => "sample.kind",
        /// Defaults to the storefront's default language
        --language: Option<String> => "sample.language",
    ) => change(op::SendTestEmail) via test();
    /// Show the mail server
    "server" => read(op::GetMailServer).shows(&[SERVER]);
    /// Set the mail server. If its name stays the same, so does everything that you do not name
    "connect"(
        /// The SMTP server's name, e.g. smtp.example.com
        host: String => "host",
        /// Defaults to 587, or to 465 with `--security tls`
        --port: Option<u16> => "port",
        /// The connection's encryption (default: starttls)
        --security: Option<String> [OneOf(&["starttls", "tls", "none"])] => "security",
        /// User name. Its password is read from the terminal or from stdin. An empty name removes it
        --user: Option<String> => "user",
        /// File that contains the password
        --password_file "FILE": Option<PathBuf> [Requires("user")],
    ) => change(op::PutMailServer)
        .if_match()
        .says("set the mail server: try it with `shopctl email test ADDRESS`")
        .shows(&[SERVER])
        via connect(password_file);
    /// Remove the mail server, so that the shop sends no email
    "disconnect" => change(op::DeleteMailServer).if_match().notes("removed the mail server");
};

const SETTINGS: View = &[SENDER.of("sender"), Layout::with(typed!(texts)).unless_empty()];

const SENDER: Layout = details! {
    "sender's name": text("name") | dash(),
    "sender's address": text("address") | dash(),
    "reply to": text("reply_to") | dash(),
};

const SERVER: Layout = details! {
    "host": text("host") | dash(),
    "port": text("port") | dash(),
    "security": word("security") | dash(),
    "user": text("user") | dash(),
    "from the configuration file": text("overridden_by") | dash(),
};

fn texts(view: &EmailSettingsView) -> Table {
    let mut texts = Table::new(&["EMAIL", "LANGUAGE", "SUBJECT", "HEADING", "MESSAGE"]);
    for (kind, languages) in &view.texts {
        for (language, text) in languages {
            let own = [&text.subject, &text.heading, &text.message].map(|text| Cell::maybe(text.as_ref()));
            texts.row([Cell::text(kind), Cell::text(language)].into_iter().chain(own).collect());
        }
    }
    texts
}

async fn connect(mut request: Request<'_>, password_file: Option<PathBuf>) -> Result<(), Failure> {
    let current: Value = request.context.client.fetch(&op::GetMailServer.at([])).await?;
    if keep_unnamed(&mut request.fields, &current) {
        let file = password_file.unwrap_or_else(|| "-".into());
        request.set(&["password"], secret(request.context, &file, "Password")?.into());
    }
    request.finish().await
}

/// Completes the fields from the current server, if it has the same name. Returns whether they need a password: the shop keeps
/// the stored one only for the same port and user.
fn keep_unnamed(fields: &mut Value, current: &Value) -> bool {
    let names_user = fields.get("user").is_some();
    if fields["host"] == current["host"] {
        let keeps_security = fields.get("security").is_none_or(|security| *security == current["security"]);
        for name in ["port", "security", "user"] {
            // Another kind of encryption has another default port.
            if fields.get(name).is_none() && (name != "port" || keeps_security) {
                fields[name] = current[name].clone();
            }
        }
    }
    if fields["user"] == "" {
        fields["user"] = Value::Null;
    }
    !fields["user"].is_null() && (names_user || fields["port"] != current["port"])
}

async fn test(request: Request<'_>) -> Result<(), Failure> {
    let context = request.context;
    let body = request.send().await?.body;
    if context.output.is_json() {
        context.output.line(&body)?;
    }
    let result: TestEmailResult = output::read(&body)?;
    if !result.is_sent {
        let reply = result.reply.map(|reply| format!(" ({reply})")).unwrap_or_default();
        return Err(Failure::Failed(clean(&format!("{}{reply}", result.detail.unwrap_or_default()))));
    }
    context.output.say(&format!("the mail server accepted the email to {}", clean(&result.to)));
    context.output.say("when it arrives, check that its Authentication-Results header has spf=pass, dkim=pass and dmarc=pass");
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::keep_unnamed;

    #[test]
    fn the_same_server_keeps_what_is_not_named() {
        let current = json!({"host": "a", "port": 2465, "security": "tls", "user": "shop"});
        let mut fields = json!({"host": "a", "port": 465});
        assert!(keep_unnamed(&mut fields, &current));
        assert_eq!(fields, json!({"host": "a", "port": 465, "security": "tls", "user": "shop"}));

        let mut fields = json!({"host": "a", "user": ""});
        assert!(!keep_unnamed(&mut fields, &current));
        assert_eq!(fields, json!({"host": "a", "port": 2465, "security": "tls", "user": null}));

        let mut fields = json!({"host": "b"});
        assert!(!keep_unnamed(&mut fields, &current));
        assert_eq!(fields, json!({"host": "b"}));
    }
}
