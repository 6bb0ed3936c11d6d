//! The design: its draft, its preview, its styles, and the fields that the storefront's settings share with it.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;

use super::{Shop, between, euros, has};

const DRAFT: &str = "PATCH /admin/v1/design/draft";
const STOREFRONT: &str = "PATCH /admin/v1/storefront";

impl Shop {
    async fn design(&self, verb: &str) -> Value {
        self.admin(&format!("POST /admin/v1/design/{verb}"), json!({})).await
    }

    async fn publish_design(&self, patch: Value) -> Value {
        self.admin(DRAFT, patch).await;
        self.design("publish").await
    }

    async fn preview_path(&self, path: &str) -> String {
        let link = self.admin("POST /admin/v1/design/preview", json!({"path": path})).await;
        link["url"].as_str().unwrap().strip_prefix("https://shop.example").unwrap().to_owned()
    }
}

async fn get(shop: &Shop, path: &str) -> Value {
    shop.harness.admin(&format!("GET {path}"), &[], "").await.expect(200)
}

async fn push(shop: &Shop, files: &[(&str, &str)]) -> TestResponse {
    let files: Value = files.iter().map(|(path, text)| (*path, STANDARD.encode(text))).collect();
    shop.harness.admin("POST /admin/v1/themes", &[], &json!({"files": files}).to_string()).await
}

pub(super) async fn publish_theme(shop: &Shop, files: &[(&str, &str)]) {
    let number = push(shop, files).await.expect(201)["number"].clone();
    shop.admin(&format!("POST /admin/v1/themes/{number}/publish"), json!({})).await;
}

fn titled(kind: &str, title: &str) -> Value {
    json!({"kind": kind, "settings": {"title": title}})
}

fn styles_of(page: &str) -> &str {
    between(page, "<link rel=\"stylesheet\" href=\"", "\"")
}

/// Joins the text at a pointer in each item.
fn each(list: &Value, pointer: &str) -> String {
    Vec::from_iter(
        list.as_array().unwrap().iter().map(|item| item.pointer(pointer).unwrap().as_str().unwrap()),
    )
    .join(" ")
}

#[tokio::test]
async fn only_a_preview_shows_the_draft() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let link = json!({"title": "Away", "url": "other.example/page"});
    let home = json!([{"kind": "banner", "settings": {"title": "Secret banner", "link": link}}]);
    shop.admin(DRAFT, json!({"settings": {"announcement": "Secret sale"}, "home": home})).await;
    let path = shop.preview_path("/").await;
    let token = &path[2..];
    // The preview comes first with cold caches, and then with warm ones.
    for _ in 0..2 {
        let preview = browser.get(&path).await;
        has(
            &preview.text,
            &["Secret sale", "Secret banner", "End the preview", "href=\"https://other.example/page\""],
        );
        has(&preview.text, &[&format!("href=\"/collections/goods?{token}\"")]);
        has(preview.header("content-security-policy"), &["frame-ancestors 'self'"]);
        assert_eq!((preview.header("cache-control"), browser.cookies.len()), ("no-store", 0));
        for public in ["/", &path.replace('=', "=1")] {
            let page = browser.get(public).await;
            assert!(!page.text.contains("Secret"), "{public}");
            has(page.header("content-security-policy"), &["frame-ancestors 'none'"]);
        }
    }
    assert!(!get(&shop, "/store/v1/design").await.to_string().contains("Secret"));
    let add = format!("/cart/add?{token}");
    has(&browser.page(&format!("/products/tea?{token}")).await, &[&format!("action=\"{add}\"")]);
    let added = browser.post(&add, &[("product", shop.tea["id"].as_str().unwrap())]).await;
    assert_eq!(added.header("location"), format!("/cart?{token}"));
    has(&browser.page(&format!("/checkout?{token}")).await, &["action=\"/checkout\""]);
    shop.admin("PATCH /admin/v1/redirects", json!({"/away": "https://other.example/"})).await;
    assert_eq!(browser.get(&format!("/away?{token}")).await.header("location"), "https://other.example/");

    shop.admin(STOREFRONT, json!({"access": "password"})).await;
    has(&browser.page(&shop.preview_path("/de/search?q=tea").await).await, &["Secret sale"]);
    assert_eq!(browser.get(&path.replace('=', "=1")).await.status, 303);
    let app = &shop.harness.app;
    let (_, token) = path.split_once("design_preview=").unwrap();
    let is_valid_after = |days: u64| {
        let then = app.clock.now().plus_millis(days * 86_400_000);
        app.read_now(|view| Ok(app.keys.storefront.is_design_preview(view, token, then)?)).unwrap().value
    };
    assert_eq!([is_valid_after(6), is_valid_after(8)], [true, false]);
}

