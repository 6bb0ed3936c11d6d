//! The text that `shopnode dev` prints once the shop is open.

use std::fmt::Write;
use std::path::Path;

use super::file::{DevFile, Seeding};

/// The SKU of the printed order. It is the demo's first, and the one that the printed commands for an empty shop
/// create.
const SKU: &str = "TEA-01-1";

/// Returns the URLs, the admin's key, and a command that places an order. `path` is the path of `dev.json`.
pub fn text(
    file: &DevFile,
    storefront: Option<&str>,
    path: &Path,
    has_demo: bool,
    is_temporary: bool,
) -> String {
    let mut text = String::new();
    let Some(node) = file.nodes.first() else { return text };
    let http = &node.http;
    let token = &file.admin_token;
    // Writing to a String cannot fail.
    let _ = writeln!(text, "The shop is open.\n");
    let _ = writeln!(text, "  storefront       {}/", storefront.unwrap_or(http));
    let _ = writeln!(text, "  console          {}", file.console_url);
    let _ = writeln!(text, "  email            {}\n", file.mail);
    for node in &file.nodes {
        let _ = writeln!(text, "  node {}           {}", node.id, node.http);
    }
    let _ = writeln!(text, "  API description  {http}/openapi.json");
    let _ = writeln!(text, "  metrics          {http}/metrics");
    let _ = writeln!(text, "  Kafka            {}", file.kafka);
    let _ = writeln!(text, "  SMS              {}", file.sms);
    let _ = writeln!(text, "  card processor   {}/sandbox/ledger", file.sandbox);
    let _ = writeln!(text, "  fake PayPal      {}/fake/", file.paypal);
    let _ = writeln!(text, "  fake extension   {}/fake/", file.extension);
    let _ = writeln!(text, "  fake Sendcloud   {}", file.sendcloud);
    let kept = if is_temporary { "deleted on exit; use --data DIR to keep it" } else { "kept" };
    for node in &file.nodes {
        let _ = writeln!(text, "  data             {} ({kept}; pid {})", node.data.display(), node.pid);
    }
    let _ = writeln!(text, "  admin            Authorization: Bearer {token}");
    let _ = writeln!(text, "  shopctl          export SHOPNODE_DEV_JSON={}\n", path.display());
    if file.seeding == Seeding::Running {
        let _ = writeln!(text, "The demo's images are being uploaded, and appear one after the other.\n");
    }
    if !has_demo {
        let _ = writeln!(text, "Create a product to sell:\n\n{}", stock_up(http, token));
    }
    let _ = writeln!(text, "Place an order, paid by card:\n\n{}\n", order(http));
    if let [first, second, _, ..] = file.nodes.as_slice() {
        let _ = writeln!(
            text,
            "Then kill a node (kill -9 {}) and place an order on another ({}).\n",
            first.pid, second.http
        );
    }
    let _ = writeln!(text, "Press Ctrl-C to stop.");
    text
}

/// Returns the command that places an order. Its idempotency key contains nanoseconds: all guests share one space of
/// keys, so a reused key would return an earlier order.
fn order(http: &str) -> String {
    format!(
        r#"curl -sS {http}/store/v1/orders -H 'Content-Type: application/json' -H "Idempotency-Key: try-$(date +%s%N)" -d '
  {{"currency": "EUR", "email": "ada@example.com", "lines": [{{"sku": "{SKU}", "quantity": 2}}],
   "shipping_address": {{"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}},
   "payment": {{"provider": "sandbox", "method": "card_ok"}}}}'"#
    )
}

fn stock_up(http: &str, token: &str) -> String {
    format!(
        r#"curl -sS {http}/admin/v1/products -H 'Authorization: Bearer {token}' -H 'Content-Type: application/json' -d '
  {{"title": "Green tea", "slug": "green-tea", "status": "published", "category": "tea",
   "variants": [{{"sku": "{SKU}", "options": {{"weight": "100 g"}}, "prices": [{{"amount": 990, "currency": "EUR"}}]}}]}}'
curl -sS {http}/admin/v1/stock/set -H 'Authorization: Bearer {token}' -H 'Content-Type: application/json' \
  -H "Idempotency-Key: stock-$(date +%s%N)" -d '{{"sku": "{SKU}", "on_hand": 100}}'
"#
    )
}

#[cfg(test)]
mod tests {
    use super::super::file::{DevFile, NodeEntry, Seeding};
    use std::path::Path;

    use super::{SKU, order, text};

    const DEV_JSON: &str = "/shop/dev.json";

    fn file() -> DevFile {
        DevFile {
            admin_token: "sk_secret".to_owned(),
            nodes: vec![NodeEntry {
                id: 1,
                http: "http://127.0.0.1:8080".to_owned(),
                cluster: "127.0.0.1:7080".to_owned(),
                kafka: "127.0.0.1:9092".to_owned(),
                pid: 7,
                data: "/shop/node-1".into(),
            }],
            sandbox: "http://127.0.0.1:1".to_owned(),
            paypal: String::new(),
            extension: String::new(),
            mail: "http://127.0.0.1:2".to_owned(),
            sms: "http://127.0.0.1:3".to_owned(),
            sendcloud: String::new(),
            meta: String::new(),
            console_url: "http://127.0.0.1:4/secret".to_owned(),
            kafka: "127.0.0.1:9092".to_owned(),
            seeding: Seeding::Done,
        }
    }

    /// Returns the JSON bodies in the quotes of `-d '…'`.
    fn bodies(text: &str) -> Vec<serde_json::Value> {
        text.split("-d '")
            .skip(1)
            .map(|rest| serde_json::from_str(&rest[..rest.find('\'').unwrap()]).unwrap())
            .collect()
    }

    #[test]
    fn what_is_to_be_pasted_is_json() {
        let with_demo = bodies(&text(&file(), None, Path::new(DEV_JSON), true, true));
        assert_eq!(with_demo.len(), 1);
        assert_eq!(with_demo[0]["lines"][0]["sku"], SKU);
        assert_eq!(bodies(&text(&file(), None, Path::new(DEV_JSON), false, true)).len(), 3);
    }

    #[test]
    fn everything_to_look_at_is_named() {
        let text = text(&file(), None, Path::new(DEV_JSON), true, false);
        for part in [
            "http://127.0.0.1:8080/metrics",
            "storefront       http://127.0.0.1:8080/\n",
            "http://127.0.0.1:4/secret",
            "sk_secret",
            DEV_JSON,
            "/shop/node-1 (kept; pid 7)",
            "http://127.0.0.1:2",
            "http://127.0.0.1:3",
        ] {
            assert!(text.contains(part), "{part} is not in {text}");
        }
    }

    #[test]
    fn the_readme_tells_the_same() {
        let readme = include_str!("../../../../README.md");
        let commands: Vec<&str> = readme.split("```\n").filter(|block| block.starts_with("curl ")).collect();
        assert_eq!(commands, [order("http://127.0.0.1:8080") + "\n"]);
        assert!(readme.contains(&format!("shopctl stock get {SKU}\n")));
    }

    #[test]
    fn the_order_is_for_something_that_the_demo_has() {
        let demo = super::super::demo::demo().unwrap();
        assert_eq!(demo.stock[0].0.as_str(), SKU);
    }
}
