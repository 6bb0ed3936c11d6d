//! Themes through the API. `node/rendering/theme` tests what templates can do.

use serde_json::{Value, json};
use shopnode_api_types::theme::FileContent;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

const PUSH: &str = "POST /admin/v1/themes";

fn body(files: &[(&str, &str)]) -> String {
    let files: Value =
        files.iter().map(|(path, text)| (*path, json!(FileContent(text.as_bytes().to_vec())))).collect();
    json!({"files": files}).to_string()
}

async fn act(harness: &Harness, action: &str) -> TestResponse {
    harness.admin(&format!("{PUSH}/{action}"), &[], "").await
}

#[tokio::test]
async fn a_theme_is_pushed_previewed_published_and_rolled_back() {
    let harness = Harness::new();
    let mut built_in = harness.admin("GET /admin/v1/themes/0", &[], "").await.expect(200);
    assert!(built_in["examples"]["shop.json"].is_string());
    let custom = json!(FileContent(b"a { color: red }".to_vec()));
    built_in["files"]["assets/custom.css"] = custom.clone();
    let whole = json!({"files": built_in["files"]}).to_string();
    for _ in 0..2 {
        let pushed = harness.admin(PUSH, &["idempotency-key: a"], &whole).await.expect(201);
        assert_eq!((&pushed["number"], &pushed["paths"]), (&json!(1), &json!(["assets/custom.css"])));
    }
    let stored = harness.admin("GET /admin/v1/themes/1", &[], "").await.expect(200);
    assert_eq!(stored["files"], json!({"assets/custom.css": custom}));

    for (name, number) in [("1", 1), ("newest", u32::MAX)] {
        let link = act(&harness, &format!("{name}/preview")).await.expect(200);
        let (_, token) = link["url"].as_str().unwrap().split_once("/?preview=").unwrap();
        let after_days = |days: u64| {
            let app = &harness.app;
            let then = app.clock.now().plus_millis(days * 86_400_000);
            app.read_now(|view| Ok(app.keys.storefront.previewed(view, token, then)?)).unwrap().value
        };
        assert_eq!([after_days(6), after_days(8)], [Some(number), None]);
    }
    let live = async || {
        let list = harness.admin("GET /admin/v1/themes", &[], "").await.expect(200);
        list["data"].as_array().unwrap().iter().map(|theme| theme["live"] == true).collect::<Vec<_>>()
    };
    assert_eq!(live().await, [false, true]);
    assert_eq!(act(&harness, "1/publish").await.expect(200)["live"], true);
    assert_eq!(live().await, [true, false]);
    for _ in 0..2 {
        let back = harness.admin(&format!("{PUSH}/1/rollback"), &["idempotency-key: b"], "").await;
        assert_eq!(back.expect(200)["number"], 0);
    }
    for (action, status) in [("1/rollback", 409), ("0/rollback", 409), ("2/publish", 404), ("2/preview", 404)]
    {
        act(&harness, action).await.expect(status);
    }
}

#[tokio::test]
async fn a_broken_theme_is_refused_with_its_file_and_line() {
    let harness = Harness::new();
    let built_in = harness.admin("GET /admin/v1/themes/0", &[], "").await.expect(200);
    let mut examples = built_in["examples"].as_object().unwrap().keys();
    let tried =
        examples.find_map(|path| path.strip_suffix(".json").filter(|path| path.contains('/'))).unwrap();
    let endless = "\n{% for a in range(99999) %}{% for b in range(99999) %}{% endfor %}{% endfor %}";
    for (path, source) in [("parts/a.html", "\n{% if %}"), (tried, "\n{{ unknown }}"), (tried, endless)] {
        let refused = harness.admin(PUSH, &[], &body(&[(path, source)])).await.expect(422);
        assert!(refused["detail"].as_str().unwrap().starts_with(&format!("{path}:2: ")), "{refused}");
    }
    harness.admin(PUSH, &[], &body(&[("../console/a.html", "")])).await.expect(422);
    harness.admin(PUSH, &[], r#"{"files": {"assets/a.css": "a { }"}}"#).await.expect(422);
    harness.admin("GET /admin/v1/themes/1", &[], "").await.expect(404);
}

#[tokio::test]
async fn an_image_whose_metadata_cannot_be_removed_is_refused() {
    let harness = Harness::new();
    let heic = body(&[("assets/a.jpg", "\0\0\0\x10ftypheic\0\0\0\0")]);
    let refused = harness.admin(PUSH, &[], &heic).await.expect(422);
    assert!(
        refused["detail"].as_str().unwrap().starts_with("assets/a.jpg: the image is damaged"),
        "{refused}"
    );
}

#[tokio::test]
async fn a_script_that_is_not_live_needs_every_scope() {
    let harness = Harness::new();
    let with = |scopes: &str| format!("authorization: Bearer {}", harness.key(None, scopes.parse().unwrap()));
    harness.call("GET /admin/v1/themes", &[&with("catalog:write settings:write")], "").await.expect(403);
    let designer = with("themes:write");
    let status = async |action: &str, body: &str| {
        harness.call(&format!("{PUSH}{action}"), &[&designer], body).await.status
    };
    let script = body(&[("assets/own.js", "alert(1)")]);
    assert_eq!(status("", &script).await, 403);
    harness.admin(PUSH, &[], &script).await.expect(201);
    for action in ["/1/preview", "/newest/preview", "/1/publish"] {
        assert_eq!(status(action, "").await, 403, "{action}");
    }
    act(&harness, "1/publish").await.expect(200);
    assert_eq!(status("", &body(&[("assets/own.js", "alert(2)")])).await, 403);
    assert_eq!(status("", &body(&[("assets/own.js", "alert(1)"), ("assets/custom.css", "")])).await, 201);
    for (action, expected) in
        [("/2/preview", 200), ("/2/publish", 200), ("/0/publish", 200), ("/0/rollback", 403)]
    {
        assert_eq!(status(action, "").await, expected, "{action}");
    }
}

#[tokio::test]
async fn previews_need_the_shops_own_pages() {
    let upstream = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", upstream.local_addr().unwrap());
    let harness = Harness::with(|config| config.edge.upstream.addresses = vec![address]);
    harness.admin(PUSH, &[], &body(&[])).await.expect(201);
    assert!(
        act(&harness, "1/preview").await.expect(409)["detail"].as_str().unwrap().contains("edge.upstream")
    );
}
