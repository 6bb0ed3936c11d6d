//! Writes the mail with the code of a gift card.

use shopnode_languages::Texts;

use super::{Rendered, harmless, one_line};

pub struct Gift<'a> {
    pub code: &'a str,
    pub balance: &'a str,
    pub last_day: Option<&'a str>,
    /// What staff or the buyer have written to the recipient.
    pub message: Option<&'a str>,
    pub recipient: Option<&'a str>,
    pub sender: Option<&'a str>,
}

/// Returns the mail. `url` is the address of the shop.
pub fn render_gift_card(shop_name: &str, url: &str, gift: &Gift<'_>, texts: &Texts) -> Rendered {
    let shop = harmless(shop_name);
    let Gift { code, balance, .. } = gift;
    let say = |name, values: &[(&str, &str)]| texts.say("account_email", name, values);
    let card = [("amount", *balance), ("shop", &shop)];
    let sent = if gift.message.is_some() { "gift_sender_message" } else { "gift_sender" };
    let paragraphs = [
        gift.recipient.map(|name| say("gift_greeting", &[("name", &harmless(name))])),
        gift.sender.map(|name| say(sent, &[("name", &harmless(name))])),
        gift.message.map(|text| Vec::from_iter(text.lines().map(one_line)).join("\n")),
        Some(format!("{}\n\n{code}", say("gift_lead", &card))),
        gift.last_day.map(|day| say("gift_valid", &[("day", day)])),
        Some(format!("{}\n\n{shop}\n{url}\n", say("gift_usage", &[]))),
    ];
    let text = Vec::from_iter(paragraphs.into_iter().flatten()).join("\n\n");
    Rendered { subject: say("gift_subject", &card), text, html: String::new() }
}
