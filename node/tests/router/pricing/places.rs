//! Territories, postal codes, and addresses that do not say enough.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::{Shop, due, each, eur, to};

/// Opens a shop that sells one item for 100.00 net, with these tax settings.
async fn taxing(settings: Value) -> Shop {
    let shop = Shop::with(&[(10_000, 1)]).await;
    shop.tax(merge_patch(json!({"prices_include_tax": false}), settings)).await;
    shop
}

/// Opens a shop with one method for each zone. The first costs 1, the second 2, and so on.
async fn shipping(zones: &[&str]) -> Shop {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.change("PUT /admin/v1/shipping", methods(zones)).await;
    shop
}

fn methods(zones: &[&str]) -> Value {
    let method = |(price, zone)| json!({"name": "post", "zone": [zone], "price": eur(price)});
    json!({"methods": (1..).zip(zones).map(method).collect::<Vec<_>>()})
}

fn rate(area: &str, category: Option<&str>, percent: &str) -> Value {
    json!({"area": area, "category": category, "name": "VAT", "percent": percent})
}

async fn check_tax(shop: &Shop, cases: &[(&str, i64)]) {
    let mut found = Vec::new();
    for (place, _) in cases {
        found.push((*place, due(&shop.order(to(place)).await).0));
    }
    assert_eq!(found, cases);
}

async fn check_zones(zones: &[&str], cases: &[(&str, &str)]) {
    let shop = shipping(zones).await;
    let mut found = Vec::new();
    for (place, _) in cases {
        let price = shop.order(to(place)).await["shipping"]["amount"].as_u64().unwrap();
        found.push((*place, zones[price as usize - 1]));
    }
    assert_eq!(found, cases);
}

/// Checks that the order is refused at this field, and that its quote says so once.
async fn check_refused(shop: &Shop, changes: Value, pointer: &str) {
    let obstacles = each(&shop.quote(changes.clone()).await["obstacles"], "/pointer");
    assert_eq!(obstacles, json!([pointer]), "{changes}");
    assert_eq!(shop.place(changes).await.expect(422)["errors"][0]["pointer"], pointer);
}

const POSTAL_CODE: &str = "/shipping_address/postal_code";

#[tokio::test]
async fn a_territory_is_taxed_alike_under_its_own_code_and_its_country_s() {
    let inside = ["IM/IM1 1AA", "IM/", "GB/IM1 1AA", "XI/BT1 1AA", "XI/", "GB/BT1 1AA", "GB/BFPO 57"];
    let outside = ["GB/JE3 8DB", "JE/JE3 8DB", "GB/gy1 1aa", "GG/", "GB/GX11 1AA"];
    let shop = taxing(json!({"home": "GB"})).await;
    check_tax(&shop, &inside.map(|place| (place, 2000))).await;
    check_tax(&shop, &outside.map(|place| (place, 0))).await;

    let shop = taxing(json!({"home": "CH"})).await;
    check_tax(&shop, &[("LI/9490", 810), ("CH/9490", 810), ("DE/78266", 810), ("CH/7563", 0), ("DE", 0)])
        .await;

    let shop = taxing(json!({"one_stop_shop": true})).await;
    check_tax(&shop, &[("XI/BT1 1AA", 2000), ("XI/", 2000), ("IM/IM1 1AA", 0), ("DE/78266", 0)]).await;
    check_tax(&shop, &[("IT/47890", 0), ("IT/00120", 0), ("IC/", 0), ("AX/22100", 0), ("ES/ES35001", 0)])
        .await;
    // These lower rates are only for sellers who are established there.
    check_tax(&shop, &[("AT/6691", 2000), ("GR/81100", 2400)]).await;
}

#[tokio::test]
async fn a_shop_may_be_at_home_in_a_territory() {
    check_tax(&taxing(json!({"home": "IM"})).await, &[("GB", 2000), ("IM/", 2000), ("DE", 0)]).await;
    check_tax(&taxing(json!({"home": "XI"})).await, &[("GB", 2000), ("DE", 2000), ("JE/", 0)]).await;
    let rates = json!([rate("JE", None, "5"), rate("GB", None, "20")]);
    let shop = taxing(json!({"home": "JE", "rates": rates})).await;
    check_tax(&shop, &[("GB/JE3 8DB", 500), ("JE/", 500), ("GG/GY1 1AA", 0), ("GB", 0)]).await;
}

