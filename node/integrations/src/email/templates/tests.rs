use shop::{Currency, Money};
use shopnode_base::language::Language;

use super::{
    Address, Line, OrderMail, Place, Totals, Tracking, render, render_address_changed, render_app_signed_out,
    render_code, render_invitation, render_new_address,
};

fn lines(is_priced: bool) -> Vec<Line> {
    let line = |title: &str, sku: &str, quantity, minor| Line {
        title: title.to_owned(),
        sku: sku.to_owned(),
        quantity,
        total: is_priced.then(|| Money::new(minor, Currency::EUR)),
    };
    vec![line("Green tea", "TEA-1", 2, 1998), line("Cup <large>", "CUP-9", 1, 1250)]
}

fn totals() -> Totals {
    let amounts = shop::order::Totals { subtotal: 3248, discount: 248, tax: 0, shipping: 490, total: 3490 };
    Totals { currency: Currency::EUR, amounts, delivery: Some("Shipping") }
}

fn confirmed() -> OrderMail {
    OrderMail {
        shop_name: "Tea & Co".to_owned(),
        order_number: "1042".to_owned(),
        subject: "order 1042 confirmed".to_owned(),
        paragraphs: vec!["Thank you for your order.".to_owned(), "34.90 EUR is due.".to_owned()],
        instructions: Some("Tea & Co\r\nIBAN DE02 1203 0000 0000 2020 51".to_owned()),
        tracking: None,
        lists: vec![("Items", lines(true))],
        totals: Some(totals()),
        place: Some(Place::Address(Box::new(Address {
            name: "Ada Lovelace".to_owned(),
            line1: "1 Main St".to_owned(),
            line2: None,
            city: "Berlin".to_owned(),
            region: None,
            postal_code: "10115".to_owned(),
            country: "DE".to_owned(),
            company: None,
            district: None,
        }))),
    }
}

fn shipped(url: &str) -> OrderMail {
    OrderMail {
        subject: "order 1042 shipped".to_owned(),
        paragraphs: vec!["Your order is on its way.".to_owned()],
        instructions: None,
        tracking: Some(Tracking {
            carrier: "DHL".to_owned(),
            number: "JD0123".to_owned(),
            url: Some(url.to_owned()),
        }),
        lists: vec![("In this shipment", lines(false)), ("Still to come", Vec::new())],
        totals: None,
        ..confirmed()
    }
}

/// To accept a deliberate change of a template, run the tests with `GOLDEN=write` and read the diff.
fn check(name: &str, mail: &OrderMail, subject: &str) {
    let rendered = render(mail);
    assert_eq!(rendered.subject, subject);
    for (kind, content) in [("txt", &rendered.text), ("html", &rendered.html)] {
        golden(&format!("{name}.{kind}"), content);
    }
}

fn golden(file: &str, content: &str) {
    let path = format!("{}/src/email/templates/golden/{file}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("GOLDEN").is_some_and(|value| value == "write") {
        std::fs::write(&path, content).unwrap();
    }
    assert_eq!(content, std::fs::read_to_string(&path).unwrap(), "{path}");
}

#[test]
fn the_mails_read_as_they_should() {
    check("confirmed", &confirmed(), "Tea & Co: order 1042 confirmed");
    check("shipped", &shipped("https://dhl.example/?a=1&b=2"), "Tea & Co: order 1042 shipped");
}

#[test]
fn a_code_is_mailed_as_plain_text_in_two_languages() {
    let check = |name: &str, language, subject: &str| {
        let mail = render_code("Tea\r\n& Co", "01234567", "https://shop.example/login/code", language);
        assert_eq!((mail.subject.as_str(), mail.html.as_str()), (subject, ""));
        golden(&format!("{name}.txt"), &mail.text);
    };
    check("code_en", Language::English, "01234567 is your code for Tea & Co");
    check("code_de", Language::German, "01234567 ist Ihr Code für Tea & Co");
}

#[test]
fn both_addresses_learn_of_a_change() {
    for (language, tag) in [(Language::English, "en"), (Language::German, "de")] {
        let asked = render_new_address("Tea & Co", "01234567", language);
        assert!(asked.subject.starts_with("01234567 "), "{}", asked.subject);
        golden(&format!("new_address_{tag}.txt"), &asked.text);
        let told = render_address_changed("Tea & Co", "https://shop.example/login/undo?token=x", language);
        golden(&format!("address_changed_{tag}.txt"), &told.text);
    }
}

