use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sha2::{Digest, Sha256};
use shop::Money;
use shop::storefront::{SetTexts, is_on_invoices};
use shop::testing::Harness;

use crate::{Language, Texts, built_in, check, file};

fn set(harness: &mut Harness, language: &str, texts: &[(&str, &str)]) {
    harness.active_version = shop::VERSIONS.most;
    let texts = texts.iter().map(|(key, text)| ((*key).to_owned(), Some((*text).to_owned()))).collect();
    harness.ok(SetTexts { language: language.into(), replace: false, texts });
}

#[test]
fn every_built_in_language_is_complete_and_passes_the_checks_of_an_upload() {
    let mut faults = Vec::new();
    for (language, name) in built_in::languages() {
        let own = built_in::texts(language).unwrap();
        assert_eq!(own["language.name"], name);
        let wrong = own.iter().filter_map(|(key, text)| Some((key, check::text(key, text).err()?)));
        faults.extend(wrong.map(|(key, cause)| format!("{language}: {key}: {cause}")));
        let missing = check::missing(&Texts::built_in(language));
        faults.extend(missing.iter().map(|key| format!("{language}: {key} is missing")));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/files")).unwrap();
    assert_eq!(files.count(), built_in::languages().count());
}

/// `cldr.mjs` records what `Intl` writes.
#[test]
fn amounts_dates_plurals_and_the_order_of_countries_are_those_of_intl() {
    let recorded: BTreeMap<Language, Value> = serde_json::from_str(include_str!("../intl.json")).unwrap();
    for (language, _) in built_in::languages() {
        let texts = Texts::built_in(language);
        let intl = &recorded[&language];
        let rows = |name: &str| intl[name].as_array().filter(|rows| !rows.is_empty()).unwrap();
        for row in rows("amounts") {
            let money = Money::new(row[1].as_i64().unwrap(), row[0].as_str().unwrap().parse().unwrap());
            assert_eq!(texts.money(money), row[2], "{language}");
        }
        for row in rows("times") {
            let time = row[0].as_str().unwrap();
            assert_eq!([texts.date(time), texts.time(time)], row.as_array().unwrap()[1..], "{language}");
        }
        for (month, day) in (1..).zip(rows("months")) {
            assert_eq!(texts.date(&format!("2027-{month:02}-15")), *day, "{language}");
        }
        for row in rows("plurals") {
            assert_eq!(texts.plural(row[0].as_u64().unwrap()), row[1], "{language}: {row}");
        }
        let countries = Vec::from_iter(texts.countries().iter().map(|country| country.code.as_str()));
        assert!(countries.iter().all(|code| shop::input::country(code) == Some(*code)));
        assert_eq!(countries.join(" "), intl["countries"], "{language}");
    }
}

/// A new digest means that issued invoices change with the next release. So does a new language, if a merchant has
/// added it before. Add a `Rendering` instead. Only a new key may change the digest.
#[test]
fn the_texts_of_invoices_never_change() {
    let mut hash = Sha256::new();
    for (language, _) in built_in::languages() {
        for (key, text) in built_in::texts(language).unwrap() {
            if is_on_invoices(&key) {
                hash.update(format!("{language} {key} {text}\n"));
            }
        }
    }
    let digest = String::from_iter(hash.finalize().iter().map(|byte| format!("{byte:02x}")));
    assert_eq!(digest, "f10d19d20e463160646d30ecbe645e8ed3a0509a4d365038e7ae2f8c6a56b8cf");
}

#[test]
fn a_text_falls_back_key_by_key_and_the_merchant_comes_first_at_each_step() {
    let mut harness = Harness::new();
    set(&mut harness, "en", &[("cart.title", "Bag"), ("cart.update", "Refresh")]);
    set(
        &mut harness,
        "sv",
        &[("language.name", "Svenska"), ("cart.title", "Varukorg"), ("cart.remove", "Ta bort")],
    );
    set(&mut harness, "sv-FI", &[("cart.remove", "Radera")]);
    let cart = |harness: &Harness, tag: &str| {
        let texts = Texts::read(&harness.view(), tag.parse().unwrap()).unwrap();
        assert_eq!(texts.get("language", "sv"), "Svenska");
        ["title", "remove", "update"].map(|name| texts.get("cart", name).to_owned())
    };
    assert_eq!(cart(&harness, "sv-FI"), ["Varukorg", "Radera", "Refresh"]);
    assert_eq!(cart(&harness, "en-US"), ["Bag", "Remove", "Refresh"]);
    assert_eq!(cart(&harness, "de")[0], "Warenkorb");
    set(&mut harness, "sv", &[("cart.title", "Korg")]);
    assert_eq!(cart(&harness, "sv-FI")[0], "Korg");

    let missing = |tag: &str| {
        BTreeSet::from_iter(check::missing(&Texts::read(&harness.view(), tag.parse().unwrap()).unwrap()))
    };
    assert!(missing("sv").contains("cart.update") && !missing("sv").contains("cart.title"));
    set(&mut harness, "cs", &[("language.name", "Čeština")]);
    let czech = check::missing(&Texts::read(&harness.view(), "cs".parse().unwrap()).unwrap());
    assert!(czech.contains(&"days.few".to_owned()), "{czech:?}");
}

#[test]
fn a_wrong_text_is_refused_with_its_cause() {
    for (key, text, cause) in [
        ("cart.titel", "Korg", "did you mean cart.title?"),
        ("title", "Korg", "no text has this key"),
        ("language.de", "Tyska", "no text has this key"),
        ("cart.title", " ", "empty"),
        ("cart.title", "a\nb", "one line"),
        ("cart.title", "{count} varor", "remove {count}"),
        ("order.pay", "Betala {belopp}", "use {amount}"),
        ("order.pay", "Betala {amount", "closing"),
        ("order.pay", "Betala", "must contain {amount}"),
        ("days.few", "några dagar", "must contain {count}"),
        ("format.months", "januari, februari", "twelve"),
        ("format.date", "{day} {year}", "a month"),
        ("format.negative_amount", "{number} {symbol}", "minus"),
        ("format.group", "0", "one sign"),
        ("format.symbol.kr", "kr", "no text has this key"),
    ] {
        let found = check::text(key, text).unwrap_err();
        assert!(found.contains(cause), "{key}: {found}");
    }
    for (key, text) in [("days.one", "{count} dag"), ("format.symbol.SEK", "kr"), ("format.group", " ")] {
        assert_eq!(check::text(key, text), Ok(()));
    }
}

#[test]
fn a_file_is_read_as_editors_save_it() {
    let texts =
        file::read("\u{feff}[cart]\r\ntitle = \"Korg\"\r\n[progress]\r\nopen.title = 'Tack'\r\n").unwrap();
    assert_eq!(Vec::from_iter(texts.keys()), ["cart.title", "progress.open.title"]);
    for (source, cause) in [
        ("[cart]\ntitle = “Korg”", "line 2 has curly quotes"),
        ("[cart]\ntitle = Korg", "line 2: "),
        ("[cart]\ntitle = 1", "cart.title: expected a text"),
        ("'a.b' = 'x'\n[a]\nb = 'y'", "a.b is in the file twice"),
        (&format!("a = {}", "[".repeat(100_000)), "line 1: "),
    ] {
        let found = file::read(source).unwrap_err();
        assert!(found.starts_with(cause), "{found}");
    }
}
