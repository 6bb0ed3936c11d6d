//! Blogs: their pages, their feed, and what shoppers must not see yet.

use serde_json::{Value, json};

use super::{Shop, between, has};

impl Shop {
    pub(super) async fn write_article(&self, slug: &str, content: Value) -> Value {
        self.admin(&format!("PUT /admin/v1/articles/news/{slug}"), content).await
    }
}

#[tokio::test]
async fn an_article_has_a_page_a_feed_entry_and_a_translation() {
    let shop = Shop::open().await;
    let content = json!({
        "title": "Tea & <b>", "body": "<p>Picked.</p><script>alert(1)</script>", "summary": "Short.", "author": "Ada",
        "tags": ["Green Tea", "green tea"], "image": shop.tea["images"][0],
        "translations": {"de": {"title": "Ernte", "description": "Gepflückt."}},
    });
    let saved = shop.write_article("harvest", content.clone()).await;
    assert_eq!(saved["content"]["tags"], json!(["Green Tea"]));
    assert_eq!(shop.write_article("harvest", content).await, saved, "a retry changes nothing");
    let mut browser = shop.browser();
    let page = browser.page("/blogs/news/harvest").await;
    has(&page, &["<h1>Tea &amp; &lt;b&gt;</h1>", "<p>Picked.</p></div>", "/blogs/news/tagged/green-tea"]);
    let data: Value = serde_json::from_str(between(&page, "ld+json\">", "</script>")).unwrap();
    assert_eq!((&data["headline"], &data["author"]["name"]), (&json!("Tea & <b>"), &json!("Ada")));
    has(
        &browser.page("/de/blogs/news/tagged/green-tea").await,
        &["/de/blogs/news/harvest\">Ernte", "Gepflückt."],
    );
    let feed = browser.get("/blogs/news.atom").await;
    assert_eq!(feed.header("content-type"), "application/atom+xml; charset=utf-8");
    has(
        &feed.text,
        &["<id>https://shop.example/blogs/news/harvest</id>", "&lt;p&gt;Picked.", "<summary>Short."],
    );

    has(&browser.page("/blogs/news").await, &["<h1>News</h1>"]);
    let menus = json!({"menus": {"main": [{"title": "Journal", "url": "/blogs/news"}]}});
    shop.admin("PATCH /admin/v1/storefront", menus).await;
    has(&browser.page("/blogs/news").await, &["<h1>Journal</h1>"]);
}

#[tokio::test]
async fn cached_pages_follow_changes_and_show_only_visible_articles() {
    let shop = Shop::open().await;
    shop.write_article("first", json!({"title": "First"})).await;
    shop.write_article("secret-a", json!({"title": "A", "hidden": true, "tags": ["secret"]})).await;
    shop.write_article("secret-b", json!({"title": "B", "published_at": "2099-01-01T00:00:00Z"})).await;
    let get = async |path: &str| shop.harness.call(&format!("GET {path}"), &[], "").await;
    let check = async |has_second: bool| {
        for path in [
            "/blogs/news",
            "/blogs/news.atom",
            "/blogs/news/first",
            "/sitemap-pages.xml",
            "/store/v1/articles",
        ] {
            let text = get(path).await.text;
            let shown = ["news/first", "news/second", "secret"].map(|part| text.contains(part));
            assert_eq!(shown, [true, has_second, false], "{path}: {text}");
        }
    };
    check(false).await;
    shop.write_article("second", json!({"title": "Second"})).await;
    check(true).await;
    assert_eq!(
        shop.harness.admin("DELETE /admin/v1/articles/news/second", &["if-match: *"], "").await.status,
        204
    );
    check(false).await;
    for slug in ["secret-a", "secret-b", "second"] {
        for start in ["/blogs", "/store/v1/articles"] {
            assert_eq!(get(&format!("{start}/news/{slug}")).await.status, 404, "{start} {slug}");
        }
    }
    let old = ["/blogs/news/second", "/blogs/news/tagged/old", "/blogs/old.atom", "/blogs/news/a.html"];
    shop.admin("PATCH /admin/v1/redirects", Value::from_iter(old.map(|path| (path, "/blogs/news")))).await;
    for path in old {
        assert_eq!(get(path).await.header("location"), "/blogs/news", "{path}");
    }
}

#[tokio::test]
async fn lists_have_pages_with_the_newest_first() {
    let shop = Shop::open().await;
    for day in 10..23 {
        let content = json!({"title": "Day", "published_at": format!("2020-01-{day}T00:00:00Z")});
        shop.write_article(&format!("day-{day}"), content).await;
    }
    let mut browser = shop.browser();
    let first = browser.page("/blogs/news").await;
    let second = browser.page("/blogs/news?page=2").await;
    assert_eq!([&first, &second].map(|page| between(page, "/news/day-", "\"")), ["22", "10"]);
    has(&first, &["\"/blogs/news?page=2\" rel=\"next\""]);
    assert_eq!(browser.get("/blogs/news?page=3").await.status, 404);
    let list = browser.get("/store/v1/articles?limit=2").await.json();
    let next =
        browser.get(&format!("/store/v1/articles?cursor={}", list["next_cursor"].as_str().unwrap())).await;
    assert_eq!(next.json()["data"][0]["slug"], "day-20");
}

#[tokio::test]
async fn a_tag_finds_the_visible_articles_that_have_any_of_its_spellings() {
    let shop = Shop::open().await;
    let past = "2020-01-01T00:00:00Z";
    for (slug, tag, time, hidden) in [
        ("a", "green tea", past, false),
        ("b", "Cups", past, false),
        ("c", "Green Tea", past, false),
        ("d", "green tea", past, true),
        ("e", "green tea", "2099-01-01T00:00:00Z", false),
    ] {
        let content = json!({"title": "Day", "tags": [tag], "published_at": time, "hidden": hidden});
        shop.write_article(slug, content).await;
    }
    let mut browser = shop.browser();
    let path = "/store/v1/articles?tag=GREEN-tea&limit=1";
    let first = browser.get(path).await.json();
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = browser.get(&format!("{path}&cursor={cursor}")).await.json();
    assert_eq!(first["data"][0]["slug"], "c");
    assert_eq!(second["data"][0]["slug"], "a");
    assert!(second["next_cursor"].is_null(), "{second}");

    let page = browser.page("/blogs/news/tagged/green-tea").await;
    has(&page, &["<title>News: Green Tea", "/blogs/news/tagged/cups"]);
    let shown = ["a", "b", "c", "d", "e"].map(|slug| page.contains(&format!("/blogs/news/{slug}\"")));
    assert_eq!(shown, [true, false, true, false, false]);
}
