//! `shopctl dump`, `diff` and `apply` carry a set-up from one shop to another.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::api::answer;
use shopnode_tests::dev::Dev;
use shopnode_tests::shopctl::{Ran, shopctl};
use shopnode_tests::wait::until;

use crate::first_minute::all;

fn run(shop: &Dev, arguments: &[&str]) -> Result<Ran> {
    shopctl(&[("SHOPNODE_DEV_JSON", &shop.home().join("dev.json"))], arguments, "")
}

fn on(shop: &Dev, verb: &str, directory: &Path) -> Result<Ran> {
    run(shop, &[verb, &directory.to_string_lossy()])
}

fn overwrite(shop: &Dev, directory: &Path) -> Result<Ran> {
    run(shop, &["apply", "--overwrite", &directory.to_string_lossy()])
}

fn dump(shop: &Dev, directory: &Path) -> Result<BTreeMap<String, Vec<u8>>> {
    on(shop, "dump", directory)?.done()?;
    let files = fs::read_to_string(directory.join(".shopctl-files"))?;
    files.lines().map(|file| Ok((file.to_owned(), fs::read(directory.join(file))?))).collect()
}

async fn latest_change(shop: &Dev) -> Result<Value> {
    let page = shop.admin().get("/admin/v1/audit?limit=1").await?.expect(200)?;
    page["data"].get(0).cloned().context("the audit trail is empty")
}

async fn page(shop: &Dev, path: &str) -> Result<String> {
    let page = shop.guest().get(path).await?;
    assert_eq!(page.status, 200, "{}", page.text);
    Ok(page.text.replace(&shop.node().http, ""))
}

async fn a_second_apply_changes_nothing(shop: &Dev, directory: &Path) -> Result<()> {
    let before = latest_change(shop).await?;
    assert_eq!(on(shop, "diff", directory)?.done()?, "");
    assert_eq!(on(shop, "apply", directory)?.ended(0)?.stderr, "nothing to change\n");
    assert_eq!(latest_change(shop).await?, before);
    Ok(())
}

/// The newcomer's test calls this with its demo, because seeding another takes much longer than this check.
pub async fn the_demo_can_be_rebuilt_from_its_set_up(demo: &Dev) -> Result<()> {
    let shop = Dev::empty().await?;
    let directory = shop.dir.path().join("set-up");
    let files = dump(demo, &directory)?;
    let refused = on(&shop, "apply", &directory)?.ended(1)?;
    assert!(refused.stderr.contains("the shop has no SKU TRADE-1"), "{refused:#?}");

    copy_products(demo, &shop).await?;
    assert_ne!(page(&shop, "/").await?, page(demo, "/").await?);
    on(&shop, "diff", &directory)?.ended(5)?;
    let refused = on(&shop, "apply", &directory)?.ended(1)?;
    assert!(refused.stderr.contains("settings.json: the shop's version is not"), "{refused:#?}");
    overwrite(&shop, &directory)?.done()?;
    // The read model selects the home page's products, and may lag.
    let cards = |page: String| page.matches("<li class=\"card\">").count();
    let shown = cards(page(demo, "/").await?);
    until("the products on the home page", Duration::from_secs(60), || async {
        page(&shop, "/").await.ok().map(cards).filter(|cards| *cards == shown)
    })
    .await?;
    for path in ["/", "/de", "/pages/about"] {
        assert_eq!(page(&shop, path).await?, page(demo, path).await?, "{path}");
    }
    for (currency, country, quantity) in
        [("EUR", "DE", 1), ("EUR", "DE", 4), ("EUR", "FR", 2), ("GBP", "DE", 1)]
    {
        let address = json!({"name": "Ada", "line1": "1 Main St", "city": "A", "postal_code": "10115", "country": country});
        let lines = json!([{"sku": "CLO-05-1", "quantity": quantity}]);
        let cart = json!({"currency": currency, "lines": lines, "shipping_address": address, "codes": ["WELCOME10"]});
        let quote = shop.guest().post("/store/v1/quotes", &cart).await?.expect(200)?;
        assert_eq!(quote, demo.guest().post("/store/v1/quotes", &cart).await?.expect(200)?);
        assert!(quote["discount"]["amount"].as_i64() > Some(0), "{quote:#}");
    }
    a_second_apply_changes_nothing(&shop, &directory).await?;
    assert!(dump(&shop, &directory)? == files, "the two shops give different files");

    let images = Vec::from_iter(files.keys().filter(|file| file.ends_with(".webp")));
    fs::copy(directory.join(images[0]), directory.join(images[1]))?;
    assert!(on(&shop, "apply", &directory)?.ended(2)?.stderr.contains("was edited"));
    let exported = shop.dir.path().join("images");
    run(&shop, &["export", "images", &exported.to_string_lossy()])?.done()?;
    let image = fs::read_dir(&exported)?.next().context("no image was exported")??.path();
    let hash = image.file_stem().context("a name")?.to_string_lossy();
    assert!(run(demo, &["product", "image", &image.to_string_lossy()])?.done()?.contains(&*hash));
    Ok(())
}

