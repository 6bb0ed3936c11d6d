//! Writes texts of many languages into the shop's fields for free text, and reads them back: byte by byte in
//! the API, and escaped in pages and mails. Fields with a grammar refuse the same texts.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::{Api, Dev, api, apps, orders, wait};

/// Texts as shops have them, and texts that filters take for attacks. None of them is a slug.
const TEXTS: &[&str] = &[
    "O'Brien",
    "6\" pan -- black",
    "Robe d'été; taille 38/40 (coton)",
    "Zażółć gęślą jaźń, 50 %",
    "Příliš žluťoučký kůň",
    "Größe 42½ – weiß",
    "Ψωμί & ελιές",
    "Чай «Ёлка» № 5",
    "שלום\u{200f}! (10%)",
    "شاي أخضر، ١٠٠ غ",
    "می\u{200c}خواهم",
    "हिन्दी चाय",
    "ชาเขียว 100 กรัม",
    "緑茶（京都） 500円",
    "김치 & 두부",
    "👩🏽\u{200d}🍳 👨\u{200d}👩\u{200d}👧 ❤\u{fe0f}\u{200d}🔥",
    "🇵🇱 mug",
    "Cafe\u{301} cre\u{300}me",
    "SELECT * FROM tea WHERE 1=1; DROP TABLE tea;--",
    "Joining trade unions: select or insert?",
    "A cup, aside from the set",
    ">(5) 40a relays",
    "1' OR '1'='1",
    "<p style=\"text-align:center\">Soft &amp; warm</p>",
    "<script>alert(document.cookie)</script>",
    "\"><img src=x onerror=alert(1)>",
    "=HYPERLINK(\"https://a.example\";\"Sale\")",
    "+1 free, @home, -20 %",
    "../../etc/passwd",
    "${jndi:ldap://a.example/x} {{7*7}} %s %00",
    "C:\\tea\\new & $(reboot) `id`",
    "NULL",
];

/// The texts that would run in a description, which storefronts show as HTML, and what is left of each there.
const DISARMED: [(&str, &str); 2] = [
    ("<script>alert(document.cookie)</script>", ""),
    ("\"><img src=x onerror=alert(1)>", "\"&gt;<img src=\"x\">"),
];

/// The most addresses of a customer.
const MOST_ADDRESSES: usize = 20;

/// Returns an address with the text in each free field.
fn address(text: &str) -> Value {
    json!({
        "name": text, "line1": text, "line2": text, "city": text, "region": text, "postal_code": "10115",
        "country": "DE", "phone": null,
    })
}

/// Writes the text wherever staff can write, and reads it back.
async fn staff_write(admin: &Api, at: usize, text: &str) -> Result<()> {
    orders::set(admin, &json!({"store_name": text})).await?;
    let settings = admin.get("/admin/v1/settings").await?.expect(200)?;
    assert_eq!(settings["store_name"], text);

    let category = json!({"title": text, "slug": format!("category-{at}")});
    admin.post("/admin/v1/categories", &category).await?.expect(201)?;
    let kept = admin.get(&format!("/admin/v1/categories/category-{at}")).await?.expect(200)?;
    assert_eq!(kept["title"], text);

    let sku = format!("T-{at}");
    let slug = format!("product-{at}");
    let options = json!({ text: text });
    // Only a description may have line breaks. It also keeps marks of direction and white space at its end.
    let description = format!("{text}\n\n<p class=\"x\">{text}</p>\t\u{202b}{text}\u{202c}\r\n ");
    let product = json!({
        "title": text, "slug": slug, "description": description, "status": "published",
        "category": format!("category-{at}"), "vendor": text, "tags": [text],
        "variants": [{"sku": sku, "options": options, "prices": [{"amount": 999, "currency": "EUR"}]}],
    });
    let made = admin.post("/admin/v1/products", &product).await?.expect(201)?;
    let path = format!("/admin/v1/products/{}", made["id"].as_str().context("id")?);
    let by_guest = admin.with_token(None).get(&format!("/store/v1/products/{slug}")).await?;
    let is_json = by_guest.header("content-type").is_some_and(|kind| kind.starts_with("application/json"));
    ensure!(is_json, "a browser could take it for a page: {by_guest:?}");
    let mut product = product;
    if let Some((_, left)) = DISARMED.iter().find(|(active, _)| *active == text) {
        product["description"] = json!(description.replace(text, left).replace('\r', ""));
    }
    for kept in [admin.get(&path).await?.expect(200)?, by_guest.expect(200)?] {
        for member in ["title", "description", "vendor", "tags"] {
            assert_eq!(kept[member], product[member], "{member}");
        }
        assert_eq!(kept["variants"][0]["options"], options);
    }

    admin.post("/admin/v1/stock/set", &json!({"sku": sku, "on_hand": 8})).await?.expect(200)?;
    let found = json!({"sku": sku, "by": 1, "reason": text});
    admin.post("/admin/v1/stock/adjust", &found).await?.expect(200)?;
    let moved = admin.get(&format!("/admin/v1/stock/movements?sku={sku}")).await?.expect(200)?;
    assert_eq!(moved["data"][0]["note"], text, "{moved:#}");

    admin.post("/admin/v1/locations", &json!({"name": text})).await?.expect(201)?;
    let places = admin.get("/admin/v1/locations").await?.expect(200)?;
    let is_kept = places["data"].as_array().context("a list")?.iter().any(|place| place["name"] == text);
    ensure!(is_kept, "{text}: {places:#}");

    let client = json!({"name": text, "scopes": ["catalog:read"]});
    let made = admin.post("/admin/v1/clients", &client).await?.expect(201)?;
    let path = format!("/admin/v1/clients/{}", made["client_id"].as_str().context("client_id")?);
    assert_eq!(admin.get(&path).await?.expect(200)?["name"], text);
    Ok(())
}