#[test]
fn a_person_learns_in_two_languages_which_app_was_signed_out() {
    let mail = render_app_signed_out("Tea & Co", "Loyalty\r\ncard");
    assert!(mail.subject.starts_with("Tea & Co: ") && mail.html.is_empty(), "{}", mail.subject);
    assert_eq!(mail.text.matches("\"Loyalty card\"").count(), 2, "{}", mail.text);
}

/// A mail scanner opens links. So the secret is in the fragment, which no browser sends, and can be typed.
#[test]
fn an_invitation_has_a_link_and_a_code() {
    for (language, begin) in
        [(Language::English, "Tea & Co invites you"), (Language::German, "Tea & Co lädt Sie")]
    {
        let mail =
            render_invitation("Tea & Co", "https://shop.example/console/invitation", "s3cr3t", language);
        assert!(mail.subject.starts_with(begin), "{}", mail.subject);
        assert!(
            mail.text.contains("\n\nhttps://shop.example/console/invitation#c=s3cr3t\n\n"),
            "{}",
            mail.text
        );
        assert!(mail.text.contains("\n\ns3cr3t\n"), "{}", mail.text);
        assert!(mail.html.is_empty());
    }
}

#[test]
fn amounts_have_the_digits_of_their_currency() {
    let check = |currency: &str, expect: &str| {
        let mail = OrderMail {
            totals: Some(Totals { currency: currency.parse().unwrap(), ..totals() }),
            ..confirmed()
        };
        let text = render(&mail).text;
        assert!(text.contains(&format!("  {expect}\n")), "{expect} in {text}");
    };
    check("EUR", "34.90 EUR");
    check("JPY", "3490 JPY");
    check("KWD", "3.490 KWD");
}

#[test]
fn a_value_stays_a_value() {
    let attack = "x\r\nBcc: eve@example.com\n\n<script>alert('1')</script>\u{202e}\"";
    let mut mail = shipped("javascript:alert(1)");
    mail.shop_name = attack.to_owned();
    mail.order_number = attack.to_owned();
    mail.subject = attack.to_owned();
    mail.paragraphs.push(attack.to_owned());
    mail.instructions = Some("<script>\r\u{202e}".to_owned());
    mail.lists[0].1[0].title = attack.to_owned();
    mail.lists[0].1[0].sku = attack.to_owned();
    if let Some(Place::Address(address)) = &mut mail.place {
        address.name = attack.to_owned();
        address.line2 = Some(attack.to_owned());
    }
    let rendered = render(&mail);
    assert!(!rendered.subject.chars().any(char::is_control), "{:?}", rendered.subject);
    assert!(!rendered.text.lines().any(|line| line.starts_with("Bcc:")), "{}", rendered.text);
    assert!(!rendered.html.contains("<script"), "{}", rendered.html);
    assert!(!rendered.html.contains("javascript"), "{}", rendered.html);
    for part in [&rendered.subject, &rendered.text, &rendered.html] {
        assert!(!part.contains('\u{202e}') && !part.contains('\r'));
    }
}

#[test]
fn only_https_links_are_links() {
    let link = |url: &str| render(&shipped(url)).html.contains("<a ");
    assert!(link("https://dhl.example/x"));
    assert!(!link("http://dhl.example/x"));
    assert!(!link("https://dhl.example/\"onclick=\"x y"));
    assert!(!link("data:text/html,x"));
}

#[test]
fn a_mail_is_bounded() {
    let mut mail = confirmed();
    mail.lists[0].1 = vec![lines(true)[0].clone(); 5000];
    mail.lists[0].1[0].title = "x".repeat(1_000_000);
    let rendered = render(&mail);
    assert!(rendered.text.contains("and 4900 more"));
    assert!(rendered.html.len() < 100_000, "{}", rendered.html.len());
}

#[test]
fn tax_in_gross_prices_is_not_shown_as_added() {
    let text = |tax| {
        let amounts = shop::order::Totals { tax, total: 3490 - 190 + tax, ..totals().amounts };
        render(&OrderMail { totals: Some(Totals { amounts, ..totals() }), ..confirmed() }).text
    };
    assert!(text(190).contains("Included tax") && !text(190).contains("-1.90"), "{}", text(190));
    assert!(!text(0).contains("Included tax") && text(0).contains("-1.90"), "{}", text(0));
}