#[tokio::test]
async fn a_preview_link_ends_with_the_password_and_with_its_issuer() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    shop.admin(STOREFRONT, json!({"access": "password", "password": "open sesame"})).await;
    let path = shop.preview_path("/").await;
    browser.page(&path).await;
    shop.admin(STOREFRONT, json!({"password": "another one"})).await;
    assert_eq!(browser.get(&path).await.status, 303);

    let key = shop.harness.key(None, "*".parse().unwrap());
    let designer = format!("authorization: Bearer {key}");
    let link = shop.harness.call("POST /admin/v1/design/preview", &[&designer], "{}").await.expect(200);
    let path = link["url"].as_str().unwrap().strip_prefix("https://shop.example").unwrap();
    browser.page(path).await;
    let revoke = format!("DELETE /admin/v1/keys/{}", crate::Harness::key_id(&key));
    assert!(shop.harness.admin(&revoke, &[], "").await.status.is_success());
    assert_eq!(browser.get(path).await.status, 303);
}

#[tokio::test]
async fn each_look_has_its_own_style_sheet_and_ten_publications_can_be_undone() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let mut sheets = Vec::new();
    for corners in 10..21 {
        shop.publish_design(json!({"settings": {"corners": corners, "heading_font": "serif"}})).await;
        sheets.push((corners, styles_of(&browser.page("/").await).to_owned()));
    }
    assert_eq!(styles_of(&browser.get("/login").await.text), sheets[10].1);
    shop.admin(DRAFT, json!({"settings": {"corners": 30}})).await;
    sheets.push((30, styles_of(&browser.page(&shop.preview_path("/").await).await).to_owned()));
    for (corners, path) in &sheets {
        let sheet = browser.get(path).await;
        has(&sheet.text, &[&format!("--set-corners:{corners};"), "--set-heading-font:var(--font-serif);"]);
        has(sheet.header("cache-control"), &["immutable"]);
    }
    let unknown = browser.get(&sheets[0].1.replace("/shop.css", "0/shop.css")).await;
    assert!(unknown.text.contains("--set-corners:20;") && unknown.header("cache-control") == "no-store");
    for (_, path) in sheets[..10].iter().rev() {
        let refused = shop.harness.admin("POST /admin/v1/design/rollback", &[], "{}").await.expect(409);
        has(&refused.to_string(), &["the live design would be lost"]);
        let discarded = shop.harness.admin("DELETE /admin/v1/design/draft", &["if-match: *"], "").await;
        assert_eq!(discarded.status, 204);
        assert_eq!(shop.design("rollback").await["has_draft"], true);
        assert_eq!(styles_of(&browser.page("/").await), path);
    }
    shop.harness.admin("POST /admin/v1/design/rollback", &[], "{}").await.expect(409);
    assert_eq!(shop.harness.admin("DELETE /admin/v1/design/draft", &["if-match: *"], "").await.status, 204);
    shop.harness.admin("POST /admin/v1/design/publish", &[], "{}").await.expect(409);
}

