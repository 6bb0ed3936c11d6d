//! Gives an email that is written as plain text the design of the emails about orders.
//!
//! It always uses the built-in template. These emails have codes and links that open accounts, and a merchant's template
//! could send them to another host in the address of an image.

use serde::Serialize;
use shop::settings::settings;
use shop::storefront::storefront;
use shopnode_integrations::email::templates::{Rendered, harmless};
use shopnode_languages::{Language, Texts};
use shopnode_theme::{Frame, Locale, Theme};
use storage::{Fault, View};

use super::page::Page;
use super::parts::logo;
use crate::Mail;

pub struct Letterhead {
    /// The shop's name.
    pub shop: String,
    frame: Frame,
}

/// The lines of a text that stand out. No other line becomes a link, whatever it looks like.
#[derive(Default, Serialize)]
pub struct Highlights {
    pub code: Option<String>,
    pub link: Option<String>,
}

#[derive(Serialize)]
struct Letter {
    #[serde(flatten)]
    page: Page,
    highlights: Highlights,
}

/// Adds an English HTML part that loads nothing from the shop, which may be down.
pub fn with_letterhead(view: &View<'_>, content: Rendered) -> Result<Rendered, Fault> {
    Ok(Letterhead::read(view, Language::ENGLISH)?.render(None, content, Highlights::default()))
}

impl Letterhead {
    pub fn read(view: &View<'_>, language: Language) -> Result<Self, Fault> {
        let settings = settings(view)?;
        let mut storefront = storefront(view)?.settings;
        storefront.languages = vec![language.to_string()];
        let frame = Frame::read(view, &settings, &storefront, Locale::default(), "")?;
        Ok(Self { shop: settings.store_name, frame })
    }

    pub fn texts(&self) -> &Texts {
        &self.frame.texts
    }

    /// Adds the HTML part. If that fails, the email still has its text.
    pub fn apply(&self, mail: &Mail, content: Rendered, highlights: Highlights) -> Rendered {
        self.render(mail.is_public.then_some(mail.public_base.as_str()), content, highlights)
    }

    fn render(&self, base: Option<&str>, mut content: Rendered, highlights: Highlights) -> Rendered {
        let frame = &self.frame;
        // The footer takes the place of the signature.
        let signature = harmless(&self.shop);
        let lines = content.text.lines().filter(|line| !line.is_empty() && *line != signature);
        let page = Page {
            subject: content.subject.clone(),
            heading: content.subject.clone(),
            logo: logo(frame, base),
            paragraphs: lines.map(str::to_owned).collect(),
            ..Page::default()
        };
        match Theme::built_in().render("emails/order.html", frame, &Letter { page, highlights }) {
            Ok(html) => content.html = html,
            Err(error) => tracing::error!(%error, "an email's template failed"),
        }
        content
    }
}