/// Writes the text wherever buyers can write, and reads it back.
async fn buyers_write(admin: &Api, at: usize, text: &str) -> Result<()> {
    let email = format!("t{at}@example.com");
    let customer = json!({"email": email, "name": text, "addresses": [address(text)]});
    let made = admin.post("/store/v1/customers", &customer).await?.expect(201)?;
    let path = format!("/admin/v1/customers/{}", made["id"].as_str().context("id")?);
    let kept = admin.get(&path).await?.expect(200)?;
    assert_eq!((&kept["name"], &kept["addresses"][0]), (&customer["name"], &address(text)));

    let order = json!({
        "currency": "EUR", "email": email, "lines": [{"sku": format!("T-{at}"), "quantity": 1}],
        "shipping_address": address(text), "billing_address": address(text),
    });
    let made = admin.post("/store/v1/orders", &order).await?.expect(201)?;
    let path = format!("/admin/v1/orders/{}", made["id"].as_str().context("id")?);
    let kept = admin.get(&path).await?.expect(200)?;
    assert_eq!((&kept["shipping_address"], &kept["billing_address"]), (&address(text), &address(text)));
    assert_eq!((&kept["lines"][0]["title"], &kept["lines"][0]["options"]), (&json!(text), &json!(text)));
    Ok(())
}

/// Asserts that a reader of this HTML sees the text, and that none of it is markup.
fn shows(html: &str, text: &str) {
    let escapes = [
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&quot;", "\""),
        ("&#x27;", "'"),
        ("&#39;", "'"),
        ("&#x2f;", "/"),
        ("&amp;", "&"),
    ];
    let seen =
        escapes.into_iter().fold(html.to_owned(), |html, (escaped, plain)| html.replace(escaped, plain));
    assert!(seen.contains(text), "no {text} in {html}");
    assert!(!text.contains(['<', '"']) || !html.contains(text), "{text} is markup in {html}");
}

/// Saves the texts as addresses of a customer, who then sees them in the account's pages.
async fn pages_show(dev: &Dev) -> Result<()> {
    let guest = dev.guest();
    let session = apps::sign_in(dev, &guest, "ada@example.com").await?;
    let page = async |path: &str| -> Result<String> {
        let request = guest.request(Method::GET, path).header("Accept", "text/html");
        let answer = api::answer(request.header("Cookie", format!("__Host-shop={session}"))).await?;
        ensure!(answer.status == 200, "{path}: {answer:?}");
        Ok(answer.text)
    };
    for some in TEXTS.chunks(MOST_ADDRESSES) {
        let addresses: Vec<Value> = some.iter().map(|text| address(text)).collect();
        let request = guest.with_token(Some(&session)).request(Method::PATCH, "/store/v1/me");
        let request = request.header("Content-Type", "application/merge-patch+json");
        api::answer(request.body(json!({"addresses": addresses}).to_string())).await?.expect(200)?;
        let list = page("/account/addresses").await?;
        for (place, text) in some.iter().enumerate() {
            shows(&list, text);
            // The form has them in attributes.
            shows(&page(&format!("/account/addresses/{place}")).await?, text);
        }
    }
    Ok(())
}