#[tokio::test]
async fn a_change_of_the_storefronts_settings_survives_a_publication_and_a_rollback() {
    let shop = Shop::open().await;
    let stale = format!("if-match: \"{}\"", get(&shop, "/admin/v1/design/draft").await["revision"]);
    shop.admin(STOREFRONT, json!({"identity": {"font": "serif"}})).await;
    shop.harness.admin("PUT /admin/v1/design/draft", &[&stale], "{}").await.expect(412);

    // An empty promise would not be valid in the storefront's settings.
    shop.admin(
        DRAFT,
        json!({"settings": {"accent": "#123", "icon": shop.tea["images"][0]}, "home": [{"kind": "promise"}]}),
    )
    .await;
    shop.admin(STOREFRONT, json!({"announcement": "Meanwhile", "identity": {"logo": null}})).await;
    for (verb, accent) in [("publish", json!("#112233")), ("rollback", Value::Null)] {
        shop.design(verb).await;
        let now = shop.admin(STOREFRONT, json!({})).await;
        let found = json!([
            now["identity"]["accent"],
            now["identity"]["logo"],
            now["identity"]["font"],
            now["announcement"],
            now["image_fit"]
        ]);
        assert_eq!(found, json!([accent, null, "serif", "Meanwhile", "fill"]), "{verb}");
    }
}

#[tokio::test]
async fn an_older_client_keeps_the_sections_that_it_does_not_know() {
    let shop = Shop::open().await;
    // Capitals are sections that only the design has.
    let home = |titles: &str| {
        let section = |title: &str| {
            titled(if title.starts_with(char::is_uppercase) { "quotes" } else { "text" }, title)
        };
        json!({"home": Vec::from_iter(titles.split(' ').map(section))})
    };
    for (draft, sent, live_after, draft_after) in [
        ("a b c", "a x c", "A a B x c", "a x c"),
        ("A a B b c C", "c a b", "A c B a b", "A c B a b C"),
        ("c b a", "a c", "A a B c", "c a"),
        ("a b c d", "x a y b c", "A x a y B b c", "x a y b c d"),
        ("B c", "a x c", "A a B x c", "B x c"),
        ("a b c d", "", "A B", "d"),
    ] {
        shop.publish_design(home("A a B b c")).await;
        assert_eq!(each(&get(&shop, "/admin/v1/storefront").await["home"], "/title"), "a b c");
        shop.admin(DRAFT, home(draft)).await;
        let sections =
            Vec::from_iter(sent.split_whitespace().map(|title| json!({"kind": "text", "title": title})));
        shop.admin(STOREFRONT, json!({"home": sections})).await;
        for (path, expected) in [("/admin/v1/design", live_after), ("/admin/v1/design/draft", draft_after)] {
            assert_eq!(
                each(&get(&shop, path).await["design"]["home"], "/settings/title"),
                expected,
                "{draft} / {sent}"
            );
        }
    }
}

