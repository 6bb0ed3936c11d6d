mod random;

use serde_json::{Value, json};
use shop::actor::Caller;
use shop::catalog::fixtures::create;
use shop::catalog::{
    CreateCategory, DeleteProduct, Outline, Slug, Status, UpdateCategory, UpdateProduct, product,
    product_by_slug,
};
use shop::inventory::SetStock;
use shop::order::testing::{fence, lines, sku};
use shop::order::{CancelOrder, CancelUnits, ExpireOrder, FulfilOrder, PlaceOrder};
use shop::settings::settings;
use shop::storefront::{StorefrontSettings, UpdateStorefront, storefront};
use shop::{Code, VERSIONS};
use shopnode_api_types::catalog::{FacetValue, ProductInput, SearchQuery};

use super::{Collection, Found, Selection, search};
use crate::Error;
use crate::testing::{Bench, patience};

/// Makes a shop with these products only.
fn shop(products: Value) -> Bench {
    let mut bench = Bench::new();
    bench.desk.harness.active_version = VERSIONS.most;
    ["tea-1", "pot-1", "cup-1"].into_iter().for_each(|slug| set_status(&mut bench, slug, Status::Archived));
    products.as_array().unwrap().iter().for_each(|product| add(&mut bench, product.clone()));
    bench
}

/// By default a product is published, and each variant has 10 units at 10.00 EUR.
fn add(bench: &mut Bench, mut product: Value) {
    let slug = Slug::derive(product["title"].as_str().unwrap()).unwrap();
    let fields = product.as_object_mut().unwrap();
    fields.entry("status").or_insert(json!("published"));
    let only = json!([{"sku": format!("#{}", bench.desk.harness.log.len())}]);
    let mut stock = Vec::new();
    for variant in fields.entry("variants").or_insert(only).as_array_mut().unwrap() {
        let variant = variant.as_object_mut().unwrap();
        let amount = variant.remove("price").unwrap_or(json!(1000));
        variant.entry("prices").or_insert(json!([{"amount": amount, "currency": "EUR"}]));
        let on_hand = variant.remove("stock").map_or(10, |units| units.as_i64().unwrap());
        stock.push((sku(variant["sku"].as_str().unwrap()), on_hand));
    }
    fields.entry("slug").or_insert(json!(slug));
    let input: ProductInput = serde_json::from_value(product).unwrap();
    create(&mut bench.desk.harness, input.content().unwrap());
    for (sku, on_hand) in stock.into_iter().filter(|(_, on_hand)| *on_hand > 0) {
        bench.desk.harness.ok(SetStock { sku, location: None, on_hand, if_on_hand: None });
    }
    bench.desk.harness.pass_millis(1);
}

fn set_status(bench: &mut Bench, slug: &str, status: Status) {
    let (id, mut product) =
        product_by_slug(&bench.desk.harness.view(), &slug.parse().unwrap()).unwrap().unwrap();
    product.status = status;
    bench.desk.harness.ok(UpdateProduct { id, if_revision: product.revision, content: product.content() });
}

async fn try_find(bench: &Bench, query: &str) -> Result<Found, Error> {
    try_search(bench, query).await.map(|(found, _)| found)
}

async fn try_search(bench: &Bench, query: &str) -> Result<(Found, Selection), Error> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let pairs: Vec<_> = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let query = SearchQuery::parse(&pairs).unwrap();
    let now = bench.desk.harness.now();
    let settings = settings(&bench.desk.harness.view()).unwrap();
    let collection = query.collection.as_ref().map(|slug| {
        let view = bench.desk.harness.view();
        Collection::read(&view, &Outline::read(&view).unwrap(), slug).unwrap().unwrap()
    });
    let languages = storefront(&bench.desk.harness.view()).unwrap().settings.languages;
    let listings = bench.model.listings();
    bench.read(move |db| search(db, &listings, &query, collection, &settings, &languages, now)).await
}

fn titles(bench: &Bench, found: &Found) -> Vec<String> {
    found.products.iter().map(|id| product(&bench.desk.harness.view(), *id).unwrap().unwrap().title).collect()
}

