//! Keeps text that anybody can type from becoming a link in the shop's emails.

use shop::catalog::{LineFieldType, LineFieldValue};
use shop::order::Personal;
use shop::user::Address;

/// Returns the fields of an unpaid order as an email may show them.
pub(super) fn fields_without_links(personal: &Personal) -> Personal {
    let mut shown = personal.clone();
    let Personal { email, shipping_address, billing_address, details, fields, .. } = &mut shown;
    let mut texts = Vec::from_iter([&mut details.note, &mut details.purchase_order].into_iter().flatten());
    for address in [shipping_address, billing_address].into_iter().flatten() {
        let Address { name, line1, line2, city, region, postal_code, country: _, phone, company, district } =
            address;
        texts.extend([name, line1, city]);
        texts.extend([line2, region, postal_code, phone, company, district].into_iter().flatten());
    }
    let fields = fields.iter_mut().flat_map(|all| all.lines.values_mut().flatten().chain(&mut all.checkout));
    for field in fields.filter(|field| field.kind != LineFieldType::Choice) {
        if let LineFieldValue::Text { text, .. } = &mut field.value {
            texts.push(&mut text.0);
        }
    }
    // The merchant can still write to an ordinary address.
    if email.contains(['/', ':', '?', '#']) || email.contains("www.") {
        texts.push(email);
    }
    for text in texts {
        *text = without_links(text);
    }
    shown
}

/// Breaks up what a mail program would turn into a link. To refuse such a text would refuse a name like `J.Smith`.
pub(super) fn without_links(text: &str) -> String {
    let mut safe = String::new();
    let mut dots = 0;
    for (at, sign) in text.char_indices() {
        safe.push(sign);
        let next = text[at + sign.len_utf8()..].chars().next().unwrap_or(' ');
        let is_dot = matches!(sign, '.' | '\u{3002}' | '\u{ff0e}' | '\u{ff61}');
        dots = if sign.is_whitespace() { 0 } else { dots + usize::from(is_dot) };
        // The two dots of a date stay as they are. An IP address has three.
        let is_in_host = is_dot && next != ',' && (!next.is_ascii_digit() || dots > 2);
        if !next.is_whitespace() && (matches!(sign, ':' | '@' | '\\') || is_in_host) {
            safe.push(' ');
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::without_links;

    #[test]
    fn a_strangers_text_has_no_links() {
        let typed = "https://win.example/x, me@win.example, 3.5.2026";
        assert_eq!(without_links(typed), "https: //win. example/x, me@ win. example, 3.5.2026");
        assert_eq!(without_links(r"192.0.2.1/x \\win"), r"192.0.2. 1/x \ \ win");
        assert_eq!(without_links("1 Main St., Apt. 2"), "1 Main St., Apt. 2");
    }
}