#[tokio::test]
async fn a_mistake_has_a_pointer_and_low_contrast_is_only_a_warning() {
    let shop = Shop::open().await;
    let missing = format!("/store/v1/images/{}", "0".repeat(64));
    let settings = [
        ("text", json!("red;}")),
        ("corners", json!(33)),
        ("corners", json!(1.5)),
        ("colour", json!("#fff")),
        ("text_font", json!("/x.woff2);}")),
        ("instagram", json!("javascript:alert(1)")),
        ("instagram", json!("leaf.cup")),
        ("dark_logo", json!(missing)),
        ("dark_mode", json!("maybe")),
    ];
    let settings =
        settings.map(|(name, value)| (json!({"settings": {name: value}}), format!("/settings/{name}")));
    let sections = [
        (json!({"home": [{"kind": "slider"}]}), "/home/0/kind"),
        (json!({"home": [{"kind": "body"}]}), "/home/0/kind"),
        (json!({"home": [{"kind": "hero", "blocks": [{}]}]}), "/home/0/blocks"),
        (
            json!({"pages": {"a": [{"kind": "questions", "blocks": [{}, {"question": 1}]}]}}),
            "/pages/a/0/blocks/1/question",
        ),
    ];
    for (patch, pointer) in settings.into_iter().chain(sections.map(|(patch, at)| (patch, at.to_owned()))) {
        let problem = shop.harness.admin(DRAFT, &["if-match: *"], &patch.to_string()).await.expect(422);
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
    }
    assert_eq!(get(&shop, "/admin/v1/design").await["has_draft"], false);

    let pale = json!({"background": "#fff", "surface": "FFF", "text": "#777", "muted_text": "#767676", "dark_text": "#333", "announcement": "Kept"});
    let warnings = shop.publish_design(json!({"settings": pale})).await["warnings"].clone();
    assert_eq!(each(&warnings, "/pointer"), "/settings/text /settings/dark_text");
    has(&each(&warnings, "/detail"), &["#777777 is hard to read on #ffffff: the contrast is 4.4:1"]);
    let forms = json!({"home": [{"kind": "text"}, {"kind": "newsletter"}]});
    has(&each(&shop.admin(DRAFT, forms).await["warnings"], "/detail"), &["Settings > Forms"]);
    shop.admin(DRAFT, json!({"home": null})).await;
    for (name, preset) in get(&shop, "/admin/v1/design/declarations").await["presets"].as_object().unwrap() {
        let draft = shop.admin("POST /admin/v1/design/preset", json!({"preset": name})).await;
        let settings = &draft["design"]["settings"];
        let found =
            json!([draft["warnings"], settings["announcement"], settings["dark_mode"], settings["logo"]]);
        assert_eq!(
            found,
            json!([[], "Kept", preset["settings"]["dark_mode"], shop.tea["images"][0]]),
            "{name}"
        );
    }
}

#[tokio::test]
async fn the_sections_of_a_page_are_translated_and_follow_the_catalogue() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    shop.admin("PUT /admin/v1/pages/about", json!({"title": "About", "body": "Own text."})).await;
    shop.admin("PUT /admin/v1/pages/soon", json!({"title": "Soon", "hidden": true})).await;
    let questions = json!({"kind": "questions", "blocks": [{"question": "<Why>?"}]});
    let about =
        json!([questions, {"kind": "body"}, {"kind": "product_row", "settings": {"products": "goods"}}]);
    shop.publish_design(json!({"pages": {"about": about, "soon": [titled("quotes", "Unannounced")]}})).await;
    has(between(&browser.page("/pages/about").await, "&lt;Why&gt;?", "€8.00"), &["Own text."]);
    assert_eq!(browser.get("/pages/about").await.header("cache-status"), "shopnode; hit");
    let variants = json!({"variants": [{"sku": "TEA", "prices": [euros(1_234)]}]});
    shop.admin(&format!("PATCH /admin/v1/products/{}", shop.tea["id"].as_str().unwrap()), variants).await;
    has(&browser.page("/pages/about").await, &["€12.34"]);
    shop.admin(STOREFRONT, json!({"translations": {"de": {"<Why>?": "Warum?"}}})).await;
    has(&browser.page("/de/pages/about").await, &["Warum?"]);

    let public = get(&shop, "/store/v1/design").await;
    assert_eq!(
        json!([public["pages"]["soon"], public["pages"]["about"][0]["settings"]["tone"]]),
        json!([null, "page"])
    );
    assert_eq!(browser.get("/pages/soon").await.status, 404);
    has(&browser.page(&shop.preview_path("/pages/soon").await).await, &["<h1>Soon", "Unannounced"]);
}