#[tokio::test]
async fn reduced_rates_reach_as_far_as_the_vat_area() {
    for (home, others, cases) in [
        ("GB", &[][..], &[("IM/IM1 1AA", 500), ("XI/BT1 1AA", 500), ("GB/JE3 8DB", 0)][..]),
        ("FR", &["MC"], &[("MC/98000", 500), ("FR/98000", 500), ("FR/97400", 0)]),
        ("CH", &[], &[("LI/9490", 500)]),
        ("ES", &["ES/35"], &[("ES/35001", 300), ("IC/35001", 300), ("ES/28001", 500)]),
    ] {
        let mut shop = Shop::with(&[]).await;
        shop.add(10_000, 1, json!({"tax_category": "food"})).await;
        let mut rates = vec![rate(home, None, "20"), rate(home, Some("food"), "5")];
        rates.extend(others.iter().map(|area| rate(area, None, "7")));
        rates.extend((home == "ES").then(|| rate("ES/35", Some("food"), "3")));
        let registrations: Vec<_> = others.iter().map(|area| json!({"area": area})).collect();
        shop.tax(json!({"home": home, "prices_include_tax": false, "rates": rates, "registrations": registrations}))
            .await;
        check_tax(&shop, cases).await;
    }
}

#[tokio::test]
async fn a_shop_is_offered_the_corrections_that_concern_it() {
    let rates = json!([rate("DE", None, "19"), rate("AT", None, "20"), rate("AT/6691", None, "19")]);
    let shop = taxing(json!({"rates": rates})).await;
    let findings = async || {
        let mut found = shop.get("/admin/v1/cluster/findings").await["data"].take();
        found.as_array_mut().unwrap().retain(|finding| finding["code"] == "tax_rates_outdated");
        each(&found, "/command")
    };
    assert_eq!(findings().await, json!([]));
    shop.tax(json!({"rates": rates, "registrations": [{"area": "AT"}]})).await;
    assert_eq!(findings().await, json!(["shopctl tax correct"]));
    shop.tax(json!({"one_stop_shop": true})).await;
    assert_eq!(findings().await, json!([]));
}

#[tokio::test]
async fn british_postcodes_match_by_area_district_and_sector() {
    check_zones(
        &["GB", "GB/PA67", "GB/B", "GB/IV1", "GB/W1", "GB/E1 6", "GB/PA20-PA49", "GB/PH4-10", "JE", "GB/IM"],
        &[
            ("GB/PA6 7LN", "GB"),
            ("GB/pa676da", "GB/PA67"),
            ("GB/B1 1AA", "GB/B"),
            ("GB/BT1 1AA", "GB"),
            ("XI/BT1 1AA", "GB"),
            ("GB/IV1 1AA", "GB/IV1"),
            ("GB/IV11 8AA", "GB"),
            ("GB/W1A 1AA", "GB/W1"),
            ("GB/W10 4AA", "GB"),
            ("GB/E1 6AN", "GB/E1 6"),
            ("GB/E16 1AA", "GB"),
            ("GB/PA34 4AA", "GB/PA20-PA49"),
            ("GB/PA3 4AA", "GB"),
            ("GB/PH7 3AA", "GB/PH4-10"),
            ("GB/JE3 8DB", "JE"),
            ("IM/IM1 1AA", "GB/IM"),
        ],
    )
    .await;
}

#[tokio::test]
async fn the_narrowest_range_or_prefix_wins() {
    check_zones(
        &[
            "*",
            "DE/259",
            "DE/25980-25999",
            "DE/25992",
            "ES/35-38",
            "PL/00-950",
            "PL/80..84",
            "US/99501-99950",
        ],
        &[
            ("DE/25979", "DE/259"),
            ("DE/25980", "DE/25980-25999"),
            ("DE/D25999", "DE/25980-25999"),
            ("DE/25992", "DE/25992"),
            ("DE/26000", "*"),
            ("ES/38999", "ES/35-38"),
            ("IC/35001", "ES/35-38"),
            ("PL/00-950", "PL/00-950"),
            ("PL/81-001", "PL/80..84"),
            ("US-AK/99950-1234", "US/99501-99950"),
        ],
    )
    .await;
    let shop = Shop::with(&[]).await;
    for zone in ["DE/25999-25980", "DE/259-26", "PL/80-84", "GB/HS1-ZE3"] {
        assert_eq!(shop.send("PUT /admin/v1/shipping", methods(&[zone])).await.status, 422, "{zone}");
    }
}

