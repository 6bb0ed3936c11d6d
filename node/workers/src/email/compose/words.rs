//! The sentences of an email: the theme's, and the merchant's own.

use shop::Money;
use shop::email::{EmailSettings, EmailText};
use shopnode_integrations::email::templates::{harmless, one_line};
use shopnode_languages::{Language, fill};
use shopnode_theme::{Frame, Theme};

use super::page::Page;

const NO_BREAK_SPACES: [char; 2] = ['\u{a0}', '\u{202f}'];

pub(super) struct Words<'a> {
    pub theme: &'a Theme,
    pub frame: &'a Frame,
    /// The order's number; 0 for a withdrawal that names none.
    pub number: u64,
}

impl Words<'_> {
    /// Begins an email with the texts `subject_EVENT` and `heading_EVENT`. The subject may name `amount`.
    pub fn begin(&self, event: &str, amount: Money, lead: String) -> Page {
        // Mail filters match English subjects, so their amounts keep the form `24.90 EUR`.
        let is_english = self.frame.language.primary() == Language::ENGLISH;
        let amount = if is_english { amount.to_string() } else { self.frame.texts.money(amount) };
        let subject = harmless(&self.say(&format!("subject_{event}"), &[("amount", &amount)]));
        Page {
            number: self.number,
            subject: self.say("subject", &[("shop", &self.frame.name), ("subject", &subject)]),
            heading: self.say(&format!("heading_{event}"), &[]),
            paragraphs: vec![lead],
            ..Page::default()
        }
    }

    /// Returns a text of the section `[email]` with its `{names}` filled in.
    pub fn say(&self, name: &str, values: &[(&str, &str)]) -> String {
        let built_in = || self.frame.texts.find("email", name).map(|found| found.text.clone());
        let text = self.theme.text(&self.frame.texts, "email", name).or_else(built_in);
        self.fill(text.as_deref().unwrap_or(name), values)
    }

    pub fn pre_order(&self, title: &str, date: shop::calendar::Date) -> String {
        self.say("pre_order", &[("title", title), ("date", &self.frame.texts.date(&date.to_string()))])
    }

    /// Returns the merchant's words for the email that `event` names.
    pub fn own<'s>(&self, settings: &'s EmailSettings, event: &str) -> Option<&'s EmailText> {
        self.frame.language.pick(settings.texts.get(event)?)
    }

    /// Puts the merchant's words into a page that has only its first sentence. `name` is the customer's.
    pub fn add_own(&self, page: &mut Page, own: &EmailText, name: &str) {
        let name = harmless(name);
        let fill = |text: &str| self.fill(text, &[("name", &name), ("shop", &self.frame.name)]);
        if let Some(subject) = &own.subject {
            page.subject = harmless(&fill(subject));
        }
        if let Some(heading) = &own.heading {
            page.heading = fill(heading);
        }
        let lines = own.message.iter().flat_map(|message| message.lines());
        page.paragraphs.extend(lines.map(fill).filter(|line| !line.is_empty()));
    }

    /// Values are not searched for further names.
    fn fill(&self, text: &str, values: &[(&str, &str)]) -> String {
        let number = if self.number == 0 { "\u{2013}".to_owned() } else { self.number.to_string() };
        let filled = fill(text, &[&[("number", number.as_str())], values].concat());
        // Amounts, and French punctuation, have no-break spaces, which stay.
        let pieces = filled.split_inclusive(NO_BREAK_SPACES).map(|piece| {
            let words = piece.trim_end_matches(NO_BREAK_SPACES);
            one_line(words) + &piece[words.len()..]
        });
        pieces.collect()
    }
}