/// Checks the titles that each query finds, in their order. `~` marks a partial match.
async fn check(bench: &Bench, cases: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (query, expected) in cases {
        let found = try_find(bench, query).await.unwrap();
        let shown =
            format!("{}{}", if found.is_partial { "~" } else { "" }, titles(bench, &found).join(", "));
        if shown != *expected || found.count != found.products.len() as u64 {
            wrong.push(format!("{query}: expected {expected:?}, found {shown:?} of {}", found.count));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

async fn differences(bench: &Bench) -> Vec<String> {
    bench.catch_up().await;
    let check = bench.model.check(patience()).await.unwrap();
    check.run(|_| std::ops::ControlFlow::Continue(())).await.unwrap().examples
}

async fn rebuild(bench: &Bench) {
    let before = bench.model.status().rebuilds;
    bench.model.rebuild("a test wants it");
    let mut status = bench.model.shared.status.subscribe();
    let started = status.wait_for(|status| status.rebuilds > before);
    tokio::time::timeout_at(patience().into(), started).await.unwrap().unwrap();
}

#[tokio::test]
async fn words_match_as_shoppers_type_them() {
    let mut bench = shop(json!([
        {"title": "Teak table", "description": "<p class=\"oak\">For <b>tea</b>&nbsp;time</p>"},
        {"title": "Organic green tea", "vendor": "Müller"},
        {"title": "Green tea"},
        {"title": "Earl Grey", "category": "Tea"},
        {"title": "Crème brûlée torch", "details": {"translations": {"de": {"title": "Großer Brenner"}}}},
        {"title": "Men's T-shirts"},
        {"title": "Skateboard"},
        {"title": "AA battery 1200mAh"},
        {"title": "Leather sofa"},
        {"title": "Day bed"},
        {"title": "MacBook"},
        {"title": "Secret sauce", "status": "draft"},
    ]));
    bench.desk.settings(|settings| {
        settings.search_synonyms = vec!["sofa, couch, day bed".into(), "laptop => macbook".into()];
    });
    check(
        &bench,
        &[
            ("q=tea", "Green tea, Organic green tea, Earl Grey, Teak table"),
            ("q=TEA gre", "Green tea, Organic green tea, Earl Grey"),
            ("q=gre tea", "Green tea, Organic green tea, Earl Grey"),
            ("q=gr tea", ""),
            ("q=muller", "Organic green tea"),
            ("q=BRULEE creme", "Crème brûlée torch"),
            ("q=grosser", "Crème brûlée torch"),
            ("q=time", "Teak table"),
            ("q=oak", ""),
            ("q=nbsp", ""),
            ("q=batteries 1200 mah", "AA battery 1200mAh"),
            ("q=tshirt men", "Men's T-shirts"),
            ("q=skate boards", "Skateboard"),
            ("q=couches", "Leather sofa, Day bed"),
            ("q=leather day bed", "Leather sofa"),
            ("q=laptop", "MacBook"),
            ("q=secret", ""),
            ("q=secrte", ""),
            // Typos: none up to four letters, one from five, two from nine. The first letter counts twice.
            ("q=sofe", ""),
            ("q=laether", "Leather sofa"),
            ("q=laethre", ""),
            ("q=meather", ""),
            ("q=skatbord", ""),
            ("q=scatebord", "Skateboard"),
            ("q=zkateboard", "Skateboard"),
            ("q=zkatebord", ""),
            ("q=cheap leather sofa", "~Leather sofa"),
            ("q=cheap sofa", ""),
            // The syntax of FTS5 is text.
            ("q=\"green* (tea^", "Green tea, Organic green tea"),
            ("q=words:tea", ""),
            ("q=green NOT organic", "~Organic green tea"),
            ("q=\"\0*¦", ""),
        ],
    )
    .await;
}

fn shop_in(language: &str, titles: &[&str]) -> Bench {
    let mut bench = shop(titles.iter().map(|title| json!({"title": title})).collect());
    set_language(&mut bench, language);
    bench
}

fn set_language(bench: &mut Bench, language: &str) {
    let settings = Box::new(StorefrontSettings { languages: vec![language.into()], ..Default::default() });
    bench.desk.harness.ok(UpdateStorefront { if_revision: None, settings, password: None });
}

#[tokio::test]
async fn compounds_are_split_by_the_words_of_the_catalogue() {
    let titles = "Kräutertee Bergwiese, Teenager Rucksack, Grüner Tee lose, Meersalz grob, Magnesium 90 Kapseln, \
        Hut aus Filz, Ledertasche braun, Rotes Kleid, Brot, Vollkornbrot, Schal weinrot, Lampen, Oliven, Olivenöl, \
        Orangenlimonade, Limonade, Reis, Milchreis, Wassereis, Wasser, Eis";
    let mut bench = shop_in("de-AT", &Vec::from_iter(titles.split(", ")));
    check(
        &bench,
        &[
            ("q=tee", "Grüner Tee lose, Kräutertee Bergwiese, Teenager Rucksack"),
            ("q=salz", "Meersalz grob"),
            ("q=braune taschen", "Ledertasche braun"),
            ("q=hüte", "Hut aus Filz"),
            ("q=huete", "Hut aus Filz"),
            ("q=kleider", "Rotes Kleid"),
            ("q=kleid in rot", "Rotes Kleid"),
            ("q=magnesiumkapseln", "Magnesium 90 Kapseln"),
            ("q=filzhüte", "Hut aus Filz"),
            ("q=filzkapseln", ""),
            ("q=orange limonade", "Orangenlimonade"),
            ("q=öl", "Olivenöl, Oliven"),
            ("q=brot", "Brot, Vollkornbrot"),
            ("q=rot", "Rotes Kleid, Schal weinrot"),
            ("q=pen", ""),
            ("q=reis", "Reis, Milchreis"),
            ("q=eis", "Eis, Wassereis"),
            ("q=tee rucksack", ""),
        ],
    )
    .await;
    for title in ["Espresso", "Milder Früchtetee"] {
        add(&mut bench, json!({"title": title, "category": "Kaffee und Tee"}));
    }
    check(&bench, &[("q=tee&category=kaffee-und-tee", "Milder Früchtetee, Espresso")]).await;
}

#[tokio::test]
async fn the_languages_are_those_of_the_storefront_and_of_translations() {
    let mut bench =
        shop_in("en-US", &["Steak", "Folding chair", "Spring", "Earring", "Ring", "Hut", "Catering"]);
    check(&bench, &[("q=tea", ""), ("q=folded", "Folding chair"), ("q=ring", "Ring"), ("q=hüte", "")]).await;
    let rebuilds = bench.model.status().rebuilds;
    set_language(&mut bench, "de");
    check(&bench, &[("q=hüte", "Hut"), ("q=folded", "")]).await;

    set_language(&mut bench, "en");
    let translations = json!({"fr": {"title": "Confiture allégée, abricots"}, "sv": {"title": "Sylt"}});
    add(&mut bench, json!({"title": "Jam", "details": {"translations": translations}}));
    check(
        &bench,
        &[("q=confiture d'abricot", "Jam"), ("q=sylten", "Jam"), ("q=ring", "Ring, Earring"), ("q=tea", "")],
    )
    .await;
    set_status(&mut bench, "jam", Status::Draft);
    check(&bench, &[("q=ring", "Ring")]).await;
    assert_eq!(bench.model.status().rebuilds, rebuilds);
}

#[tokio::test]
async fn abbreviations_and_quantities_are_understood() {
    let bench = shop(json!([
        {"title": "Vitamin C 1000"},
        {"title": "Vit. C"},
        {"title": "Vitamin D3"},
        {"title": "Rice 1.2 kg"},
        {"title": "Rice no. 2 in a bag of 5 kg"},
        {"title": "Long grain rice 2,000 g"},
        {"title": "Wild rice", "variants": [{"sku": "W", "options": {"Size": "2 kg"}}]},
    ]));
    check(
        &bench,
        &[
            ("q=vit c", "Vit. C, Vitamin C 1000"),
            ("q=vit d3", "Vitamin D3"),
            ("q=rice 2kg", "Long grain rice 2,000 g, Wild rice, Rice 1.2 kg"),
            ("q=1200g", "Rice 1.2 kg"),
        ],
    )
    .await;
}

#[tokio::test]
async fn scripts_without_spaces_match_within_a_run() {
    let bench = shop(json!([
        {"title": "高级绿茶 精美礼盒", "slug": "a"},
        {"title": "抹茶ラテ用のカップ", "slug": "b"},
        {"title": "ชาเขียวญี่ปุ่น", "slug": "c"},
    ]));
    check(
        &bench,
        &[
            ("q=绿茶", "高级绿茶 精美礼盒"),
            ("q=礼盒绿茶", "高级绿茶 精美礼盒"),
            ("q=茶", "抹茶ラテ用のカップ, 高级绿茶 精美礼盒"),
            ("q=红茶", ""),
            ("q=ｶｯﾌﾟ", "抹茶ラテ用のカップ"),
            ("q=抹茶カップ", "抹茶ラテ用のカップ"),
            ("q=เขียว", "ชาเขียวญี่ปุ่น"),
            ("q=ชาดำ", ""),
        ],
    )
    .await;
}

#[tokio::test]
async fn an_exact_code_of_any_variant_comes_first() {
    let bench = shop(json!([
        {"title": "Case for AB-11"},
        {"title": "Other", "variants": [{"sku": "AB1-1"}]},
        {"title": "Camera", "variants": [
            {"sku": "X", "options": {"Size": "S"}, "stock": 0},
            {"sku": "AB-11", "options": {"Size": "M"}, "stock": 0, "details": {"barcode": "0036000291452"}},
        ]},
    ]));
    check(&bench, &[("q=ab-11", "Camera, Other, Case for AB-11"), ("q=036000291452", "Camera")]).await;
}

fn clothes() -> Bench {
    let variant = |sku: &str, size: &str, colour: &str, price: i64, stock: i64| json!({"sku": sku, "options": {"Size": size, "Colour": colour}, "price": price, "stock": stock});
    shop(json!([
        {"title": "Shirt", "category": "Tops", "vendor": "Acme, Inc.",
         "variants": [variant("S1", "S", "Red", 1500, 5), variant("S2", "M", "Blue", 2500, 0)]},
        {"title": "Coat", "category": "Tops", "vendor": "Nord", "variants": [variant("C1", "m", "Red", 9000, 1)]},
        {"title": "Jeans", "category": "Trousers", "vendor": "nord", "variants": [variant("J1", "M", "Blue", 900, 0)]},
        {"title": "Voucher", "variants": [{"sku": "V1", "stock": 0, "details": {"tracks_stock": false}}]},
    ]))
}

#[tokio::test]
async fn one_variant_must_pass_all_filters() {
    check(
        &clothes(),
        &[
            ("", "Voucher, Coat, Shirt, Jeans"),
            ("sort=created_at", "Shirt, Coat, Voucher, Jeans"),
            ("sort=price", "Voucher, Shirt, Coat, Jeans"),
            ("sort=-price", "Coat, Shirt, Voucher, Jeans"),
            ("category=tops&category=trousers&vendor=NORD", "Coat, Jeans"),
            ("option=size:M&option=Colour:Red", "Coat"),
            ("option=Size:M&sort=created_at", "Coat, Shirt, Jeans"),
            ("option=Size:M&option=Size:S&in_stock=true", "Coat, Shirt"),
            ("option=Size:M&in_stock=true", "Coat"),
            ("in_stock=false", "Jeans"),
            ("price[gte]=1501&price[lte]=2499", ""),
            ("price[gte]=1000&price[lte]=1500", "Voucher, Shirt"),
            ("price[gte]=0&currency=USD", ""),
        ],
    )
    .await;
}

#[tokio::test]
async fn each_count_is_what_choosing_that_value_finds() {
    let bench = clothes();
    let filters = [
        "category=tops",
        "vendor=Nord",
        "option=Size:M",
        "option=Colour:Red",
        "price[gte]=2000",
        "in_stock=true",
    ];
    for mix in 0..1 << filters.len() {
        let without = |own: &str| {
            let used = filters
                .iter()
                .enumerate()
                .filter(|(at, filter)| mix >> at & 1 == 1 && !filter.starts_with(own));
            used.map(|(_, filter)| format!("{filter}&")).collect::<String>()
        };
        let facets = try_find(&bench, &(without("none") + "facets=true")).await.unwrap().facets.unwrap();
        let mut counts = vec![
            (without("in_stock") + "in_stock=true", facets.in_stock),
            (without("in_stock") + "in_stock=false", facets.sold_out),
        ];
        for (own, values) in [("category=", &facets.category), ("vendor=", &facets.vendor)] {
            counts.extend(values.iter().map(|value| (without(own) + own + &value.value, value.count)));
        }
        for option in &facets.options {
            let others = without(&format!("option={}", option.name));
            counts.extend(
                option.values.iter().map(|value| (format!("{others}option={}", value.value), value.count)),
            );
        }
        for range in facets.price.iter().flat_map(|price| &price.ranges) {
            counts.push((
                format!("{}price[gte]={}&price[lte]={}", without("price"), range.min, range.max),
                range.count,
            ));
        }
        for (query, count) in counts {
            assert_eq!(try_find(&bench, &query).await.unwrap().count, count, "{query}");
        }
    }

    let facets = try_find(&bench, "category=tops&category=hats&facets=true").await.unwrap().facets.unwrap();
    let shown = |values: &[FacetValue]| {
        let show = |value: &FacetValue| {
            format!("{} {}{}", value.label, value.count, if value.selected { "*" } else { "" })
        };
        values.iter().map(show).collect::<Vec<_>>().join("; ")
    };
    assert_eq!(shown(&facets.category), "Tops 2*; Trousers 1; hats 0*");
    assert_eq!(shown(&facets.vendor), "Acme, Inc. 1; Nord 1");
    let options: Vec<_> =
        facets.options.iter().map(|option| format!("{}: {}", option.name, shown(&option.values))).collect();
    assert_eq!(options, ["Colour: Red 2; Blue 1", "Size: M 2; S 1"]);
    let price = facets.price.unwrap();
    let ranges: Vec<_> = price.ranges.iter().map(|range| (range.min, range.max)).collect();
    assert_eq!((price.min, price.max, ranges), (1500, 9000, vec![(1000, 1999), (2000, 4999), (5000, 9999)]));
}

#[tokio::test]
async fn a_repeated_search_finds_a_new_product() {
    let mut bench = shop(json!([{"title": "Kettle"}]));
    let queries = ["q=kettle", "q=kett", "q=kettel"];
    check(&bench, &queries.map(|query| (query, "Kettle"))).await;
    add(&mut bench, json!({"title": "Red Kettle"}));
    check(&bench, &queries.map(|query| (query, "Kettle, Red Kettle"))).await;
}

#[tokio::test]
async fn only_other_words_make_a_search_read_words_again() {
    let mut bench = shop(json!([{"title": "Kettle", "variants": [{"sku": "K"}]}, {"title": "Pan"}]));
    let reads = async |bench: &Bench| {
        check(bench, &[("q=kettle&sort=best_selling", "Kettle")]).await;
        bench.model.listings().memos.memory.take_derived()
    };
    let edit = |bench: &mut Bench, title: &str, amount: i64| {
        let (id, mut product) =
            product_by_slug(&bench.desk.harness.view(), &"pan".parse().unwrap()).unwrap().unwrap();
        product.title = title.to_owned();
        product.variants[0].prices[0].amount = amount;
        bench.desk.harness.ok(UpdateProduct {
            id,
            if_revision: product.revision,
            content: product.content(),
        });
    };
    let all = reads(&bench).await;
    edit(&mut bench, "Pan", 1_234);
    assert_eq!(reads(&bench).await, 0);

    let order = bench.desk.place(lines(&[("K", 1)]));
    bench.desk.pay(order);
    bench.catch_up().await;
    // The follower has added the sale to those in memory.
    assert_eq!(bench.model.listings().memos.memory.take_derived(), 1);
    assert_eq!(reads(&bench).await, 0);

    edit(&mut bench, "Wok", 1_234);
    let of_titles = reads(&bench).await;
    assert!((1..all / 2).contains(&of_titles), "{of_titles} of {all}");
}

#[tokio::test]
async fn prices_are_those_of_a_guest_now() {
    let mut bench = shop(json!([{"title": "Plain"}]));
    let now = bench.desk.harness.now();
    let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    let rules = json!([
        {"list": "sale", "price": euros(800), "from": now.plus_millis(1_000), "until": now.plus_millis(2_000)},
        {"list": "trade", "price": euros(100), "group": "trade"},
        {"list": "bulk", "price": euros(200), "min_quantity": 10},
        {"list": "swiss", "price": euros(300), "areas": ["CH"]},
    ]);
    let prices = json!([euros(2000), {"amount": 50, "currency": "USD"}]);
    let details = json!({"price_rules": rules, "cost": euros(1)});
    add(
        &mut bench,
        json!({"title": "Offer", "variants": [{"sku": "O", "prices": prices, "details": details}]}),
    );
    check(
        &bench,
        &[("sort=price&currency=USD", "Offer, Plain"), ("sort=-price&currency=USD", "Offer, Plain")],
    )
    .await;
    for (order, below) in [("Plain, Offer", ""), ("Offer, Plain", "Offer"), ("Plain, Offer", "")] {
        check(&bench, &[("sort=price", order), ("price[lte]=999", below)]).await;
        bench.desk.harness.pass_millis(1_000);
    }
}

#[tokio::test]
async fn sales_and_stock_follow_orders_and_survive_a_rebuild() {
    let mut bench =
        shop(json!(["A", "B", "C"].map(|name| json!({"title": name, "variants": [{"sku": name}]}))));
    let best = async |bench: &Bench, expected| check(bench, &[("sort=best_selling", expected)]).await;
    best(&bench, "A, B, C").await;
    let first = bench.desk.place(lines(&[("C", 5), ("B", 2)]));
    let second = bench.desk.place(lines(&[("A", 1)]));
    best(&bench, "A, B, C").await;
    bench.desk.pay(first);
    bench.desk.pay(second);
    best(&bench, "C, B, A").await;
    bench.desk.harness.ok(CancelUnits { order: first, lines: vec![(0, 4)] });
    best(&bench, "B, A, C").await;
    bench.desk.harness.ok(FulfilOrder::new(first, Vec::new()));
    bench.desk.harness.ok(CancelOrder { order: second, caller: Caller::Staff });
    best(&bench, "B, C, A").await;

    let unpaid = bench.desk.place(PlaceOrder { payment: None, ..lines(&[("B", 8), ("A", 9)]) });
    best(&bench, "C, A, B").await;
    bench.desk.harness.pass_millis(3_600_000);
    bench.desk.harness.ok(ExpireOrder { fence: fence(), order: unpaid });
    best(&bench, "B, C, A").await;
    assert_eq!(differences(&bench).await, [""; 0]);
    rebuild(&bench).await;
    best(&bench, "B, C, A").await;

    let db = crate::testing::connect(&bench.model.shared.file());
    db.execute_batch("UPDATE catalog_sales SET units = 9; UPDATE catalog_listings SET in_stock = '0'")
        .unwrap();
    let differences = differences(&bench).await.join("\n");
    assert!(
        differences.contains("catalog_sales: 2 ") && differences.contains("catalog_listings: 3 "),
        "{differences}"
    );
}

#[tokio::test]
async fn an_unfinished_word_finds_few_or_many_completions() {
    let mut bench = shop(json!([{"title": "Lamp"}]));
    for (count, letter) in (2..).zip('a'..='k') {
        add(&mut bench, json!({"title": format!("Lamp{letter}")}));
        assert_eq!(try_find(&bench, "q=lamp").await.unwrap().count, count);
    }
    let select = "SELECT count(DISTINCT segid) FROM catalog_titles_idx";
    let segments = bench.read(move |db| Ok(db.query_one(select, [], |row| row.get::<_, u64>(0))?));
    assert_eq!(segments.await.unwrap(), 1);
}

#[tokio::test]
async fn changed_products_are_found_by_their_new_state_only() {
    let mut bench = shop(
        json!([{"title": "Lamp"}, {"title": "Rug", "status": "draft"}, {"title": "Vase", "variants": [{"sku": "V", "stock": 0}]}]),
    );
    check(&bench, &[("", "Lamp, Vase")]).await;
    set_status(&mut bench, "lamp", Status::Draft);
    set_status(&mut bench, "rug", Status::Published);
    set_status(&mut bench, "vase", Status::Archived);
    let (id, _) = product_by_slug(&bench.desk.harness.view(), &"vase".parse().unwrap()).unwrap().unwrap();
    bench.desk.harness.ok(DeleteProduct { id, if_revision: None });
    add(&mut bench, json!({"title": "Mirror"}));
    check(&bench, &[("", "Mirror, Rug"), ("q=lamp", ""), ("q=vase", ""), ("q=mirror", "Mirror")]).await;
    assert_eq!(differences(&bench).await, [""; 0]);
}

#[tokio::test]
async fn pages_fit_although_rowids_differ() {
    let product = |number: usize| {
        let variant = json!({"sku": format!("S{number}"), "price": 100 * (number % 3), "stock": number % 4});
        json!({"title": format!("Tea {}{number}", "big ".repeat(number % 2)), "variants": [variant]})
    };
    let mut bench = shop((0..11).map(product).collect());
    let order = bench.desk.place(lines(&[("S3", 2), ("S6", 1), ("S7", 2), ("S10", 1)]));
    bench.desk.pay(order);
    for sort in ["relevance", "price", "-price", "created_at", "-created_at", "best_selling", "manual"] {
        let query = format!("q=t&sort={sort}&facets=true");
        let whole = try_find(&bench, &query).await.unwrap();
        let mut seen = Vec::new();
        let mut cursor = String::new();
        for number in 1..=4 {
            let page = try_find(&bench, &format!("{query}&limit=3&cursor={cursor}")).await.unwrap();
            assert_eq!((page.count, &page.facets), (11, &whole.facets));
            assert_eq!(try_find(&bench, &format!("{query}&limit=3&page={number}")).await.unwrap(), page);
            seen.extend(page.products);
            cursor = page.next_cursor.map(|cursor| cursor.as_str().to_owned()).unwrap_or_default();
            // Another node has the products in another order.
            let db = crate::testing::connect(&bench.model.shared.file());
            db.execute_batch(
                "BEGIN IMMEDIATE;
                 UPDATE catalog_listings SET product = 1000 - product;
                 UPDATE catalog_versions SET version = random();
                 CREATE TEMP TABLE moved AS SELECT 1000 - rowid, words FROM catalog_titles;
                 DELETE FROM catalog_titles;
                 INSERT INTO catalog_titles (rowid, words) SELECT * FROM moved;
                 COMMIT",
            )
            .unwrap();
        }
        assert_eq!((seen, cursor.as_str()), (whole.products, ""), "{sort}");
    }
    let beyond = try_find(&bench, &format!("page={}", u32::MAX)).await.unwrap();
    assert_eq!((beyond.products.len(), beyond.next_cursor, beyond.count), (0, None, 11));
    let cursor = try_find(&bench, "sort=price&limit=1").await.unwrap().next_cursor.unwrap();
    for query in [format!("sort=-price&cursor={}", cursor.as_str()), "cursor=1AAAA".to_owned()] {
        let error = try_find(&bench, &query).await.unwrap_err();
        assert!(matches!(error, Error::Rejected(rejection) if rejection.code == Code::InvalidParameter));
    }
}

/// Creates a category. `products` are given by their slugs.
fn collect(bench: &mut Bench, slug: &str, mut details: Value) {
    for name in details.get_mut("products").and_then(Value::as_array_mut).into_iter().flatten() {
        let slug = name.as_str().unwrap().parse().unwrap();
        *name = json!(product_by_slug(&bench.desk.harness.view(), &slug).unwrap().unwrap().0);
    }
    let details = serde_json::from_value(details).unwrap();
    bench.desk.harness.ok(CreateCategory { slug: slug.parse().unwrap(), title: slug.into(), details });
}

#[tokio::test]
async fn the_search_of_a_collection_skips_the_blocks_without_its_products() {
    let mut bench = shop(json!([{"title": "Lamp", "tags": ["light"]}, {"title": "Rug"}, {"title": "Sofa"}]));
    collect(&mut bench, "lights", json!({"conditions": [{"tag": "light"}]}));
    collect(&mut bench, "picked", json!({"products": ["rug"]}));
    bench.catch_up().await;
    let db = crate::testing::connect(&bench.model.shared.file());
    db.execute_batch("UPDATE catalog_listings SET product = product * 128").unwrap();
    let listings = bench.model.listings();
    for slug in ["lights", "picked"] {
        let view = bench.desk.harness.view();
        let outline = Outline::read(&view).unwrap();
        let collection = Collection::read(&view, &outline, &slug.parse().unwrap()).unwrap().unwrap();
        assert_eq!(collection.blocks(&db, &listings, bench.desk.harness.now()).unwrap().len(), 1, "{slug}");
    }
    check(&bench, &[("collection=lights", "Lamp"), ("collection=picked", "Rug")]).await;

    add(&mut bench, json!({"title": "Torch", "tags": ["light"]}));
    check(&bench, &[("collection=lights&sort=created_at", "Lamp, Torch")]).await;
}

#[tokio::test]
async fn a_collection_has_its_own_products_and_those_of_its_descendants() {
    let mut bench = clothes();
    collect(&mut bench, "wear", json!({"products": ["jeans", "shirt"]}));
    collect(&mut bench, "upper", json!({"parent": "wear", "sort": "price_ascending"}));
    collect(&mut bench, "gifts", json!({"parent": "wear", "products": ["voucher"]}));
    collect(&mut bench, "empty", json!({}));
    let details = Some(serde_json::from_value(json!({"parent": "upper"})).unwrap());
    bench.desk.harness.ok(UpdateCategory {
        slug: "tops".parse().unwrap(),
        if_revision: None,
        title: "Tops".into(),
        details,
    });
    check(
        &bench,
        &[
            ("collection=wear", "Shirt, Voucher, Coat, Jeans"),
            ("collection=wear&sort=-price", "Coat, Shirt, Voucher, Jeans"),
            ("collection=wear&vendor=nord", "Coat, Jeans"),
            ("collection=upper", "Shirt, Coat"),
            ("collection=upper&sort=manual", "Coat, Shirt"),
            ("collection=upper&q=nord", "Coat"),
            ("collection=empty", ""),
        ],
    )
    .await;
    let first = try_find(&bench, "collection=wear&limit=1").await.unwrap();
    let rest = format!("collection=wear&cursor={}", first.next_cursor.unwrap().as_str());
    assert_eq!(titles(&bench, &try_find(&bench, &rest).await.unwrap()), ["Voucher", "Coat", "Jeans"]);
    let facets = try_find(&bench, "collection=upper&facets=true").await.unwrap().facets.unwrap();
    assert_eq!((facets.category.len(), facets.in_stock, facets.sold_out), (1, 2, 0));
}

#[tokio::test]
async fn conditions_select_the_products_of_a_collection() {
    let money = |amount: i64, currency: &str| json!({"amount": amount, "currency": currency});
    let mut bench = shop(json!([
        {"title": "Crème pot", "tags": ["Été", "new"], "vendor": "Müller", "category": "Pots"},
        {"title": "Hat", "tags": ["ete"], "variants": [{"sku": "H", "details": {"compare_at": [money(1001, "EUR")]}}]},
        {"title": "Scarf", "tags": ["muller"], "variants": [{"sku": "S", "stock": 0, "prices": [money(3000, "EUR"), money(5, "USD")]}]},
    ]));
    let cases = [
        (json!([{"tag": "ETE"}]), false, "Hat, Crème pot"),
        (json!([{"tag": "ete"}, {"not_tag": "new"}]), false, "Hat"),
        (json!([{"vendor": "muller"}]), false, "Crème pot"),
        (json!([{"title_contains": "CREME P"}, {"in_stock": false}]), true, "Crème pot, Scarf"),
        (json!([{"category": "pots"}, {"on_sale": true}]), true, "Hat, Crème pot"),
        (json!([{"category": "pots"}, {"on_sale": true}]), false, ""),
        (json!([{"price_below": money(3000, "EUR")}]), false, "Hat, Crème pot"),
        (json!([{"price_from": money(3000, "EUR")}, {"price_below": money(6, "USD")}]), false, "Scarf"),
    ];
    for (number, (conditions, match_any, expected)) in cases.into_iter().enumerate() {
        collect(&mut bench, &format!("c{number}"), json!({"conditions": conditions, "match_any": match_any}));
        check(&bench, &[(&format!("collection=c{number}"), expected)]).await;
    }
    check(&bench, &[("collection=c6&currency=USD", "Hat, Crème pot")]).await;
    let many = Vec::from_iter(
        (0..40).map(|number| json!({"tag": format!("t{number}")})).chain([json!({"tag": "new"})]),
    );
    collect(&mut bench, "many", json!({"conditions": many, "match_any": true}));
    check(&bench, &[("collection=many", "Crème pot")]).await;
}
