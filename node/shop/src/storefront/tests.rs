use storage::Read;

use super::*;
use crate::testing::Harness;
use crate::version::{LOCKED_API_SINCE, STOREFRONT_SINCE};

fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = STOREFRONT_SINCE;
    harness
}

fn code(harness: &mut Harness, command: impl Into<crate::Command>) -> &'static str {
    harness.refused(command).code.as_str()
}

/// Adds a theme with one file, whose hash is made of `byte`.
fn push(harness: &mut Harness, byte: u8) -> crate::Outcome {
    harness.ok(AddThemeFile { hash: [byte; 32], bytes: vec![byte] });
    harness.ok(AddTheme { files: [("theme.css".to_owned(), [byte; 32])].into() })
}

fn live(harness: &Harness) -> Option<u32> {
    live_theme(&harness.view()).unwrap().number
}

#[test]
fn settings_get_a_revision_for_each_change() {
    let mut harness = harness();
    let settings = Box::new(StorefrontSettings { access: Access::Open, ..StorefrontSettings::default() });
    let open = UpdateStorefront { if_revision: Some(0), settings, password: None };
    harness.ok(open.clone());
    assert_eq!(code(&mut harness, open.clone()), "precondition_failed");
    harness.ok(UpdateStorefront { if_revision: None, ..open.clone() });
    harness.ok(UpdateStorefront { if_revision: Some(1), password: Some([1; 32]), ..open });
    let stored = storefront(&harness.view()).unwrap();
    assert_eq!((stored.settings.access, stored.password, stored.revision), (Access::Open, Some([1; 32]), 2));
    assert_eq!(harness.event_kinds(), ["shopnode.storefront.updated.v1"; 2]);
}

#[test]
fn only_a_new_password_or_a_new_closing_locks_the_store_api() {
    let is_locked_after = |harness: &mut Harness, access, password: u8, announcement: &str| {
        let announcement = Some(announcement.to_owned());
        let settings = Box::new(StorefrontSettings { access, announcement, ..StorefrontSettings::default() });
        harness.ok(UpdateStorefront { if_revision: None, settings, password: Some([password; 32]) });
        storefront(&harness.view()).unwrap().locked_at.is_some()
    };
    let mut harness = harness();
    harness.active_version = LOCKED_API_SINCE - 1;
    assert!(!is_locked_after(&mut harness, Access::Password, 1, "Soon"));
    harness.active_version = LOCKED_API_SINCE;
    assert!(!is_locked_after(&mut harness, Access::Password, 1, "Tomorrow"));
    assert!(is_locked_after(&mut harness, Access::Password, 2, "Tomorrow"));
    assert!(is_locked_after(&mut harness, Access::Password, 2, "Today"));
    assert!(!is_locked_after(&mut harness, Access::Off, 2, "Today"));
    assert!(is_locked_after(&mut harness, Access::Password, 2, "Today"));
    assert!(!is_locked_after(&mut harness, Access::Open, 2, "Today"));
}

#[test]
fn a_page_is_created_replaced_and_deleted() {
    let mut harness = harness();
    let slug: crate::catalog::Slug = "about".parse().unwrap();
    let put = |if_revision, title: &str| PutPage {
        slug: slug.clone(),
        if_revision,
        content: PageContent { title: title.into(), ..PageContent::default() },
    };
    let delete = |if_revision| DeletePage { slug: slug.clone(), if_revision };
    harness.ok(put(Some(0), "About"));
    assert_eq!(code(&mut harness, put(Some(0), "Us")), "precondition_failed");
    harness.ok(put(None, "About"));
    harness.ok(put(Some(1), "Us"));
    let stored = page(&harness.view(), &slug).unwrap().unwrap();
    assert_eq!((stored.content.title.as_str(), stored.revision), ("Us", 2));
    assert!(stored.created_at < stored.updated_at);
    assert_eq!(code(&mut harness, delete(Some(1))), "precondition_failed");
    harness.ok(delete(Some(2)));
    assert_eq!(code(&mut harness, delete(None)), "not_found");
    assert_eq!(
        harness.event_kinds(),
        ["shopnode.page.saved.v1", "shopnode.page.saved.v1", "shopnode.page.deleted.v1"]
    );
}

#[test]
fn redirects_are_set_and_deleted_in_bounded_batches() {
    let mut harness = harness();
    let to = |from: &str, url: Option<&str>| (from.to_owned(), url.map(|url| Target { url: url.into() }));
    harness.ok(SetRedirects { redirects: vec![to("/a", Some("/x")), to("/b", Some("/x"))] });
    harness.ok(SetRedirects { redirects: vec![to("/a", None), to("/b", Some("/y")), to("/c", None)] });
    let too_many = SetRedirects { redirects: vec![to("/b", None); MAX_REDIRECTS_PER_COMMAND + 1] };
    assert_eq!(code(&mut harness, too_many), "limit_reached");
    let found = redirects(&harness.view(), None, 10).unwrap().items;
    assert_eq!(found, [("/b".to_owned(), Target { url: "/y".into() })]);
}

