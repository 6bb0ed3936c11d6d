use shopnode_languages::{Language, Texts};

use super::{
    render_address_changed, render_app_signed_out, render_code, render_invitation, render_new_address,
};

/// To accept a deliberate change of a template, run the tests with `GOLDEN=write` and read the diff.
fn golden(file: &str, content: &str) {
    let path = format!("{}/src/email/templates/golden/{file}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("GOLDEN").is_some_and(|value| value == "write") {
        std::fs::write(&path, content).unwrap();
    }
    assert_eq!(content, std::fs::read_to_string(&path).unwrap(), "{path}");
}

#[test]
fn a_code_is_mailed_as_plain_text_in_two_languages() {
    let check = |name: &str, language, subject: &str| {
        let mail = render_code(
            "Tea\r\n& Co",
            "01234567",
            "https://shop.example/login/code",
            &Texts::built_in(language),
        );
        assert_eq!((mail.subject.as_str(), mail.html.as_str()), (subject, ""));
        golden(&format!("{name}.txt"), &mail.text);
    };
    check("code_en", Language::ENGLISH, "01234567 is your code for Tea & Co");
    check("code_de", Language::GERMAN, "01234567 ist Ihr Code für Tea & Co");
}

#[test]
fn both_addresses_learn_of_a_change() {
    for (language, tag) in [(Language::ENGLISH, "en"), (Language::GERMAN, "de")] {
        let asked = render_new_address("Tea & Co", "01234567", &Texts::built_in(language));
        assert!(asked.subject.starts_with("01234567 "), "{}", asked.subject);
        golden(&format!("new_address_{tag}.txt"), &asked.text);
        let told = render_address_changed(
            "Tea & Co",
            "https://shop.example/login/undo?token=x",
            &Texts::built_in(language),
        );
        golden(&format!("address_changed_{tag}.txt"), &told.text);
    }
}

#[test]
fn a_person_learns_which_app_was_signed_out() {
    let mail = render_app_signed_out("Tea & Co", "Loyalty\r\ncard", &Texts::built_in(Language::GERMAN));
    assert!(mail.subject.starts_with("Tea & Co: ") && mail.html.is_empty(), "{}", mail.subject);
    assert!(mail.text.starts_with("Die App \"Loyalty card\" wurde"), "{}", mail.text);
}

/// A mail scanner opens links. So the secret is in the fragment, which no browser sends, and can be typed.
#[test]
fn an_invitation_has_a_link_and_a_code() {
    for (language, begin) in
        [(Language::ENGLISH, "Tea & Co invites you"), (Language::GERMAN, "Tea & Co lädt Sie")]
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
