//! Attributes and metafields become custom fields, and survive an export.

use serde_json::{Value, json};

use super::{get, import, send, shop_with};
use crate::Harness;

async fn values(shop: &Harness, api: &str, slug: &str) -> Value {
    shop.admin(&format!("GET /{api}/v1/products/{slug}"), &[], "").await.expect(200)["details"]["fields"]
        .clone()
}

#[tokio::test]
async fn only_visible_attributes_become_public() {
    let file = "Type,Name,Regular price,Attribute 1 name,Attribute 1 value(s),Attribute 1 visible\n\
        simple,Bar,2,Größe,\"0\\,5 l, 1 l\",1\nsimple,Nut,2,Größe,Secret,0\n";
    let (shop, _) = shop_with(file).await;
    assert_eq!(values(&shop, "store", "bar").await, json!({"groesse": ["0,5 l", "1 l"]}));
    assert_eq!(values(&shop, "store", "nut").await, Value::Null);
    assert_eq!(values(&shop, "admin", "nut").await, json!({"groesse__hidden": ["Secret"]}));
    import(&shop, &file.replace(",1\n", ",0\n")).await;
    assert_eq!(values(&shop, "store", "bar").await, Value::Null);
    shop.admin("DELETE /admin/v1/product-fields/groesse", &["if-match: *"], "").await;
    let job = import(&shop, file).await.to_string();
    assert!(job.contains("make the custom field groesse public"), "{job}");
    assert_eq!(get(&shop, "product-fields/groesse").await["is_public"], false);
}

#[tokio::test]
async fn metafields_arrive_private_and_an_export_restores_them() {
    let rich = r#"{"type":"root","children":[{"type":"paragraph","children":[{"type":"text","value":"<30","bold":true}]}]}"#;
    let columns = [
        ("Färg (product.metafields.shopify.color-pattern)", "black; silver"),
        ("Code (EU) (product.metafields.custom.code)", "007"),
        ("Vegan (product.metafields.custom.vegan)", "TRUE"),
        ("Empty (product.metafields.custom.empty)", ""),
        ("Metafield: custom.care [rich_text_field]", rich),
        ("Metafield: specs.depth [dimension]", r#"{"value":25.0,"unit":"cm"}"#),
        ("Metafield: custom.uses[list.single_line_text_field]", r#"["=a; b","c"]"#),
        ("Metafield: custom.cold [number_decimal]", "-1.125"),
        ("Metafield: custom.made [date]", "2026-01-31"),
        ("Metafield: custom.since [date]", "2/3/2026"),
        ("Pieces (product.metafields.custom.pieces)", "'478"),
        ("Style (product.metafields.custom.style)", "'70s"),
        ("Metafield: custom.other [product_reference]", "cup"),
    ];
    let names = columns.map(|(name, _)| name).join(",");
    let cells = columns.map(|(_, cell)| cell.replace('"', "\"\"")).join("\",\"");
    let (shop, job) =
        shop_with(&format!("Handle,Title,Variant Price,{names}\nmug,Mug,9.50,\"{cells}\"\n")).await;
    let expected = json!({
        "shopify_color_pattern": ["black", "silver"], "code": "007", "vegan": true, "care": "<p><strong>&lt;30</strong></p>",
        "specs_depth": "25 cm", "uses": ["=a; b", "c"], "cold": "-1.125", "made": "2026-01-31",
        "pieces": "478", "style": "'70s",
    });
    assert_eq!(values(&shop, "admin", "mug").await, expected);
    assert_eq!(values(&shop, "store", "mug").await, Value::Null);
    for told in [
        "`2/3/2026`: this may be",
        "unused columns: Metafield: custom.other",
        "public: Färg, Code (EU), Vegan, Care",
    ] {
        assert!(job.to_string().contains(told), "{job:#}");
    }

    let cold = shop
        .admin(
            "PATCH /admin/v1/product-fields/cold",
            &["if-match: *"],
            r#"{"unit": "°C", "is_public": true}"#,
        )
        .await
        .expect(200);
    let fresh = format!("shopnode-min-index: {}", shop.core.applied_now());
    let file = shop.admin("GET /admin/v1/exports/products?q=mug", &[&fresh], "").await.text;
    assert_eq!(import(&shop, &file).await["progress"]["updated"], 0);
    // A German spreadsheet changes the price, and leaves the marked number as it is.
    let (other, _) = shop_with(&file.replace("9.50", "\"9,50\"")).await;
    assert_eq!(
        (values(&other, "admin", "mug").await, get(&other, "product-fields/cold").await),
        (expected, cold)
    );
    let wrong = send(&other, &file.replace("-1.125", "cold")).await;
    assert_eq!(wrong["errors"][0]["column"], "Cold (product.metafields.custom.cold)", "{wrong:#}");
    import(&other, &file.replace("black; silver", "")).await;
    assert_eq!(values(&other, "admin", "mug").await["shopify_color_pattern"], Value::Null);
}
