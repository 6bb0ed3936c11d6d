//! The console's forms and list of products, as a browser without JavaScript uses them.

use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;
use shopnode_theme::format::encoded;

use crate::Harness;
use crate::commerce::selling;
use crate::console_forms::{owner, shop};

pub async fn open(harness: &Harness, path: &str) -> String {
    let page = harness.admin(&format!("GET {path}"), &[], "").await;
    assert_eq!(page.status, 200, "{path}: {}", page.text);
    page.text
}

async fn get(harness: &Harness, path: &str) -> Value {
    harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

/// Returns the id.
async fn create(harness: &Harness, product: Value) -> String {
    let created = harness.admin("POST /admin/v1/products", &[], &product.to_string()).await.expect(201);
    created["id"].as_str().unwrap().to_owned()
}

fn each(list: &Value, pointer: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item.pointer(pointer).unwrap().clone()).collect()
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let value = tag.split_once('>')?.0.split_once(&format!(" {name}=\""))?.1.split_once('"')?.0;
    Some(value.replace("&quot;", "\"").replace("&#34;", "\"").replace("&#x2f;", "/").replace("&amp;", "&"))
}

/// Sends the inputs of a form, and returns where it leads. Typed values replace all inputs with their name.
pub async fn send(harness: &Harness, page: &str, name: &str, typed: &[(&str, &str)]) -> String {
    let sent = submit(harness, page, name, typed).await;
    assert_eq!(sent.status, 303, "{}", sent.text);
    sent.header("location").to_owned()
}

pub async fn submit(harness: &Harness, page: &str, name: &str, typed: &[(&str, &str)]) -> TestResponse {
    let id = Some(format!("form-{name}"));
    let form = page.split("<form").find(|form| attribute(form, "id") == id).expect("the page has the form");
    let pair = |name: &str, value: &str| format!("{}={}", encoded(name), encoded(value));
    let mut pairs = Vec::from_iter(typed.iter().map(|(name, value)| pair(name, value)));
    for input in form.split_once("</form>").unwrap().0.split("<input").skip(1) {
        let (tag, Some(name)) = (input.split_once('>').unwrap().0, attribute(input, "name")) else {
            continue;
        };
        let is_checked = tag.ends_with(" checked");
        let is_sent = is_checked || tag.contains("type=\"text\"") || tag.contains("type=\"hidden\"");
        if is_sent && typed.iter().all(|(other, _)| *other != name) {
            let default = if is_checked { "on" } else { "" };
            pairs.push(pair(&name, attribute(input, "value").as_deref().unwrap_or(default)));
        }
    }
    let headers = ["sec-fetch-site: same-origin", "content-type: application/x-www-form-urlencoded"];
    let line = format!("POST {}", attribute(form, "action").unwrap());
    harness.admin(&line, &headers, &pairs.join("&")).await
}

#[tokio::test]
async fn option_values_and_tags_keep_their_commas() {
    let harness = selling().await;
    let page = open(&harness, "/console/products/new").await;
    let values = "options/+0/more";
    let typed = [
        ("title", "Glass"),
        ("options/+0/name", "Size"),
        (values, "0,3 l"),
        (values, ""),
        (values, "0,5 l"),
        ("tags", "Red, white"),
        ("tags", "new"),
    ];
    let saved = send(&harness, &page, "product", &typed).await;
    let page = open(&harness, &saved).await;
    send(&harness, &page, "product", &[("options/@Size/more", "0.5 L")]).await;
    let glass = get(&harness, "products/glass").await;
    assert_eq!(each(&glass["variants"], "/options/Size"), json!(["0,3 l", "0,5 l", "0.5 L"]));
    assert_eq!(each(&glass["variants"], "/sku"), json!(["GLASS-0-3-L", "GLASS-0-5-L", "GLASS-0-5-L-2"]));
    assert_eq!(glass["tags"], json!(["Red, white", "new"]));
    assert!(page.contains("value=\"Red, white\"") && page.contains("value=\"new\""), "{page}");
}