/// Copies the products. To save time, only those on the home page get their images and their stock.
async fn copy_products(demo: &Dev, shop: &Dev) -> Result<()> {
    let admin = shop.admin();
    let home = page(demo, "/").await?;
    let stock = all(&demo.admin(), "/admin/v1/stock").await?;
    let mut categories = BTreeSet::new();
    for mut product in all(&demo.admin(), "/admin/v1/products").await?.into_iter().rev() {
        if let Some(slug) = product["category"].as_str().filter(|slug| categories.insert(slug.to_string())) {
            admin.post("/admin/v1/categories", &json!({"slug": slug, "title": slug})).await?.expect(201)?;
        }
        let is_shown = home.contains(&format!("/products/{}\"", product["slug"].as_str().context("a slug")?));
        remove(&mut product, &["id", "revision", "created_at", "updated_at", "image_srcsets", "downloads"]);
        if !is_shown {
            remove(&mut product, &["images", "image_variants", "image_texts"]);
        }
        for url in product["images"].as_array().into_iter().flatten().filter_map(Value::as_str) {
            let image = demo.admin().request(Method::GET, url).send().await?.error_for_status()?;
            let upload = admin.request(Method::POST, "/admin/v1/images");
            let upload = upload.header("content-type", &image.headers()["content-type"]);
            assert_eq!(answer(upload.body(image.bytes().await?)).await?.json()["url"], url);
        }
        admin.post("/admin/v1/products", &product).await?.expect(201)?;
        let variants = product["variants"].as_array().context("variants")?;
        for level in
            stock.iter().filter(|level| is_shown && variants.iter().any(|one| one["sku"] == level["sku"]))
        {
            let level = json!({"sku": level["sku"], "on_hand": level["available"].as_u64().unwrap_or(0)});
            admin.post("/admin/v1/stock/set", &level).await?.expect(200)?;
        }
    }
    Ok(())
}

/// Removes fields at any depth.
fn remove(value: &mut Value, names: &[&str]) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !names.contains(&name.as_str()));
            fields.values_mut().for_each(|field| remove(field, names));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| remove(item, names)),
        _ => {}
    }
}