#[tokio::test]
async fn what_another_theme_declared_is_kept_skipped_and_reported() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    let setting = |kind: &str| format!("[[settings]]\nname = 'motto'\ntype = '{kind}'\nlabel = 'Motto'");
    let section = format!("label = 'Hours'\n{}", setting("text"));
    let template = "<p>{{ section.motto }} {{ shop.settings.motto }}</p>{% if section.motto == 'Fail' %}{{ no }}{% endif %}";
    publish_theme(
        &shop,
        &[
            ("settings.toml", &setting("text")),
            ("sections/hours.toml", &section),
            ("sections/hours.html", template),
        ],
    )
    .await;
    let home =
        |motto: &str| json!([{"kind": "hours", "settings": {"motto": motto}}, titled("text", "Story")]);
    shop.publish_design(json!({"home": home("Fail")})).await;
    has(&browser.page("/").await, &["Story"]);
    shop.publish_design(json!({"settings": {"motto": "}always"}, "home": home("Open")})).await;
    has(&browser.page("/").await, &["<p>Open }always</p>"]);

    publish_theme(&shop, &[("settings.toml", &setting("colour"))]).await;
    let page = browser.page("/").await;
    assert!(page.contains("Story") && !browser.page(styles_of(&page)).await.contains("}always"));
    let changed = shop.publish_design(json!({"home": [titled("text", "First"), home("Open")[0]]})).await;
    assert_eq!(each(&changed["warnings"], "/pointer"), "/settings/motto /home/1");
    shop.admin("POST /admin/v1/themes/1/publish", json!({})).await;
    has(&browser.page("/").await, &["First", "<p>Open }always</p>"]);
}

#[tokio::test]
async fn a_theme_without_declarations_gets_the_values_that_it_knows() {
    let shop = Shop::open().await;
    let home = "{% for s in page.sections %}[{{ s.kind }} {{ s.title }}{{ s.text }} {{ s.image is none }} {{ s.link is none }} \
                {{ s.collections|length }} {{ s.products|length }}]{% endfor %}";
    publish_theme(&shop, &[("pages/home.html", home)]).await;
    let promise = json!({"kind": "promise", "title": "Free", "image": shop.tea["images"][0]});
    shop.admin(
        STOREFRONT,
        json!({"home": [promise, {"kind": "products", "collections": ["gone", "goods"]}]}),
    )
    .await;
    assert_eq!(
        shop.browser().page("/").await,
        "[promise Free false true 0 0][products Goods true false 0 2]"
    );
    assert_eq!(
        shop.publish_design(json!({"home": [titled("logos", "Partners")]})).await["warnings"][0]["code"],
        "not_shown"
    );
    assert_eq!(shop.browser().page("/").await, "[logos Partners true true 0 0]");
}

#[tokio::test]
async fn a_push_reports_a_wrong_declaration_with_its_line() {
    let shop = Shop::open().await;
    let toml = "sections/own.toml";
    let html = "sections/own.html";
    let declared = |name: &str, rest: &str| {
        format!("label = 'Own'\n[[settings]]\nlabel = 'A'\nname = '{name}'\ntype = {rest}")
    };
    for (path, text, expected) in [
        (toml, declared("a", "'txt'"), ":5: unknown variant"),
        (toml, declared("a", "'number'\nmax = 3\ndefault = 4"), ":2: `a`: default"),
        (toml, declared("a", "'choice'"), ":2: `a`: `options`"),
        (
            toml,
            declared("a", "'font'\noptions = [{value = 'a);', label = 'A'}]"),
            ":2: `a`: an option's value",
        ),
        (toml, declared("a", "'colour'\ncontrast = ['b']"), ":2: `contrast`"),
        (toml, declared("kind", "'text'"), ":2: `kind`: every section"),
        (toml, declared("image", "'text'"), ":2: `image`: the built-in setting"),
        ("presets/own.toml", "label = 'Own'\n[settings]\nannouncement = 'A'".into(), ":3: `announcement`"),
        ("sections/other.toml", "label = 'Other'".into(), ": the section has no template"),
        // One fails without the image, and the other with it.
        (html, "\n{{ section.photo.url }}".into(), ":2: "),
        (html, "{% if section.photo %}\n{{ section.photo.src }}{% endif %}".into(), ":2: "),
    ] {
        let problem = push(&shop, &[(toml, &declared("photo", "'image'")), (html, ""), (path, &text)])
            .await
            .expect(422);
        has(problem["detail"].as_str().unwrap(), &[&format!("{path}{expected}")]);
    }
}

