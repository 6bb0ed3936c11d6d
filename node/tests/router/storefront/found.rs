//! Addresses, and what search engines read.

use axum::body::Body;
use futures::TryStreamExt;
use serde_json::{Value, json};

use super::{Shop, between, euros, has};

fn structured(page: &str) -> Vec<Value> {
    let blocks = page.split("<script type=\"application/ld+json\">").skip(1);
    blocks.map(|block| serde_json::from_str(block.split("</script>").next().unwrap()).unwrap()).collect()
}

#[tokio::test]
async fn old_addresses_lead_to_the_new_ones() {
    let shop = Shop::open().await;
    shop.admin(
        &format!("PATCH /admin/v1/products/{}", shop.tea["id"].as_str().unwrap()),
        json!({"slug": "grüntee"}),
    )
    .await;
    shop.admin(
        "PATCH /admin/v1/redirects",
        json!({"/blogs/news": "/collections/goods", "/products/gone": "/"}),
    )
    .await;
    let mut browser = shop.browser();
    for (from, to) in [
        ("/de/products/tea?variant=1", "/de/products/gr%C3%BCntee?variant=1"),
        ("/products/Shirt", "/products/shirt"),
        ("/collections/goods/products/shirt", "/products/shirt"),
        ("/en/cart", "/cart"),
        ("/de/", "/de"),
        ("/collections/goods/", "/collections/goods"),
        ("/pages/terms-of-service", "/policies/terms-of-service"),
        ("/de/blogs/news", "/de/collections/goods"),
        ("/products/gone", "/"),
    ] {
        let response = browser.get(from).await;
        assert_eq!((response.status.as_u16(), response.header("location")), (301, to), "{from}");
    }
    for path in [
        "//elsewhere.example/",
        "/en//elsewhere.example",
        "/en/\\elsewhere.example",
        "/%2Felsewhere.example/",
    ] {
        let response = browser.get(path).await;
        assert!(!["//", "/\\"].iter().any(|start| response.header("location").starts_with(start)), "{path}");
    }
    for path in ["/products/nothing", "/collections/goods?page=2", "/pages/nothing", "/de/nothing"] {
        let response = browser.get(path).await;
        assert_eq!(
            (response.status.as_u16(), response.text.contains("role=\"search\"")),
            (404, true),
            "{path}"
        );
    }
    assert_eq!(
        shop.harness.call("GET /store/v1/nothing", &[], "").await.verdict(),
        (404, "not_found".into())
    );
}

#[tokio::test]
async fn the_page_its_data_the_feed_and_the_sitemap_agree() {
    let shop = Shop::open().await;
    shop.admin(
        "POST /admin/v1/products",
        json!({"title": "Secret", "variants": [{"sku": "DRAFT", "prices": [euros(1)]}]}),
    )
    .await;
    let mut browser = shop.browser();
    let page = browser.page("/de/products/shirt?variant=unknown").await;
    has(
        &page,
        &[
            "rel=\"canonical\" href=\"https://shop.example/de/products/shirt\"",
            "hreflang=\"x-default\" href=\"https://shop.example/products/shirt\"",
        ],
    );
    let offers = structured(&page)[1]["hasVariant"]
        .as_array()
        .unwrap()
        .iter()
        .map(|variant| variant["offers"].clone())
        .collect::<Vec<_>>();
    let feed = browser.page("/de/feeds/google.xml").await;
    for (offer, (sku, price, availability, in_feed)) in offers.iter().zip([
        ("Red-S", "20.00", "OutOfStock", "out_of_stock"),
        ("Red-M", "20.00", "InStock", "in_stock"),
        ("Blue-M", "25.00", "InStock", "in_stock"),
    ]) {
        assert_eq!(
            (&offer["price"], &offer["availability"]),
            (&json!(price), &json!(format!("https://schema.org/{availability}")))
        );
        let url = offer["url"].as_str().unwrap();
        has(
            between(&feed, &format!("<g:id>{sku}<"), "</item>"),
            &[&format!("<g:price>{price} EUR<"), &format!(">{in_feed}<"), url],
        );
        let selected = browser.page(url.trim_start_matches("https://shop.example")).await;
        has(between(&selected, "data-offer>", "</div>"), &[&format!(">{}\u{a0}€<", price.replace('.', ","))]);
    }
    let tea = [
        "<g:price>10.00 EUR<",
        "<g:sale_price>8.00 EUR<",
        "<g:gtin>4006381333931<",
        "<g:unit_pricing_measure>250 g<",
    ];
    has(between(&feed, "<g:id>TEA<", "</item>"), &tea);
    assert_eq!((offers.len(), feed.matches("<item>").count(), feed.ends_with("</rss>\n")), (3, 4, true));

    let mut listed = Vec::new();
    for file in browser.page("/sitemap.xml").await.split("<loc>https://shop.example").skip(1) {
        let text = browser.page(file.split('<').next().unwrap()).await;
        listed.extend(
            text.split("<loc>https://shop.example")
                .skip(1)
                .map(|entry| entry.split('<').next().unwrap().to_owned()),
        );
    }
    // Three fixed pages, a collection, a policy and two products, in two languages.
    assert_eq!(listed.len(), 14, "{listed:?}");
    for path in listed {
        has(&browser.page(&path).await, &[&format!("rel=\"canonical\" href=\"https://shop.example{path}\"")]);
    }
    has(&browser.page("/collections/goods?sort=price").await, &["content=\"noindex\""]);
}

