use serde_json::{Value, json};
use shop::catalog::fixtures::{create, tea};
use shop::rejection::Rejection;
use shop::storefront::{PageContent, Storefront, UpdateStorefront};
use shop::testing::Harness;

use super::*;
use crate::catalog::{CategoryInput, description_html, html_text, patch_product};
use crate::from_value;

fn pointers(rejection: Rejection) -> Vec<String> {
    rejection.errors.into_iter().map(|at| at.pointer).collect()
}

fn patched(patch: Value) -> Result<UpdateStorefront, Rejection> {
    let current = Storefront { password: Some([1; 32]), ..Storefront::default() };
    patch_storefront(&current, patch, |_| [2; 32])
}

#[test]
fn descriptions_become_embeddable_html_and_text() {
    for (stored, html, text) in [
        ("", "", ""),
        (
            "A & B\r\nC\n\n\n<3 <a@b.de>",
            "<p>A &amp; B<br>C</p><p>&lt;3 &lt;a@b.de&gt;</p>",
            "A & B C <3 <a@b.de>",
        ),
        ("Caf&eacute; &amp; 1 < 2", "<p>Café &amp; 1 &lt; 2</p>", "Café & 1 < 2"),
        ("Tea<script>alert(1)</script>", "<p>Tea</p>", "Tea"),
        ("<H1 style=\"color:red\" class=x>A</H1><p>b<b>c</b></p>", "<h2>A</h2><p>b<b>c</b></p>", "A bc"),
        ("<img src=x onerror=alert(1)>", "<img alt=\"\" src=\"x\" loading=\"lazy\">", ""),
        ("<img alt='A > B' src=x>", "<img alt=\"A &gt; B\" src=\"x\" loading=\"lazy\">", ""),
        ("<a href=\"java&#x09;script:alert(1)\">x</a>", "<a>x</a>", "x"),
        (
            "<iframe src=\"https://www.youtube.com/embed/x\"><script>alert(1)</script></iframe>",
            "<a href=\"https://youtu.be/x\">https://youtu.be/x</a>",
            "",
        ),
        (
            "<video controls>\n<source src='https://a.example/v.mp4'>No video</video>",
            "<a href=\"https://a.example/v.mp4\">https://a.example/v.mp4</a>",
            "",
        ),
        ("<iframe src=\"javascript:alert(1)\"></iframe>", "", ""),
    ] {
        assert_eq!((description_html(stored).as_str(), html_text(html).as_str()), (html, text));
        assert_eq!(description_html(html), html, "a second time changes nothing");
    }
    let tangled: String = (0..1_600).map(|number| format!("<b a={number}>")).collect();
    assert!(!description_html(&format!("{tangled}{}", "<p>x".repeat(4_000))).contains("<b"));
}

#[test]
fn pages_and_categories_are_stored_as_safe_html() {
    let page =
        |slug: &str, body: Value| read_page(&slug.parse().unwrap(), from_value::<PageContent>(body).unwrap());
    let translations = json!({"de": {"description": "<p onclick=x>Hallo</p>"}});
    let read =
        page("about", json!({"title": " About ", "body": "Hi", "translations": translations})).unwrap();
    assert_eq!((read.title.as_str(), read.body.as_str()), ("About", "<p>Hi</p>"));
    assert_eq!(read.translations["de"].description.as_deref(), Some("<p>Hallo</p>"));
    let wrong = json!({"body": "x".repeat(MAX_PAGE_BYTES + 1), "hidden": true});
    assert_eq!(pointers(page("refund-policy", wrong).unwrap_err()), ["/title", "/body", "/hidden"]);
    let clause =
        |number| format!("<p><strong>{number}</strong> <a href=\"https://example.com/{number}\">Law</a></p>");
    assert!(
        page("terms-of-service", json!({"title": "Terms", "body": (0..900).map(clause).collect::<String>()}))
            .is_ok()
    );

    let category =
        |details| from_value::<CategoryInput>(json!({"title": "Tea", "details": details})).unwrap().command();
    let details =
        category(json!({"description": "<p style=x>Tea</p>", "translations": translations})).unwrap().details;
    assert_eq!(details.description, "<p>Tea</p>");
    assert_eq!(details.translations["de"].description.as_deref(), Some("<p>Hallo</p>"));
    let wrong = category(json!({"image": "javascript:x", "conditions": [{"tag": " "}]})).unwrap_err();
    assert_eq!(pointers(wrong), ["/details/image", "/details/conditions/0/tag"]);
}

#[test]
fn settings_are_normalised() {
    let links =
        json!([{"title": "Call", "url": "TEL:+49 30 901820"}, {"title": "Tee", "url": "/grüner tee"}]);
    let command = patched(json!({
        "languages": ["DE", "en", "de"], "announcement": " ", "menus": {"main": [{"title": "More", "links": links}]},
    }));
    let UpdateStorefront { settings, password, .. } = command.unwrap();
    assert_eq!((json!(settings.languages), &settings.announcement), (json!(["de", "en"]), &None));
    let urls: Vec<&str> = settings.menus.main[0].links.iter().map(|link| link.url.as_str()).collect();
    assert_eq!((urls, password), (vec!["tel:+4930901820", "/gr%C3%BCner%20tee"], Some([1; 32])));
    for typed in ["#AA11ff", " aa11ff", "#a1f", "rgb(170, 17, 255)"] {
        let settings = patched(json!({"identity": {"accent": typed}})).unwrap().settings;
        assert_eq!(settings.identity.accent.as_deref(), Some("#aa11ff"), "{typed}");
    }
    assert_eq!(patched(json!({"password": "open sesame"})).unwrap().password, Some([2; 32]));
    assert_eq!(patched(json!({"password": null})).unwrap().password, None);
    assert_eq!(storefront_password([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 255]), "abcd-efgh-ijk9");
}

