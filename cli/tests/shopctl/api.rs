//! `shopctl api`.

use crate::support::{Canned, FakeShop, Ran, User, json, problem};

fn api(shop: &FakeShop, line: &str, input: &str) -> Ran {
    let user = User::new().with("SHOPCTL_SERVER", shop.url()).with("SHOPCTL_TOKEN", "secret");
    user.run_with_input(&Vec::from_iter(["api"].into_iter().chain(line.split(' '))), input)
}

#[test]
fn a_change_is_retried_with_its_key_and_its_tag() {
    let shop = FakeShop::start(vec![Canned::Drop, json(200, "{}"), problem(412, "precondition_failed")]);
    let ran = api(&shop, "patch products/A%2FB --if-match 7 --file -", "\u{feff}{\"title\":\"Mug\"}");
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "{}\n"), "{ran:?}");
    assert_eq!(shop.keys()[0], shop.keys()[1]);
    let sent = &shop.received()[1];
    assert_eq!(sent.target, "/admin/v1/products/A%2FB");
    assert_eq!(sent.header("if-match"), Some("\"r7\""));
    assert_eq!(sent.header("content-type"), Some("application/json"));
    assert_eq!(sent.body, r#"{"title":"Mug"}"#);
    assert_eq!(api(&shop, "DELETE pages/a --if-match r7", "").code, 1);
}

#[test]
fn all_follows_lists_and_events() {
    for (first, next) in
        [(r#"{"next_cursor":"c"}"#, "cursor=c"), (r#"{"more":true,"next_after":9}"#, "after=9")]
    {
        let shop = FakeShop::start(vec![json(200, first), json(200, "{}")]);
        assert_eq!(api(&shop, "GET /list?limit=1 -q q=a&b --all", "").stdout, format!("{first}\n{{}}\n"));
        assert_eq!(shop.received()[1].target, format!("/list?limit=1&q=a%26b&{next}"));
    }
}

#[test]
fn other_bodies_pass_unchanged() {
    let shop =
        FakeShop::start(vec![Canned::Answer { status: 200, headers: Vec::new(), body: "a\0\r\nb".into() }]);
    assert_eq!(
        api(&shop, "POST imports -H Content-Type:text/csv --file -", "\u{feff}[a]").stdout,
        "a\0\r\nb"
    );
    assert_eq!(shop.received()[0].header("content-type"), Some("text/csv"));
    assert_eq!(shop.received()[0].body, "\u{feff}[a]");
}

#[test]
fn the_credential_goes_to_no_other_host() {
    let other = FakeShop::start(vec![json(200, "{}")]);
    let headers = vec![("location", other.url())];
    let shop = FakeShop::start(vec![Canned::Answer { status: 307, headers, body: String::new() }]);
    let host = other.url().replace("http://", "");
    for wrong in [other.url(), format!("//{host}/a"), format!("orders -H Host:{host}"), "%2e%2e/a".into()] {
        assert_eq!(api(&shop, &format!("GET {wrong}"), "").code, 2, "{wrong}");
    }
    assert_eq!(api(&shop, "GET orders", "").code, 1);
    assert_eq!((shop.received().len(), other.received().len()), (1, 0));
}