#[test]
fn publications_are_rolled_back_one_by_one() {
    let mut harness = harness();
    assert_eq!(code(&mut harness, AddTheme { files: [("a.css".to_owned(), [9; 32])].into() }), "conflict");
    assert_eq!(code(&mut harness, PublishTheme { number: Some(1) }), "not_found");
    for number in [1_u8, 2] {
        let outcome = push(&mut harness, number);
        assert_eq!(outcome, crate::Outcome::Storefront(Outcome::Theme { number: number.into() }));
        // The second publication changes nothing, so it is not rolled back either.
        harness.ok(PublishTheme { number: Some(number.into()) });
        harness.ok(PublishTheme { number: Some(number.into()) });
    }
    harness.ok(RollBackTheme { from: Some(2) });
    assert_eq!((code(&mut harness, RollBackTheme { from: Some(2) }), live(&harness)), ("conflict", Some(1)));
    harness.ok(RollBackTheme { from: Some(1) });
    assert_eq!((code(&mut harness, RollBackTheme { from: None }), live(&harness)), ("conflict", None));
    assert_eq!(harness.event_kinds(), ["shopnode.theme.published.v1"; 4]);
}

#[test]
fn old_drafts_are_trimmed_but_no_theme_that_can_be_rolled_back_to() {
    let mut harness = harness();
    for number in 1..=14 {
        push(&mut harness, number);
        if number <= 2 {
            harness.ok(PublishTheme { number: Some(number.into()) });
        }
    }
    let numbers: Vec<u32> = themes(&harness.view()).unwrap().into_iter().map(|(number, _)| number).collect();
    assert_eq!(numbers, [1, 2].into_iter().chain(5..=14).collect::<Vec<u32>>());
    let has = |harness: &Harness, byte| harness.view().contains::<ThemeFiles>(&[byte; 32]).unwrap();
    assert!(has(&harness, 3), "a running push may still use the file");
    harness.pass_millis(10 * 60 * 1_000);
    push(&mut harness, 15);
    assert_eq!([1, 2, 3, 4, 5, 6].map(|byte| has(&harness, byte)), [true, true, false, false, false, true]);
}

/// Publishes two translated headings, saves each of the drafts, and returns the last one's headings in German.
fn german_after(version: u32, drafts: &[&[&str]]) -> String {
    use crate::design::{Design, Section, SettingValue};
    let save = |titles: &[&str]| {
        let section = |title: &&str| Section {
            settings: [("title".to_owned(), SettingValue::Text((*title).to_owned()))].into(),
            ..Section::of_kind("banner")
        };
        let draft = Design { home: titles.iter().map(section).collect(), ..Design::default() };
        SaveDesignDraft { if_revision: None, draft: Some(draft) }
    };
    let mut harness = harness();
    harness.active_version = version;
    let german =
        [("Tea", "Tee"), ("2 cups", "2 Tassen")].map(|(text, other)| (text.to_owned(), other.to_owned()));
    let translations = [("de".to_owned(), german.clone().into())].into();
    let settings = Box::new(StorefrontSettings { translations, ..StorefrontSettings::default() });
    harness.ok(UpdateStorefront { if_revision: None, settings, password: None });
    harness.ok(save(&["Tea", "2 cups"]));
    harness.ok(PublishDesign { if_revision: None });
    for titles in drafts {
        harness.ok(save(titles));
    }
    let edited = edited_texts(&harness.view()).unwrap();
    let last = drafts.last().unwrap();
    assert!(edited.0.keys().all(|text| last.contains(&text.as_str())), "{edited:?}");
    let shown = edited.shown(&german.into());
    Vec::from_iter(last.iter().map(|title| shown.get(*title).map_or(*title, String::as_str))).join(", ")
}

#[test]
fn an_edited_text_keeps_its_translation() {
    let check =
        |drafts: &[&[&str]], expected: &str| assert_eq!(german_after(11, drafts), expected, "{drafts:?}");
    check(&[&["Tea!", "2 cups"]], "Tee, 2 Tassen");
    check(&[&["T", "2 cups"], &["Fine", "2 cups"], &["Teas", "2 cups"]], "Tee, 2 Tassen");
    check(&[&["", "2 cups"], &["Teas", "2 cups"]], "Tee, 2 Tassen");
    check(&[&["2 big cups", "New", "Tea!"]], "2 Tassen, New, Tee");
    check(&[&["New", "Tea", "2 cups"]], "New, Tee, 2 Tassen");
    check(&[&["2 cups"], &["2 cups", "New"]], "2 Tassen, New");
    check(&[&["Closed today", "2 cups"]], "Closed today, 2 Tassen");
    check(&[&["Tea", "3 cups"]], "Tee, 3 cups");
    assert_eq!(german_after(10, &[&["Tea!", "2 cups"]]), "Tea!, 2 Tassen");
}