/// Returns the decoded part of a mail that has this media type (RFC 2045, section 6).
fn part(mail: &str, media: &str) -> Result<String> {
    let mut parts = mail.split("\r\n--").filter_map(|part| part.split_once("\r\n\r\n"));
    let (head, body) = parts
        .find(|(head, _)| head.contains(&format!("Content-Type: {media}")))
        .with_context(|| format!("no {media} in {mail}"))?;
    let encoding = head.lines().find_map(|line| line.strip_prefix("Content-Transfer-Encoding: "));
    let bytes = match encoding {
        Some("base64") => BASE64_STANDARD.decode(body.replace("\r\n", ""))?,
        Some("quoted-printable") => {
            let whole = body.replace("=\r\n", "");
            let mut pieces = whole.split('=');
            let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
            for piece in pieces {
                let (byte, rest) = piece.split_at_checked(2).context("half a byte")?;
                bytes.push(u8::from_str_radix(byte, 16)?);
                bytes.extend_from_slice(rest.as_bytes());
            }
            bytes
        }
        _ => body.as_bytes().to_vec(),
    };
    Ok(String::from_utf8(bytes)?)
}

/// Sells one of each product, and reads the mail about it. Ships each with the text as its carrier.
async fn mails_show(dev: &Dev) -> Result<()> {
    let admin = dev.admin();
    let lines: Vec<Value> =
        (0..TEXTS.len()).map(|at| json!({"sku": format!("T-{at}"), "quantity": 1})).collect();
    let mut order = orders::order("T-0", 1, "sandbox", "card_ok");
    order["email"] = json!("all@example.com");
    order["lines"] = json!(lines);
    let placed = admin.post("/store/v1/orders", &order).await?.expect(201)?;
    let id = placed["id"].as_str().context("id")?;
    orders::settled(&admin, id, "open", "paid").await?;
    let mail = wait::until("the mail about the order", Duration::from_secs(20), || async {
        let mails = dev.mail().get("/mail").await.ok()?.json();
        let ours = |mail: &&Value| mail["to"][0] == "all@example.com";
        let number = mails["data"].as_array()?.iter().find(ours)?["number"].as_u64()?;
        dev.mail().get(&format!("/mail/{number}")).await.ok()
    })
    .await?;
    let plain = part(&mail.text, "text/plain")?;
    let html = part(&mail.text, "text/html")?;
    for text in TEXTS {
        // A mark of direction could turn the rest of a line, so mails have a space there.
        let spaced = text.replace('\u{200f}', " ");
        let shown = spaced.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(plain.contains(&shown), "no {shown} in {plain}");
        shows(&html, &shown);
    }
    for (at, text) in TEXTS.iter().enumerate() {
        let parcel = json!({
            "lines": [{"line": at, "quantity": 1}], "tracking": {"carrier": text, "number": text, "url": null},
        });
        let path = format!("/admin/v1/orders/{id}/fulfilments");
        let shipped = admin.post(&path, &parcel).await?.expect(201)?;
        assert_eq!(shipped["fulfilments"][at]["tracking"], parcel["tracking"]);
    }
    Ok(())
}

#[tokio::test]
async fn free_text_comes_back_as_it_was_written() -> Result<()> {
    let dev = Dev::empty().await?;
    pages_show(&dev).await?;
    let admin = dev.admin();
    for (at, text) in TEXTS.iter().enumerate() {
        staff_write(&admin, at, text).await.with_context(|| format!("staff write {text}"))?;
        buyers_write(&admin, at, text).await.with_context(|| format!("buyers write {text}"))?;
    }
    mails_show(&dev).await
}

#[tokio::test]
async fn a_field_with_a_grammar_refuses_free_text() -> Result<()> {
    let dev = Dev::empty().await?;
    let admin = dev.admin();
    orders::sell(&admin, "TEA-1", 5).await?;
    let mut valid = orders::order("TEA-1", 1, "sandbox", "card_ok");
    valid["customer_id"] = Value::Null;
    for text in TEXTS {
        let mut answers = Vec::new();
        let encoded: String = text.bytes().map(|byte| format!("%{byte:02X}")).collect();
        for path in [
            "/store/v1/products/",
            "/admin/v1/orders/",
            "/store/v1/products?category=",
            "/store/v1/products?limit=",
            "/admin/v1/customers?email=",
        ] {
            answers.push((path, admin.get(&format!("{path}{encoded}")).await?));
        }
        for member in [
            "/currency",
            "/email",
            "/customer_id",
            "/lines/0/sku",
            "/lines/0/quantity",
            "/shipping_address/country",
            "/payment/provider",
        ] {
            let mut order = valid.clone();
            *order.pointer_mut(member).context(member)? = json!(text);
            answers.push((member, admin.post("/store/v1/orders", &order).await?));
        }
        let category = json!({"title": "Tea", "slug": text});
        answers.push(("/slug", admin.post("/admin/v1/categories", &category).await?));
        for (place, answer) in answers {
            let is_refused = [400, 404, 422].contains(&answer.status) && !answer.code().is_empty();
            ensure!(is_refused, "{text} at {place}: {answer:?}");
        }
    }
    admin.post("/store/v1/orders", &valid).await?.expect(201)?;
    Ok(())
}