#[tokio::test]
async fn a_title_with_umlauts_makes_a_readable_sku_and_slug() {
    let harness = selling().await;
    let page = open(&harness, "/console/products/new").await;
    send(&harness, &page, "product", &[("title", "Größe Übertopf")]).await;
    assert_eq!(get(&harness, "products/groesse-uebertopf").await["variants"][0]["sku"], "GROESSE-UEBERTOPF");
}

#[tokio::test]
async fn a_duplicate_is_a_draft_with_its_own_names_and_no_stock() {
    let harness = selling().await;
    let image = "https://shop.example/mug.png";
    let prices = json!([{"amount": 500, "currency": "EUR"}]);
    let variant = json!({"sku": "M1", "options": {"Size": "S"}, "prices": prices, "stock": [{"on_hand": 3}], "details": {"barcode": "4006381333931"}});
    let details = json!({"image_variants": {image: ["M1"]}});
    let mug = json!({"title": "Mug", "status": "published", "images": [image], "variants": [variant], "details": details});
    let path = format!("/console/products/{}", create(&harness, mug).await);
    for (slug, sku) in [("copy-of-mug", "COPY-OF-MUG-S"), ("copy-of-mug-2", "COPY-OF-MUG-2-S")] {
        let page = open(&harness, &path).await;
        let first = send(&harness, &page, "duplicate", &[]).await;
        assert_eq!(
            send(&harness, &page, "duplicate", &[]).await,
            first,
            "a form that is sent twice makes one copy"
        );
        let copy = get(&harness, &format!("products/{slug}")).await;
        assert_eq!(
            (&copy["status"], &copy["details"]["image_variants"][image]),
            (&json!("draft"), &json!([sku]))
        );
        let variant = &copy["variants"][0];
        assert_eq!((&variant["prices"], &variant["details"]["barcode"]), (&prices, &Value::Null));
        assert_eq!(get(&harness, &format!("stock?sku={sku}")).await["data"][0]["on_hand"], 0);
    }
    assert_eq!(get(&harness, "stock?sku=M1").await["data"][0]["on_hand"], 3);
}

