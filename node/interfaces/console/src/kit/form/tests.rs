use jiff::tz::TimeZone;
use serde_json::{Value, json};
use shopnode_base::language::Language;

use super::kind::{Kind, Locale};
use super::{Seen, Typed, document};

fn locale(language: Language) -> Locale {
    Locale { language, zone: TimeZone::fixed(jiff::tz::offset(1)) }
}

/// Shows the fields of a record, and sends them with what was typed.
fn sent(record: &Value, fields: &[(&str, Kind, Option<&str>)]) -> Typed {
    let locale = locale(Language::GERMAN);
    let seen = |(name, kind, _): &(&str, Kind, _)| {
        Seen((*name).to_owned(), *kind, kind.write(document::get(record, name), &locale))
    };
    let seen: Vec<_> = fields.iter().map(seen).collect();
    let typed = fields
        .iter()
        .zip(&seen)
        .map(|((name, _, typed), seen)| ((*name).to_owned(), typed.unwrap_or(&seen.2).to_owned()));
    let pairs = typed.chain([("_seen".to_owned(), json!(seen).to_string())]).collect();
    Typed::of(pairs, locale).unwrap()
}

#[test]
fn only_changed_fields_are_written_and_errors_find_their_fields() {
    let euros = Kind::Money(shop::Currency::EUR);
    let price = |amount| json!([{"amount": amount, "currency": "EUR"}]);
    let variant = |id: &str, amount| json!({"id": id, "prices": price(amount)});
    let shown = json!({"title": "Tea", "vendor": "A", "safety": {"warnings": null}, "variants": [variant("a", 1), variant("b", 2)]});
    let typed = sent(
        &shown,
        &[
            ("title", Kind::Text, None),
            ("vendor", Kind::Text, Some(" ")),
            ("safety/warnings", Kind::Text, None),
            ("variants/@a", Kind::Remove, Some("on")),
            ("variants/@a/prices/@EUR", euros, None),
            ("variants/@b/prices/@EUR", euros, Some("1.234,50 €")),
            ("variants/+0/sku", Kind::Text, None),
            ("variants/+1/sku", Kind::Text, Some("C")),
            ("variants/+1/tracked", Kind::Bool, None),
            ("swatches/=+1~12", Kind::Text, Some("#fff")),
        ],
    );
    // A colleague has reordered the variants and changed the title.
    let mut current = shown.clone();
    current["title"] = json!("Sencha");
    current["variants"] = json!([variant("b", 2), variant("a", 1)]);
    let (changed, pointers) = document::build(&typed, Some(current.clone())).unwrap();
    let variants = json!([variant("b", 123_450), {"sku": "C", "tracked": false}]);
    assert_eq!(
        document::difference(current, &changed),
        json!({"vendor": null, "variants": variants, "swatches": {"+1/2": "#fff"}})
    );
    let pointer =
        |name: &str| pointers.iter().find(|(field, _)| field == name).map(|(_, pointer)| pointer.as_str());
    assert_eq!(
        ["variants/@a/prices/@EUR", "variants/@b/prices/@EUR", "variants/+1/sku"].map(pointer),
        [None, Some("/variants/0/prices/0"), Some("/variants/1/sku")]
    );
}

#[test]
fn a_new_document_has_all_fields_that_are_not_empty() {
    let fields = [
        ("lines/3/quantity", Kind::Int, Some("2")),
        ("lines/7/quantity", Kind::Int, None),
        ("tracking/number", Kind::Text, None),
        ("from", Kind::Time, Some("2027-01-01T00:30")),
        ("tags", Kind::List, Some("a, b,")),
        ("_choice", Kind::Text, Some("x")),
    ];
    let expected =
        json!({"lines": [{"quantity": 2}], "from": "2026-12-31T23:30:00.000Z", "tags": ["a", "b"]});
    assert_eq!(document::build(&sent(&Value::Null, &fields), None).unwrap().0, expected);
    let wrong = sent(
        &Value::Null,
        &[("a", Kind::Int, Some("1,5")), ("b", Kind::Minor(shop::Currency::EUR), Some("$5"))],
    );
    let problem = document::build(&wrong, None).unwrap_err();
    assert_eq!(Vec::from_iter(problem.errors().iter().map(|error| error.pointer.as_str())), ["/a", "/b"]);
}