#[tokio::test]
async fn the_feed_has_what_google_requires_and_nothing_that_it_refuses() {
    let shop = Shop::open().await;
    // One item, whose only byte is at position 24.
    let file = "\0\0\0\x10ftypavif\0\0\0\0\0\0\0\x09mdatx\0\0\0\x4dmeta\0\0\0\0\
                \0\0\0\x23iinf\0\0\0\0\0\x01\0\0\0\x15infe\x02\0\0\0\0\x01\0\0av01\0\
                \0\0\0\x1eiloc\0\0\0\0\x44\0\0\x01\0\x01\0\0\0\x01\0\0\0\x18\0\0\0\x01";
    let avif =
        shop.harness.admin("POST /admin/v1/images", &["content-type: image/avif"], file).await.expect(201);
    let avif = &avif["url"];
    let gif = shop.image(3).await;
    let barcodes = [
        ("2001234567893", false),
        ("212345678909", false),
        ("12001234567890", false),
        ("9812345678902", false),
        ("20123451", false),
        ("9780306406157", true),
        ("036000291452", true),
        ("96385074", true),
    ];
    let variants = barcodes.map(|(code, _)| {
        json!({"sku": code, "options": {"Taille": code}, "prices": [euros(100)], "details": {"barcode": code}})
    });
    let metadata = json!({"gender": "female", "age_group": "adult", "size": "M", "google_product_category": 2271, "cost": 5});
    let images = json!([avif, "https://cdn.example/a.AVIF?v=2", gif]);
    shop.sell(
        json!({"title": "Robe", "images": images, "variants": variants, "details": {"metadata": metadata}}),
    )
    .await;
    for (sku, image, is_gift_card) in [("ONLY-AVIF", avif, false), ("GIFT", &gif, true)] {
        let variants = json!([{"sku": sku, "prices": [euros(100)]}]);
        shop.sell(json!({"title": sku, "images": [image], "variants": variants, "details": {"is_gift_card": is_gift_card}})).await;
    }
    let feed = shop.browser().page("/feeds/google.xml").await;
    let item = |sku: &str| between(&feed, &format!("<g:id>{sku}<"), "</item>");
    for (code, is_gtin) in barcodes {
        assert_eq!(item(code).contains("<g:gtin>"), is_gtin, "{code}");
    }
    let dress = item("96385074");
    has(
        dress,
        &[
            "<g:gender>female<",
            "<g:age_group>adult<",
            "category>2271<",
            "<g:size>96385074<",
            gif.as_str().unwrap(),
        ],
    );
    assert!(
        !dress.contains("<g:size>M<") && !dress.contains("cost") && !feed.contains("ONLY-AVIF"),
        "{feed}"
    );
    has(item("GIFT"), &["<g:google_product_category>53<"]);
}