#[tokio::test]
async fn edited_files_are_checked_and_the_shop_keeps_what_they_lack() -> Result<()> {
    let shop = Dev::empty().await?;
    let directory = shop.dir.path().join("set-up");
    let write = |file: &str, text: &str| {
        let path = directory.join(file);
        fs::create_dir_all(path.parent().unwrap_or(&directory))?;
        fs::write(path, text)
    };
    let patch = |path, body| run(&shop, &["api", "PATCH", path, "--if-match", "*", "-d", body])?.done();
    patch("storefront", r#"{"order_emails": ["ada@example.com"]}"#)?;
    let files = dump(&shop, &directory)?;
    assert!(files.values().all(|bytes| !String::from_utf8_lossy(bytes).contains("ada@")));
    run(&shop, &["api", "PUT", "pages/own", "-d", r#"{"title": "Own"}"#])?.done()?;
    run(&shop, &["redirect", "set", "/own", "/pages/own"])?.done()?;
    patch("design/draft", r#"{"pages": {"own": [{"kind": "text", "settings": {"title": "Our section"}}]}}"#)?;

    write("README.md", "Our shop")?;
    write("storefront.json", "\u{feff}{\r\n\"languages\": [\"en\", \"sv\"]\r\n}\r\n")?;
    write("languages/sv.json", r#"{"texts": {"language.name": "Svenska"}}"#)?;
    write("product-fields/fibre.json", r#"{"key": "fibre", "label": "Fibre"}"#)?;
    write("promotions/ten.json", r#"{"name": "ten", "kind": "order_percentage", "percent": "10.0"}"#)?;
    write("pages/new.json", r#"{"title": "New", "body": "new.html"}"#)?;
    write("pages/new.html", "<p>One</p>\r\n<p>Two</p>\r\n\r\n")?;
    write("redirects.json", r#"{"/new": "/pages/new"}"#)?;
    write("design.json", &String::from_utf8_lossy(&files["design.json"]).replace("portrait", "square"))?;

    let before = latest_change(&shop).await?;
    for (file, text, cause) in [
        ("shiping.json", "{}", "unknown name; did you mean shipping.json?"),
        ("pages/a.json", "<<<<<<< HEAD\n", "line 1 has a merge conflict"),
        ("pages/a.jsn", "{}", "this is not a .json file"),
        ("pages/a.json", r#"{"titel": "A"}"#, "/titel: unknown field; did you mean `title`?"),
        ("pages/a.json", r#"{"title": "A", "title": "B"}"#, "duplicate field `title` at line 1"),
        ("pages/a.json", r#"{"hidden": "yes"}"#, "/hidden: "),
        ("invoices.json", r#"{"next_invoice_number": 1}"#, "/next_invoice_number: remove this field"),
    ] {
        write(file, text)?;
        let refused = on(&shop, "apply", &directory)?.ended(2)?;
        assert!(refused.stderr.contains(&format!("{file}: {cause}")), "{refused:#?}");
        fs::remove_file(directory.join(file))?;
    }
    assert!(on(&shop, "apply", &directory)?.ended(1)?.stderr.contains("unpublished draft"));
    assert_eq!(latest_change(&shop).await?, before);
    run(&shop, &["design", "publish"])?.done()?;
    let shown = on(&shop, "diff", &directory)?.ended(5)?.stdout;
    assert!(
        shown.ends_with("design.json\n  /settings/image_ratio\n    - portrait\n    + square\n"),
        "{shown}"
    );

    // Only the node knows this limit.
    write("invoices.json", r#"{"retention_years": 99}"#)?;
    let stopped = overwrite(&shop, &directory)?.ended(1)?;
    assert!(stopped.stderr.contains("updated design.json\nstopped at invoices.json"), "{stopped:#?}");
    write("invoices.json", r#"{"retention_years": 11}"#)?;
    assert_eq!(on(&shop, "apply", &directory)?.ended(0)?.stderr, "updated invoices.json\n");
    a_second_apply_changes_nothing(&shop, &directory).await?;
    assert_eq!(run(&shop, &["api", "GET", "storefront"])?.json()?["order_emails"][0], "ada@example.com");
    assert!(page(&shop, "/pages/own").await?.contains("Our section"));
    assert!(String::from_utf8_lossy(&dump(&shop, &directory)?["redirects.json"]).contains("/own"));

    write("pages/unapplied.json", "{}")?;
    run(&shop, &["api", "DELETE", "pages/new", "--if-match", "*"])?.done()?;
    dump(&shop, &directory)?;
    let exists =
        ["pages/new.html", "pages/unapplied.json", "README.md"].map(|file| directory.join(file).exists());
    assert_eq!(exists, [false, true, true]);

    fs::remove_file(directory.join("pages/unapplied.json"))?;
    // Taking back what was applied undoes no edit.
    for years in [12, 11, 12] {
        write("invoices.json", &json!({"retention_years": years}).to_string())?;
        on(&shop, "apply", &directory)?.done()?;
    }
    patch("invoice-settings", r#"{"retention_years": 13}"#)?;
    patch("languages/sv", r#"{"texts": {"language.name": "Svensk"}}"#)?;
    write("languages/sv.json", r#"{"texts": {"language.name": "Swedish"}}"#)?;
    let refused = on(&shop, "apply", &directory)?.ended(1)?;
    for file in ["invoices.json", "languages/sv.json"] {
        assert!(refused.stderr.contains(&format!("{file}: the shop's version is not")), "{refused:#?}");
    }
    dump(&shop, &directory)?;
    assert_eq!(fs::read_to_string(directory.join("invoices.json~"))?, r#"{"retention_years":12}"#);
    patch("invoice-settings", r#"{"retention_years": 14}"#)?;
    overwrite(&shop, &directory)?.done()?;
    assert_eq!(run(&shop, &["api", "GET", "invoice-settings"])?.json()?["retention_years"], 13);
    Ok(())
}