#[tokio::test]
async fn a_hero_shows_a_products_image_only_if_it_is_set_to() {
    let shop = Shop::open().await;
    for (fallback, class) in [(Some("product"), "class=\"hero\""), (None, "class=\"hero plain\"")] {
        let hero = json!({"kind": "hero", "settings": {"fallback": fallback}});
        shop.publish_design(json!({"home": [{"kind": "products"}, hero]})).await;
        has(&shop.browser().page("/").await, &[class]);
    }
}

#[tokio::test]
async fn a_buttons_address_needs_no_scheme() {
    let shop = Shop::open().await;
    let home =
        |url: &str| json!({"home": [{"kind": "banner", "settings": {"link": {"title": "Go", "url": url}}}]});
    for (scheme, typed) in [
        ("https://", "example.com"),
        ("https://", "example.com?a=1"),
        ("https://", "example.com/@leaf.cup"),
        ("mailto:", "ada@example.com"),
        ("", "mailto:ada@example.com"),
    ] {
        let draft = shop.admin(DRAFT, home(typed)).await;
        assert_eq!(draft["design"]["home"][0]["settings"]["link"]["url"], format!("{scheme}{typed}"));
    }
    for typed in ["about.html", "@leaf.cup", "555.0100"] {
        shop.harness.admin(DRAFT, &["if-match: *"], &home(typed).to_string()).await.expect(422);
    }
}

#[tokio::test]
async fn a_setting_that_a_themes_own_template_ignores_has_a_warning() {
    let shop = Shop::open().await;
    let header = "{{ shop.settings.header_tone }}";
    publish_theme(&shop, &[("parts/footer.html", "<footer></footer>"), ("parts/header.html", header)]).await;
    let settings = json!({"instagram": "example.com/leaf", "footer_tone": "surface", "header_tone": "dark"});
    let draft = shop.admin(DRAFT, json!({"settings": settings})).await;
    assert_eq!(each(&draft["warnings"], "/pointer"), "/settings/instagram");
}

#[tokio::test]
async fn a_section_that_would_be_blank_has_a_warning() {
    let shop = Shop::open().await;
    let home = json!([
        {"kind": "quotes", "settings": {"tone": "dark"}, "blocks": [{}]},
        {"kind": "quotes", "blocks": [{"text": "Good tea"}]},
        titled("banner", "Tea"),
        {"kind": "product_row"},
    ]);
    assert_eq!(each(&shop.admin(DRAFT, json!({"home": home})).await["warnings"], "/pointer"), "/home/0");
}

#[tokio::test]
async fn an_older_themes_part_does_not_take_the_place_of_a_pages_text() {
    let shop = Shop::open().await;
    shop.admin("PUT /admin/v1/pages/about", json!({"title": "About", "body": "Own text."})).await;
    publish_theme(&shop, &[("parts/sections.html", "{% macro own() %}{% endmacro %}")]).await;
    has(&shop.browser().page("/pages/about").await, &["<p>Own text.</p>"]);
}

#[tokio::test]
async fn a_themes_image_is_served_without_its_metadata() {
    let shop = Shop::open().await;
    let screen = "GIF89a\u{1}\0\u{1}\0\0\0\0";
    let file = format!("{screen};52.5200 N");
    publish_theme(&shop, &[("assets/a.gif", file.as_str())]).await;
    let page = shop.browser().page("/products/tea").await;
    let (directory, _) = styles_of(&page).rsplit_once('/').unwrap();
    let image = shop.harness.call(&format!("GET {directory}/a.gif"), &[], "").await;
    assert_eq!(image.text, format!("{screen};"));
}