#[tokio::test]
async fn hostile_text_stays_text() {
    const TEXT: &str = "</script><x y='\"&{{1}}]]>";
    let shop = Shop::open().await;
    let address = json!({"name": TEXT, "line1": TEXT, "city": TEXT, "postal_code": "10115", "country": "DE"});
    let link = json!({"title": TEXT, "url": "/collections/all"});
    let home = ["hero", "text", "promise", "products"]
        .map(|kind| json!({"kind": kind, "title": TEXT, "text": TEXT}));
    let menus = json!({"main": [link], "footer": [{"title": TEXT, "links": [link]}]});
    let storefront = json!({"announcement": TEXT, "home": home, "menus": menus, "identity": {"description": TEXT, "address": address}});
    shop.admin("PATCH /admin/v1/storefront", storefront).await;
    let account = json!({"holder": TEXT, "iban": "DE89370400440532013000"});
    let transfer = json!({"id": "transfer", "kind": "prepayment", "title": TEXT, "instructions": TEXT, "account": account});
    shop.admin("PATCH /admin/v1/settings", json!({"store_name": TEXT, "offline_methods": [transfer]})).await;
    shop.admin(
        "PUT /admin/v1/shipping",
        json!({"methods": [{"name": "post", "title": TEXT, "zone": ["DE"], "price": euros(1)}]}),
    )
    .await;
    shop.admin("PUT /admin/v1/pages/about", json!({"title": TEXT, "body": TEXT, "seo_description": TEXT}))
        .await;
    shop.admin("PATCH /admin/v1/categories/goods", json!({"title": TEXT, "details": {"description": TEXT}}))
        .await;
    let image = shop.image(3).await;
    let company = json!({"name": TEXT, "address": TEXT, "contact": "a@example.com"});
    let variant = |sku: &str, value: &str| json!({"sku": sku, "options": {TEXT: value}, "prices": [euros(100)], "backorder": "allow"});
    let product = json!({
        "title": TEXT, "slug": "odd", "description": TEXT, "vendor": TEXT, "category": "goods", "options": [TEXT], "images": [image],
        "variants": [variant("A<x", TEXT), variant("B", "plain")],
        "details": {"seo_title": TEXT, "image_texts": {image.as_str().unwrap(): TEXT}, "safety": {"warnings": TEXT, "manufacturer": company}},
    });
    let product = shop.sell(product).await;

    let mut browser = shop.browser();
    browser.post("/cart/add", &[("product", product["id"].as_str().unwrap()), ("option1", TEXT)]).await;
    let query = shopnode_theme::format::encoded(TEXT);
    let search = format!("/search?q={query}&vendor={query}&price_min={query}");
    let mut texts = Vec::new();
    for path in [
        "/",
        "/collections",
        "/collections/goods",
        "/products/odd",
        "/pages/about",
        &search,
        "/search/suggest?q=script",
        "/feeds/google.xml",
        "/cart",
        "/checkout",
    ] {
        texts.push(browser.page(path).await);
    }
    let checkout = texts.last().unwrap().clone();
    let typed = ["name", "line1", "line2", "company", "city", "note"].map(|name| (name, TEXT));
    texts.push(
        browser
            .check_out(
                "/checkout",
                &checkout,
                &[&typed[..], &[("email", TEXT), ("code", TEXT), ("vat_id", TEXT)]].concat(),
            )
            .await
            .text,
    );
    let placed = browser.check_out("/checkout", &checkout, &typed).await;
    texts.push(browser.page(placed.header("location").trim_end_matches("/pay")).await);
    for text in &texts {
        has(text, &["&lt;/script&gt;&lt;x y=&#39;&quot;&amp;{{1}}]]&gt;"]);
        assert!(
            !text.contains("<x") && text.matches("<script").count() == text.matches("</script>").count(),
            "{text}"
        );
    }
    let data = structured(&texts[3]);
    assert_eq!((&data[1]["name"], &data[1]["brand"]["name"]), (&json!(TEXT), &json!(TEXT)));
}

#[tokio::test]
async fn the_feed_comes_in_small_parts_however_large_a_product_is() {
    let shop = Shop::open().await;
    let variant = |size: usize| json!({"sku": format!("SOCK-{size}"), "options": {"Size": size.to_string()}, "prices": [euros(500)]});
    let socks = json!({
        "title": "Socks", "description": "Warm wool. ".repeat(400), "images": [shop.image(3).await],
        "options": ["Size"], "variants": Vec::from_iter((0..60).map(variant)),
    });
    shop.sell(socks).await;
    let request = http::Request::get("/feeds/google.xml").header("host", "shop.example");
    let response = shop.harness.pipeline.answer(request.body(Body::empty()).unwrap()).await;
    let parts: Vec<_> = response.into_body().into_data_stream().try_collect().await.unwrap();
    assert!(parts.iter().all(|part| part.len() < 80_000));
    let feed = String::from_utf8(parts.concat()).unwrap();
    for sku in (0..60).map(|size| format!("SOCK-{size}")).chain(["TEA".to_owned(), "Red-S".to_owned()]) {
        assert_eq!(feed.matches(&format!("<g:id>{sku}<")).count(), 1, "{sku}");
    }
    assert!(feed.ends_with("</item>\n</channel></rss>\n"));
}
