//! `shopctl email`: sets the mail server, the sender and the texts of emails, and tries them.

use std::path::PathBuf;

use serde_json::{Value, json};
use shopnode_api_types::email_settings::{EMAIL_KINDS, EmailPreview, EmailSettingsView, TestEmailResult};
use shopnode_api_types::providers::MailServerView;
use shopnode_operations::{self as op, Operation};

use super::input::{Patch, secret};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::table::{Cell, Table};

/// Set the mail server, the sender and your own words in emails, and send a test email
#[derive(Debug, clap::Subcommand)]
pub enum Email {
    /// Show the sender, and the emails that have your own words
    Show,
    /// Change the sender. An empty value resets a setting
    Sender {
        /// Name that recipients see
        #[arg(long)]
        name: Option<String>,
        /// Address that emails come from
        #[arg(long)]
        address: Option<String>,
        /// Address that replies go to
        #[arg(long, value_name = "ADDRESS")]
        reply_to: Option<String>,
    },
    /// Put your own words into an email. An empty value resets a text
    ///
    /// {number}, {name} and {shop} stand for the order's number, the customer's name and the shop's.
    Text {
        /// The email
        #[arg(value_parser = EMAIL_KINDS)]
        kind: String,
        /// The email's language, e.g. de
        #[arg(long)]
        language: String,
        /// Replaces the subject
        #[arg(long, value_name = "TEXT")]
        subject: Option<String>,
        /// Replaces the heading
        #[arg(long, value_name = "TEXT")]
        heading: Option<String>,
        /// Follows the email's first sentence
        #[arg(long, value_name = "TEXT")]
        message: Option<String>,
    },
    /// Print an email about an invented order
    Preview {
        #[command(flatten)]
        sample: Sample,
        /// Print the HTML part instead of the plain text
        #[arg(long)]
        html: bool,
    },
    /// Send an email about an invented order, and show the mail server's response
    Test {
        /// The recipient's address
        to: String,
        #[command(flatten)]
        sample: Sample,
    },
    /// Show the mail server
    Server,
    /// Set the mail server
    Connect {
        /// The SMTP server's name, e.g. smtp.example.com
        host: String,
        /// Defaults to 587, or to 465 with `--security tls`
        #[arg(long)]
        port: Option<u16>,
        /// The connection's encryption
        #[arg(long, default_value = "starttls", value_parser = ["starttls", "tls", "none"])]
        security: String,
        /// User name. Its password is read from the terminal or from stdin
        #[arg(long)]
        user: Option<String>,
        /// File that contains the password
        #[arg(long, value_name = "FILE", requires = "user")]
        password_file: Option<PathBuf>,
    },
    /// Remove the mail server, so that the shop sends no email
    Disconnect,
}

#[derive(Debug, clap::Args)]
pub struct Sample {
    /// The email
    #[arg(long, default_value = "confirmed", value_parser = EMAIL_KINDS)]
    kind: String,
    /// Defaults to the storefront's default language
    #[arg(long)]
    language: Option<String>,
}

impl Sample {
    fn json(self) -> Value {
        json!({"kind": self.kind, "language": self.language})
    }
}

impl Email {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        let mut patch = Patch::of(None)?;
        match self {
            Self::Show => {
                let answer = client.get(&op::GetEmailSettings.at([]), &()).await?;
                return context.output.answer(&answer.body, tables);
            }
            Self::Server => {
                let answer = client.get(&op::GetMailServer.at([]), &()).await?;
                return context.output.answer(&answer.body, server);
            }
            Self::Preview { sample, html } => return preview(context, sample, html).await,
            Self::Test { to, sample } => return test(context, to, sample).await,
            Self::Connect { host, port, security, user, password_file } => {
                let file = user.as_ref().map(|_| password_file.unwrap_or_else(|| "-".into()));
                let password = file.map(|file| secret(context, &file, "Password")).transpose()?;
                let body = json!({"host": host, "port": port, "security": security, "user": user, "password": password});
                let answer = client.change_if(&op::PutMailServer.at([]), Payload::json(&body)?, None).await?;
                let sentence = "set the mail server: try it with `shopctl email test ADDRESS`";
                return context.changed(&answer, |view: &MailServerView| (sentence.to_owned(), server(view)));
            }
            Self::Disconnect => {
                client.change_if(&op::DeleteMailServer.at([]), Payload::Nothing, None).await?;
                context.output.say("removed the mail server");
                return Ok(());
            }
            Self::Sender { name, address, reply_to } => {
                for (field, value) in [("name", name), ("address", address), ("reply_to", reply_to)] {
                    patch.set(&["sender", field], value);
                }
            }
            Self::Text { kind, language, subject, heading, message } => {
                for (field, value) in [("subject", subject), ("heading", heading), ("message", message)] {
                    patch.set(&["texts", &kind, &language, field], value);
                }
            }
        }
        let answer =
            client.change_if(&op::PatchEmailSettings.at([]), Payload::json(&patch.finish()?)?, None).await?;
        context.changed(&answer, |view: &EmailSettingsView| ("updated the emails".to_owned(), tables(view)))
    }
}

async fn preview(context: &Context, sample: Sample, html: bool) -> Result<(), Failure> {
    let body = context.client.query(&op::PreviewEmail.at([]), &sample.json()).await?.body;
    if context.output.is_json() {
        return context.output.line(&body);
    }
    let email: EmailPreview = output::read(&body)?;
    let text = if html { email.html } else { format!("Subject: {}\n\n{}", email.subject, email.text) };
    text.lines().try_for_each(|line| context.output.line(&clean(line)))
}

async fn test(context: &Context, to: String, sample: Sample) -> Result<(), Failure> {
    let payload = Payload::json(&json!({"to": to, "sample": sample.json()}))?;
    let body = context.client.change(&op::SendTestEmail.at([]), payload).await?.body;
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

fn tables(view: &EmailSettingsView) -> Vec<Table> {
    let mut texts = Table::new(&["EMAIL", "LANGUAGE", "SUBJECT", "HEADING", "MESSAGE"]);
    for (kind, languages) in &view.texts {
        for (language, text) in languages {
            let own = [&text.subject, &text.heading, &text.message].map(|text| Cell::maybe(text.as_ref()));
            texts.row([Cell::text(kind), Cell::text(language)].into_iter().chain(own).collect());
        }
    }
    let sender = Table::details([
        ("sender's name", Cell::maybe(view.sender.name.as_ref())),
        ("sender's address", Cell::maybe(view.sender.address.as_ref())),
        ("reply to", Cell::maybe(view.sender.reply_to.as_ref())),
    ]);
    if texts.is_empty() { vec![sender] } else { vec![sender, texts] }
}

fn server(view: &MailServerView) -> Vec<Table> {
    vec![Table::details([
        ("host", Cell::maybe(view.host.as_ref())),
        ("port", Cell::maybe(view.port)),
        ("security", view.security.as_ref().map_or_else(|| Cell::maybe(None::<u16>), Cell::word)),
        ("user", Cell::maybe(view.user.as_ref())),
        ("from the configuration file", Cell::maybe(view.overridden_by.as_ref())),
    ])]
}