#[tokio::test]
async fn selected_products_are_deleted_unless_they_are_active() {
    let harness = selling().await;
    let mut ids = Vec::new();
    for (name, status) in [("a", "draft"), ("b", "archived"), ("c", "published"), ("d", "draft")] {
        ids.push(
            create(&harness, json!({"title": name, "status": status, "variants": [{"sku": name}]})).await,
        );
    }
    let ticked = Vec::from_iter(ids.iter().map(|id| ("id", id.as_str())).chain([("_action", "delete")]));
    let next = send(&harness, &open(&harness, "/console/products").await, "products", &ticked).await;
    let question = open(&harness, &next).await;
    assert!(question.contains("Delete 3 products") && question.contains("Archive these first"), "{question}");
    harness
        .admin("PATCH /admin/v1/products/d", &["if-match: *"], r#"{"status": "published"}"#)
        .await
        .expect(200);
    let result = open(&harness, &send(&harness, &question, "delete", &[]).await).await;
    assert!(result.contains("2 products deleted") && result.contains(&ids[3]), "{result}");
    assert_eq!(each(&get(&harness, "products?sort=title").await["data"], "/slug"), json!(["c", "d", "tea"]));
}

#[tokio::test]
async fn products_are_filtered_by_tag_and_stock() {
    let harness = selling().await;
    let gone =
        create(&harness, json!({"title": "Gone", "tags": ["Öko", "öko"], "variants": [{"sku": "G"}]})).await;
    let untracked = json!({"sku": "F", "details": {"tracks_stock": false}});
    let file =
        create(&harness, json!({"title": "File", "tags": ["öko", "a, b"], "variants": [untracked]})).await;
    for (query, slugs) in [
        ("tag=%C3%96KO", json!(["file", "gone"])),
        ("tag=a,+b&status=draft", json!(["file"])),
        ("tag=a", json!([])),
        ("out_of_stock=true", json!(["gone"])),
        ("out_of_stock=false", json!(["file", "tea"])),
    ] {
        let found = get(&harness, &format!("products?sort=title&{query}")).await;
        assert_eq!(each(&found["data"], "/slug"), slugs, "{query}");
    }
    let page = open(&harness, "/console/products?tag=oko&out_of_stock=true").await;
    assert!(page.contains("Tag: oko") && page.contains(&gone) && !page.contains(&file), "{page}");
    let reader = format!("authorization: Bearer {}", harness.client("catalog:read").1);
    harness.call("GET /admin/v1/products?out_of_stock=true", &[&reader], "").await.expect(403);
}

#[tokio::test]
async fn a_hundred_variants_are_grouped_and_keep_their_order() {
    let harness = selling().await;
    let variant = |at: usize| json!({"sku": format!("S{at}"), "options": {"Colour": format!("C{}", at % 5), "Size": (at / 5).to_string()}});
    let mut variants: Value = (0..100).map(variant).collect();
    let id = create(&harness, json!({"title": "Shirt", "variants": variants})).await;
    let page = open(&harness, &format!("/console/products/{id}")).await;
    let groups = Vec::from_iter(page.split("<details class=\"variant-group\"").skip(1));
    assert_eq!(groups.len(), 5);
    assert!(
        ["Colour: C1", "20 variants", "\"S1\"", "\"S96\""].iter().all(|text| groups[1].contains(text)),
        "{page}"
    );
    let stored = get(&harness, "products/shirt").await;
    let field = format!("variants/@{}/options/=Size", stored["variants"][1]["id"].as_str().unwrap());
    send(&harness, &page, "product", &[(field.as_str(), "XS")]).await;
    variants[1]["options"]["Size"] = json!("XS");
    assert_eq!(
        each(&get(&harness, "products/shirt").await["variants"], "/options"),
        each(&variants, "/options")
    );
}

#[tokio::test]
async fn a_second_product_with_the_same_title_is_numbered_once() {
    let harness = selling().await;
    let typed = [("title", "Mug"), ("options/+0/name", "Size"), ("options/+0/more", "S")];
    for (slug, sku) in [("mug", "MUG-S"), ("mug-2", "MUG-2-S")] {
        let page = open(&harness, "/console/products/new").await;
        let first = send(&harness, &page, "product", &typed).await;
        assert_eq!(send(&harness, &page, "product", &typed).await, first);
        assert_eq!(get(&harness, &format!("products/{slug}")).await["variants"][0]["sku"], sku);
    }
    harness.admin("GET /admin/v1/products/mug-3", &[], "").await.expect(404);
}

#[tokio::test]
async fn a_tab_in_an_option_value_marks_its_field() {
    let harness = selling().await;
    let variant = json!({"sku": "M", "options": {"Colour": "Red", "Size": "S"}});
    let id = create(&harness, json!({"title": "Mug", "variants": [variant]})).await;
    let mug = get(&harness, "products/mug").await;
    let stored = format!("variants/@{}/options/=Size", mug["variants"][0]["id"].as_str().unwrap());
    for (product, typed) in [
        ("new", vec![("options/+0/more", "X\tL"), ("options/+0/name", "Size"), ("title", "Cup")]),
        (id.as_str(), vec![("options/@Size/more", "X\tL")]),
        (id.as_str(), vec![(stored.as_str(), "X\tL")]),
    ] {
        let page = open(&harness, &format!("/console/products/{product}")).await;
        let page = submit(&harness, &page, "product", &typed).await.text;
        let marked = page.split("<input").find(|input| attribute(input, "aria-invalid").is_some());
        assert_eq!(marked.and_then(|input| attribute(input, "name")).as_deref(), Some(typed[0].0), "{page}");
    }
}

#[tokio::test]
async fn a_sale_is_previewed_and_rounded() {
    let harness = selling().await;
    let variant = |sku: &str, amount: i64| json!({"sku": sku, "options": {"Size": sku}, "prices": [{"amount": amount, "currency": "EUR"}]});
    let id =
        create(&harness, json!({"title": "Mug", "variants": [variant("L", 2_450), variant("S", 199)]})).await;
    let page = open(&harness, &format!("/console/products/change?sale=true&ids={id}")).await;
    let typed = [("sale/percent_off", "10"), ("sale/ending", "99"), ("_action", "preview")];
    let before = get(&harness, "products/mug").await;
    let preview = submit(&harness, &page, "sale", &typed).await.text;
    assert!(preview.contains("21.99") && preview.contains("1.79"), "{preview}");
    assert_eq!(get(&harness, "products/mug").await, before);
    send(&harness, &preview, "sale", &typed[..2]).await;
    let mug = get(&harness, "products/mug").await;
    // Rounding 1.79 would lead back to the regular price.
    assert_eq!(each(&mug["variants"], "/details/price_rules/0/price/amount"), json!([2_199, 179]));
}

#[tokio::test]
async fn the_fields_for_google_leave_other_metadata_alone() {
    let harness = selling().await;
    let variants = json!([{"sku": "ROBE", "prices": [{"amount": 500, "currency": "EUR"}]}]);
    let id =
        create(&harness, json!({"title": "Robe", "variants": variants, "details": {"metadata": {"erp": 7}}}))
            .await;
    for (gender, expected) in [("female", json!({"erp": 7, "gender": "female"})), ("", json!({"erp": 7}))] {
        let page = open(&harness, &format!("/console/products/{id}")).await;
        send(&harness, &page, "product", &[("details/metadata/gender", gender)]).await;
        assert_eq!(get(&harness, "products/robe").await["details"]["metadata"], expected);
    }
}

#[tokio::test]
async fn custom_fields_are_defined_and_filled_in() {
    let harness = selling().await;
    for (label, kind, unit) in [("Rated power", "number", "W"), ("Cordless", "boolean", "")] {
        let page = open(&harness, "/console/fields/~new").await;
        send(&harness, &page, "field", &[("label", label), ("type", kind), ("unit", unit)]).await;
    }
    let path = format!(
        "/console/products/{}",
        create(&harness, json!({"title": "Saw", "variants": [{"sku": "SAW"}]})).await
    );
    let page = open(&harness, &path).await;
    let power = "details/fields/=rated_power";
    assert_eq!(submit(&harness, &page, "product", &[(power, "2 kW")]).await.status, 422);
    send(&harness, &page, "product", &[(power, "1,500 W"), ("details/fields/=cordless", "false")]).await;
    assert_eq!(
        get(&harness, "products/saw").await["details"]["fields"],
        json!({"rated_power": "1500", "cordless": false})
    );
    send(&harness, &open(&harness, "/console/fields/cordless").await, "delete", &[]).await;
    send(&harness, &open(&harness, &path).await, "duplicate", &[("title", "Copy")]).await;
    assert_eq!(get(&harness, "products/copy").await["details"]["fields"], json!({"rated_power": "1500"}));
}

#[tokio::test]
async fn ended_prices_make_room_in_a_price_list_and_in_the_form() {
    let harness = selling().await;
    let price = json!({"amount": 900, "currency": "EUR"});
    let id = create(&harness, json!({"title": "Mug", "variants": [{"sku": "MUG", "prices": [price]}]})).await;
    let ended = json!({"list": "old", "price": price, "until": "2020-01-01T00:00:00Z"});
    let prices = json!({"list": "old", "variants": [{"sku": "MUG", "rules": vec![ended; 101]}]});
    assert_eq!(harness.admin("PUT /admin/v1/prices", &[], &prices.to_string()).await.status, 204);

    let mug = get(&harness, "products/mug").await;
    let rules = format!("variants/@{}/details/price_rules", mug["variants"][0]["id"].as_str().unwrap());
    let page = open(&harness, &format!("/console/products/{id}")).await;
    let more = format!("more:{rules}");
    let page = submit(&harness, &page, "product", &[("_action", more.as_str())]).await.text;
    let field = format!("{rules}/+0/price");
    send(&harness, &page, "product", &[(field.as_str(), "8")]).await;
    let mug = get(&harness, "products/mug").await;
    let stored = mug["variants"][0]["details"]["price_rules"].as_array().unwrap();
    assert_eq!(stored.len(), 100);
    assert!(stored.iter().any(|rule| rule["price"]["amount"] == 800));
}

#[tokio::test]
async fn only_the_sale_that_was_clicked_or_chosen_is_ended() {
    let harness = selling().await;
    for list in ["autumn", "winter"] {
        let sale = json!({"products": ["tea"], "sale": {"list": list, "percent_off": "20"}});
        harness.admin("POST /admin/v1/product-changes", &[], &sale.to_string()).await.expect(200);
    }
    let id = get(&harness, "products/tea").await["id"].as_str().unwrap().to_owned();
    assert!(open(&harness, "/console/discounts").await.contains(&format!("ids={id}&amp;end=winter")));
    let path = format!("/console/products/change?sale=true&ids={id}");
    assert_eq!(submit(&harness, &open(&harness, &path).await, "end", &[]).await.status, 422);

    let clicked = format!("{path}&end=winter");
    send(&harness, &open(&harness, &clicked).await, "end", &[]).await;
    // An old link must not choose the sale that is left.
    assert_eq!(submit(&harness, &open(&harness, &clicked).await, "end", &[]).await.status, 422);
    let tea = get(&harness, "products/tea").await;
    assert_eq!(each(&tea["variants"][0]["details"]["price_rules"], "/list"), json!(["autumn"]));
}

#[tokio::test]
async fn added_variants_and_duplicates_are_in_no_sale() {
    let harness = selling().await;
    let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    let rules = json!([
        {"list": "quantity", "price": euros(2_000), "min_quantity": 10},
        {"list": "spring", "price": euros(1_225)},
    ]);
    let variant = json!({"sku": "S", "options": {"Size": "S"}, "prices": [euros(2_450)], "details": {"price_rules": rules}});
    let id = create(&harness, json!({"title": "Mug", "variants": [variant]})).await;
    let path = format!("/console/products/{id}");
    send(&harness, &open(&harness, &path).await, "product", &[("options/@Size/more", "L")]).await;
    send(&harness, &open(&harness, &path).await, "duplicate", &[("title", "Cup")]).await;
    for (slug, at, lists) in [
        ("mug", 0_usize, json!(["quantity", "spring"])),
        ("mug", 1, json!(["quantity"])),
        ("cup", 0, json!(["quantity"])),
    ] {
        let product = get(&harness, &format!("products/{slug}")).await;
        assert_eq!(each(&product["variants"][at]["details"]["price_rules"], "/list"), lists, "{slug} {at}");
    }
}

/// Returns the ids of four drafts: one that `gifts` picks, one with its tag, one in its subcategory, and another.
async fn gifts(harness: &Harness) -> Vec<String> {
    let add = async |collection: Value| {
        harness.admin("POST /admin/v1/categories", &[], &collection.to_string()).await.expect(201);
    };
    let draft = |title: &str| json!({"title": title, "variants": [{"sku": title}]});
    let picked = create(harness, draft("Picked")).await;
    let conditions = json!([{"tag": "gift"}]);
    add(json!({"title": "Gifts", "details": {"products": [picked], "conditions": conditions}})).await;
    add(json!({"title": "Toys", "details": {"parent": "gifts"}})).await;
    add(json!({"title": "Shelf", "details": {"products": [picked]}})).await;
    let mut tagged = draft("Tagged");
    tagged["tags"] = json!(["Gift"]);
    let mut below = draft("Below");
    below["category"] = json!("toys");
    let mut ids = vec![picked];
    for product in [tagged, below, draft("Unrelated")] {
        ids.push(create(harness, product).await);
    }
    ids
}

#[tokio::test]
async fn the_filter_by_collection_finds_all_of_its_products() {
    let harness = selling().await;
    gifts(&harness).await;
    for (path, expected) in [
        ("products?category=gifts", vec!["Picked", "Tagged", "Below"]),
        ("products?category=gifts&q=tagged&sort=title", vec!["Tagged"]),
        ("products/grid?category=shelf", vec!["Picked"]),
        ("exports/products?category=shelf", vec!["Picked"]),
    ] {
        let page = open(&harness, &format!("/console/{path}")).await;
        let found = ["Picked", "Tagged", "Below"].into_iter().filter(|title| page.contains(*title));
        assert_eq!(Vec::from_iter(found), expected, "{path}");
        assert!(!page.contains("Unrelated"), "{path}");
    }
}

#[tokio::test]
async fn a_picked_product_leaves_its_collection_and_one_that_stays_is_named() {
    let harness = selling().await;
    let ids = gifts(&harness).await;
    let page = open(&harness, &format!("/console/products/change?ids={},{}", ids[0], ids[1])).await;
    let result = submit(&harness, &page, "change", &[("remove_category", "gifts")]).await.text;
    assert!(result.contains("1 changed, 1 not changed") && result.contains("Tagged: "), "{result}");
    let listed = open(&harness, "/console/products?category=gifts").await;
    assert!(!listed.contains(&ids[0]) && listed.contains(&ids[1]), "{listed}");
}

#[tokio::test]
async fn a_products_history_has_its_own_part_of_a_bulk_change() {
    let harness = shop(false);
    let mut ids = Vec::new();
    for letter in 'A'..='L' {
        let product = json!({"title": format!("Item {letter}"), "variants": [{"sku": letter}]});
        ids.push(create(&harness, product).await);
    }
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    let mut form = vec![("_form", "products"), ("_key", "bulk"), ("_action", "archived")];
    form.extend(ids.iter().map(|id| ("id", id.as_str())));
    assert_eq!(browser.send("/console/products", &form).await.status, 303);
    for id in [&ids[1], &ids[11]] {
        let page = browser.page(&format!("/console/history?object={id}")).await;
        assert!(page.contains("and 11 more") && !page.contains("Item A"), "{page}");
    }
}

#[tokio::test]
async fn a_renamed_option_value_keeps_its_translation() {
    let harness = selling().await;
    let variant = |sku: &str, colour: &str, size: &str| json!({"sku": sku, "options": {"Colour": colour, "Size": size}});
    let variants = [variant("A", "Gren", "S"), variant("B", "Red", "S"), variant("C", "Red", "L")];
    let details = json!({"translations": {"de": {"texts": {"Gren": "Grün", "Red": "Rot"}}}});
    let id = create(&harness, json!({"title": "Mug", "variants": variants, "details": details})).await;
    let mug = get(&harness, "products/mug").await;
    let field =
        |at: usize| format!("variants/@{}/options/=Colour", mug["variants"][at]["id"].as_str().unwrap());
    let page = open(&harness, &format!("/console/products/{id}")).await;
    send(&harness, &page, "product", &[(field(0).as_str(), "Green"), (field(1).as_str(), "Blue")]).await;
    let saved = get(&harness, "products/mug").await;
    let texts = &saved["details"]["translations"]["de"]["texts"];
    assert_eq!(
        [&texts["Green"], &texts["Red"], &texts["Blue"]],
        [&json!("Grün"), &json!("Rot"), &Value::Null]
    );
}

#[tokio::test]
async fn a_change_that_makes_products_free_is_confirmed_first() {
    let harness = selling().await;
    let id = get(&harness, "products/tea").await["id"].as_str().unwrap().to_owned();
    for (path, form, typed) in [
        ("change?sale=true&", "sale", ("sale/percent_off", "100")),
        ("change?sale=true&", "sale", ("sale/price", "0")),
        ("grid?", "percent", ("percent", "-100")),
    ] {
        let page = open(&harness, &format!("/console/products/{path}ids={id}")).await;
        let asked = submit(&harness, &page, form, &[typed]).await;
        assert_eq!(asked.status, 422, "{typed:?}");
        assert!(asked.text.contains("name=\"_free\""), "{}", asked.text);
        send(&harness, &asked.text, form, &[("_free", "on")]).await;
    }
    assert_eq!(get(&harness, "products/tea").await["variants"][0]["prices"][0]["amount"], 0);
}