#[tokio::test]
async fn a_postal_code_is_required_where_shipping_depends_on_it() {
    let shop = shipping(&["*", "ES/35", "US-AK"]).await;
    for place in ["ES/", "ES/-", "ES/n/a", "ES/3500", "ES/00000"] {
        check_refused(&shop, to(place), POSTAL_CODE).await;
    }
    check_refused(&shop, to("US/99501"), "/shipping_address/region").await;
    shop.order(to("FR/")).await;

    let post = json!({"name": "post", "zone": ["FR", "MC"], "price": eur(1)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [post]})).await;
    shop.order(to("FR/")).await;
}

#[tokio::test]
async fn a_postal_code_is_required_where_tax_depends_on_it() {
    let mut shop = taxing(json!({"home": "ES"})).await;
    for place in ["ES/", "ES/3500", "GB/", "GB/BT1", "IT/"] {
        check_refused(&shop, to(place), POSTAL_CODE).await;
    }
    for place in ["IE/", "PT/", "NO/", "HK/"] {
        shop.order(to(place)).await;
    }
    shop.tax(json!({"home": "ES", "one_stop_shop": true})).await;
    check_refused(&shop, to("PT/"), POSTAL_CODE).await;

    let counter = json!({"name": "counter", "pickup_at": "ES", "price": eur(0)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [counter]})).await;
    let pickup = merge_patch(to("ES/"), json!({"shipping_method": "counter"}));
    shop.order(pickup.clone()).await;
    shop.add(1000, 1, json!({"needs_shipping": false})).await;
    let billed = merge_patch(pickup, json!({"billing_address": {"country": "ES"}}));
    check_refused(&shop, billed, "/billing_address/postal_code").await;
}

#[tokio::test]
async fn a_postal_code_is_required_where_a_price_or_a_promotion_depends_on_it() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.promote("local", json!({"kind": "order_percentage", "percent": "10", "areas": ["DE/10"]})).await;
    let rule = json!({"list": "islands", "price": eur(800), "areas": ["ES/35"]});
    shop.change("PUT /admin/v1/prices", json!({"variants": [{"sku": "S0", "rules": [rule]}]})).await;
    for place in ["DE/", "DE/1067", "ES/"] {
        check_refused(&shop, to(place), POSTAL_CODE).await;
    }
    shop.order(to("FR/")).await;
}

#[tokio::test]
async fn version_8_computes_as_it_did() {
    // Version 8 stored `DE/25980-25999` without its hyphen.
    let shop = shipping(&["*", "GB/PA67", "DE/2598025999"]).await;
    shop.tax(json!({"home": "GB", "prices_include_tax": false})).await;
    for (version, expected) in [(8, [1202, 1001, 1201, 1001]), (9, [1201, 1201, 1001, 1003])] {
        shop.harness.core.active_version.store(version, Ordering::Relaxed);
        let mut totals = Vec::new();
        for place in ["GB/PA6 7LN", "IM/IM1 1AA", "GB/JE3 8DB", "DE/25990"] {
            totals.push(due(&shop.order(to(place)).await).1);
        }
        assert_eq!(totals, expected);
    }
}

#[tokio::test]
async fn sales_near_the_threshold_of_the_one_stop_shop_are_a_finding() {
    let shop = super::Shop::with(&[(1_000_000, 1)]).await;
    shop.tax(json!({})).await;
    for place in ["DE", "FR", "CH"] {
        shop.order(super::to(place)).await;
    }
    // A report waits for the read model, and findings do not.
    shop.get("/admin/v1/reports/tax").await;
    let findings = async || shop.get("/admin/v1/cluster/findings").await.to_string();
    let found = findings().await;
    assert!(found.contains("sales of about 8403 EUR to other member states"), "{found}");
    shop.tax(json!({"one_stop_shop": true})).await;
    assert!(!findings().await.contains("one_stop_shop_threshold"));
}

#[tokio::test]
async fn a_shop_with_real_orders_is_asked_about_tax() {
    let shop = super::Shop::with(&[(1_000, 1)]).await;
    shop.change("PATCH /admin/v1/settings", json!({"skipped_setup_steps": []})).await;
    assert_eq!(shop.findings().await, json!([]));
    shop.order(json!({})).await;
    assert_eq!(each(&shop.findings().await, "/code"), json!(["tax_undecided"]));
    shop.tax(json!({})).await;
    assert_eq!(shop.findings().await, json!([]));
}