#[test]
fn empty_fields_do_not_change_a_list() {
    assert!(Kind::List.are_same("DE, AT", "DE\n\nAT\n") && Kind::Lines.are_same("a\nb", "a \n\nb"));
    assert!(!Kind::List.are_same("en, de", "de, en") && !Kind::Lines.are_same("0,3", "0\n3"));
}

#[test]
fn an_amount_is_never_misread() {
    let read = |text, language| Kind::Minor(shop::Currency::EUR).read(text, &locale(language)).ok();
    assert_eq!(
        (read("12,5", Language::ENGLISH), read("12.50", Language::GERMAN)),
        (Some(json!(1_250)), Some(json!(1_250)))
    );
    assert_eq!(
        (read("1,234", Language::ENGLISH), read("1,234", Language::GERMAN)),
        (Some(json!(123_400)), None)
    );
}

/// Sends the two controls of a time in Berlin, and returns what is stored then.
fn stored_time(kind: Kind, stored: &Value, date: &str, time: &str) -> Result<Value, String> {
    let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
    let locale = Locale { language: Language::ENGLISH, zone };
    let seen = json!([Seen("at".to_owned(), kind, kind.write(stored, &locale))]).to_string();
    let pairs = [("at", date), ("at:time", time), ("_seen", seen.as_str())];
    let typed = Typed::of(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).into(), locale);
    match document::build(&typed.unwrap(), Some(json!({"at": stored}))) {
        Ok((document, _)) => Ok(document["at"].clone()),
        Err(problem) => Err(problem.errors()[0].pointer.as_str().to_owned()),
    }
}

#[test]
fn a_date_alone_means_that_whole_day() {
    for (kind, date, time, expected) in [
        (Kind::Time, "2026-11-26", "", "2026-11-25T23:00:00.000Z"),
        (Kind::EndTime, "2026-11-29", "", "2026-11-29T23:00:00.000Z"),
        // This day has 25 hours.
        (Kind::Time, "2026-10-25", "", "2026-10-24T22:00:00.000Z"),
        (Kind::EndTime, "2026-10-25", "", "2026-10-25T23:00:00.000Z"),
        (Kind::EndTime, "2026-11-29", "00:00", "2026-11-28T23:00:00.000Z"),
        (Kind::Time, "2026-11-26", "10:00", "2026-11-26T09:00:00.000Z"),
        (Kind::EndTime, "2026-11-26T10:00", "", "2026-11-26T09:00:00.000Z"),
    ] {
        assert_eq!(stored_time(kind, &Value::Null, date, time), Ok(json!(expected)), "{date} {time}");
    }
}

#[test]
fn an_incomplete_date_is_refused_at_its_field() {
    for (date, time) in [("", "10:00"), ("2026-11", ""), ("0026-11-26", ""), ("2026-11-31", "10:00")] {
        assert_eq!(stored_time(Kind::Time, &Value::Null, date, time), Err("/at".to_owned()), "{date} {time}");
    }
}

#[test]
fn a_time_that_is_sent_as_it_was_shown_stays_the_same() {
    for (stored, date, time) in [
        ("2026-11-29T23:00:00.000Z", "2026-11-29", ""),
        ("2026-11-29T23:00:30.500Z", "2026-11-30", "00:00"),
        // The second 02:30 of that night.
        ("2026-10-25T01:30:00.000Z", "2026-10-25", "02:30"),
    ] {
        assert_eq!(stored_time(Kind::EndTime, &json!(stored), date, time), Ok(json!(stored)));
    }
}
