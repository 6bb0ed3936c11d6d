//! The theme editor's form, as a browser without JavaScript sends it.

use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;

use crate::Harness;
use crate::console_forms::{api, owner, shop};
use crate::pages::Browser;

const EDITOR: &str = "/console/theme";
const TITLE: &str = "home/0/settings/title";

fn attribute(page: &TestResponse, start: &str) -> String {
    let (_, rest) = page.text.split_once(start).unwrap_or_else(|| panic!("no {start} in {}", page.text));
    rest.split('"').next().unwrap().replace("&quot;", "\"").replace("&#x2f;", "/")
}

/// Sends the form of `page` with these changes, and returns the next page.
async fn press(
    browser: &mut Browser<'_>,
    page: &TestResponse,
    action: &str,
    typed: &[(&str, &str)],
) -> TestResponse {
    let hidden = ["_form", "_key", "_seen", "_base", "_shown"]
        .map(|name| (name, attribute(page, &format!("name=\"{name}\" value=\""))));
    let mut form = Vec::from_iter(hidden.iter().map(|(name, value)| (*name, value.as_str())));
    form.extend([("_action", action), ("settings/dark_mode", "on")].iter().chain(typed).copied());
    let response = browser.send(&attribute(page, "<form method=\"post\" action=\""), &form).await;
    if response.status == 303 { browser.open(response.header("location")).await } else { response }
}

async fn design(harness: &Harness, which: &str) -> Value {
    api(harness, &format!("GET /admin/v1/design{which}"), Value::Null).await["design"].take()
}

#[tokio::test]
async fn sections_and_blocks_are_arranged_in_a_draft_and_then_published() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    api(&harness, "PUT /admin/v1/pages/2027", json!({"title": "Plans"})).await;
    let before = design(&harness, "").await;
    let mut page = browser.open("/console/theme?page=/pages/2027").await;
    for (action, typed) in [
        ("add:questions", None),
        ("arrange:1-0:new", Some(("pages/2027/1/blocks/0/question", "A?"))),
        ("arrange:1-1:0", Some(("pages/2027/1/blocks/1/question", "B?"))),
        ("arrange:1:copy", None),
        ("arrange:2:0", None),
        ("arrange:2:remove", None),
    ] {
        page = press(&mut browser, &page, action, typed.as_slice()).await;
        assert_eq!(page.status, 200, "{action}: {}", page.text);
    }
    assert!(page.text.contains("is an example"), "{}", page.text);
    assert_eq!(design(&harness, "").await, before);
    page = press(&mut browser, &page, "publish", &[("pages/2027/0/settings/title", "Ask")]).await;
    let mut expected = before.clone();
    let blocks = json!([{"question": "B?"}, {"question": "A?", "answer": "Write your answer here."}]);
    expected["pages"]["2027"] = json!([
        {"kind": "questions", "settings": {"title": "Ask"}, "blocks": blocks},
        {"kind": "body", "settings": {}, "blocks": []},
    ]);
    assert_eq!(design(&harness, "").await, expected);
    page = press(&mut browser, &page, "publish", &[]).await;
    assert_eq!(page.status, 200, "a second click is no error");
    press(&mut browser, &page, "rollback", &[]).await;
    assert_eq!(design(&harness, "/draft").await, expected);
    assert_eq!(design(&harness, "").await, before);
}

#[tokio::test]
async fn refused_input_is_kept_and_marked_at_its_field() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    let page = browser.open(EDITOR).await;
    let typed = [(TITLE, "Kept"), ("home/0/settings/link/url", "nowhere")];
    let refused = press(&mut browser, &page, "arrange:0:1", &typed).await;
    for part in ["value=\"Kept\"", "value=\"nowhere\"", "home/0/settings/link/url\" aria-invalid"] {
        assert!(refused.text.replace("&#x2f;", "/").contains(part), "{part}: {}", refused.text);
    }
    assert!(refused.header("content-security-policy").contains("frame-src 'self'"));
    let page = press(&mut browser, &refused, "arrange:0:remove", &typed).await;
    assert_eq!(design(&harness, "/draft").await["home"][0]["kind"], "collections");
    for action in ["arrange:2:remove", "arrange:0:2", "arrange:9-0:new", "clear:0:home/9/settings/image"] {
        assert_eq!(press(&mut browser, &page, action, &[]).await.status, 400, "{action}");
    }
}

#[tokio::test]
async fn a_colleagues_change_is_neither_overwritten_nor_published_unseen() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    let first = browser.open(EDITOR).await;
    let second = browser.open(EDITOR).await;
    let before = design(&harness, "").await;
    let theirs = json!({"settings": {"corners": 3}, "home": [{"kind": "text"}]});
    api(&harness, "PATCH /admin/v1/design/draft", theirs).await;

    let stale = press(&mut browser, &first, "publish", &[("settings/accent", "#112233")]).await;
    assert!(stale.text.contains("Someone else has changed this"), "{}", stale.text);
    assert_eq!(design(&harness, "").await, before);

    let refused = press(&mut browser, &second, "save", &[(TITLE, "Mine")]).await;
    assert_eq!(refused.status, 412);
    assert_eq!(design(&harness, "/draft").await["home"][0]["kind"], "text");
    press(&mut browser, &refused, "overwrite", &[(TITLE, "Mine")]).await;
    let draft = design(&harness, "/draft").await;
    assert_eq!(
        draft["home"][0],
        json!({"kind": "hero", "settings": {"title": "Mine", "fallback": "product"}, "blocks": []})
    );
    assert_eq!((&draft["settings"]["corners"], &draft["settings"]["accent"]), (&json!(3), &json!("#112233")));
}

#[tokio::test]
async fn taking_back_the_first_edit_of_the_automatic_home_page_leaves_no_draft() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    let mut page = browser.open(EDITOR).await;
    for (title, has_draft) in [("Mine", true), ("", false)] {
        page = press(&mut browser, &page, "save", &[(TITLE, title)]).await;
        assert_eq!(api(&harness, "GET /admin/v1/design", Value::Null).await["has_draft"], has_draft);
    }
}

#[tokio::test]
async fn a_collection_is_chosen_by_its_title() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    api(&harness, "POST /admin/v1/categories", json!({"title": "Kitchen & Table", "slug": "kitchen"})).await;
    api(&harness, "PUT /admin/v1/pages/2027", json!({"title": "Plans"})).await;
    let page = browser.open("/console/theme?page=/pages/2027").await;
    let page = press(&mut browser, &page, "add:product_row", &[]).await;
    let field = "pages/2027/1/settings/products";
    let refused = press(&mut browser, &page, "save", &[(field, "Garden")]).await;
    assert!(refused.text.contains("No collection is called"), "{}", refused.text);
    press(&mut browser, &refused, "save", &[(field, "kitchen & table")]).await;
    assert_eq!(design(&harness, "/draft").await["pages"]["2027"][1]["settings"]["products"], "kitchen");
}