#[test]
fn wrong_settings_are_named() {
    let wrong = patched(json!({
        "password": "short", "languages": ["french"], "order_emails": ["nobody"], "home": [{"kind": "text"}],
        "identity": {"accent": "#12345;", "logo": "https://example.com/logo.png"},
    }));
    let expected =
        ["/password", "/languages/0", "/identity/accent", "/home/0", "/order_emails/0", "/identity/logo"];
    assert_eq!(pointers(wrong.unwrap_err()), expected);
    for url in
        ["//example.com", "/\\example.com", "/\t/example.com", "javascript:alert(1)", "http://a.de", "tea"]
    {
        let wrong = patched(json!({"menus": {"footer": [{"title": "A", "url": url}]}})).unwrap_err();
        assert_eq!(pointers(wrong), ["/menus/footer/0/url"], "{url}");
    }
}

#[test]
fn a_redirect_has_a_key_and_a_safe_target() {
    let (key, target) = read_redirect("https://old.example/Gr%C3%9Cner-Tee/#top", "/pages/über").unwrap();
    assert_eq!((key.as_str(), target.url.as_str()), ("/grüner-tee", "/pages/%C3%BCber"));
    assert_eq!((redirect_key("/A/?b=c"), redirect_key("/")), ("/a".to_owned(), "/".to_owned()));
    for from in ["old", "https://old.example", "/index.php?id=3", "/Console/x", "/admin/v1", "/a%0Ab"] {
        assert_eq!(pointers(read_redirect(from, "/new").unwrap_err()), ["/from"], "{from}");
    }
    for to in ["/Old/?a=b", "//example.com", "mailto:a@example.com", ""] {
        assert_eq!(pointers(read_redirect("/old", to).unwrap_err()), ["/to"], "{to}");
    }
    assert!(read_redirect("/consoles", "https://example.com/consoles").is_ok());
}

#[test]
fn redirects_make_no_loop() {
    let mut shop = Harness::new();
    shop.active_version = shop::VERSIONS.most;
    let command = |shop: &Harness, patch: Value| {
        from_value::<RedirectsPatch>(patch).unwrap().command(&shop.view(), "https://shop.example").unwrap()
    };
    let first = command(&shop, json!({"/a": "/b", "/b": "/c", "/none": null})).unwrap();
    assert_eq!(first.redirects.len(), 2);
    shop.ok(first);
    for patch in
        [json!({"/c": "/A"}), json!({"/c": "https://shop.example/a"}), json!({"/C": "/x", "/c": "/y"})]
    {
        assert_eq!(pointers(command(&shop, patch).unwrap_err()), ["/~1c"]);
    }
    let changes = RedirectChanges::of(&command(&shop, json!({"/c": "/a", "/B/": null})).unwrap());
    assert_eq!(json!(changes), json!({"set": [{"from": "/c", "to": "/a"}], "deleted": ["/b"]}));
}

#[test]
fn product_details_name_what_the_product_has() {
    let mut shop = Harness::new();
    shop.active_version = shop::VERSIONS.most;
    let (id, product) = create(&mut shop, tea("tea", "TEA-1"));
    let image = "https://example.com/tea.jpg";
    let details = json!({"image_variants": {image: ["TEA-1"]}, "swatches": {"100 g": "#ABC"}});
    let wrong = patch_product(
        id,
        &product,
        json!({"details": {"image_variants": {"x": ["B"]}, "swatches": {"Red": "red"}}}),
    );
    let expected = [
        "/details/swatches/Red",
        "/details/image_variants/x",
        "/details/image_variants/x/0",
        "/details/swatches/Red",
    ];
    assert_eq!(pointers(wrong.unwrap_err()), expected);
    shop.ok(patch_product(id, &product, json!({"images": [image], "details": details})).unwrap());
    let product = shop::catalog::product(&shop.view(), id).unwrap().unwrap();
    assert_eq!(product.details.swatches["100 g"], "#aabbcc");
    // A client that is unaware of the details can still replace the variants.
    let patch = json!({"variants": [{"sku": "TEA-2", "options": {"size": "1 kg"}}]});
    assert_eq!(patch_product(id, &product, patch).unwrap().content.details, Default::default());
}

#[test]
fn a_shop_has_up_to_20_languages() {
    let tags = Vec::from_iter("en de fr it es pt nl sv da fi pl cs sk hu ro bg el et lv lt sl".split(' '));
    assert!(patched(json!({"languages": tags[..20]})).is_ok());
    assert_eq!(pointers(patched(json!({"languages": tags})).unwrap_err()), ["/languages"]);
}
