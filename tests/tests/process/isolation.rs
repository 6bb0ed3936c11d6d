//! Checks that no client can read or change another client's data, and no guest another guest's.
//!
//! The test calls every route of the OpenAPI document, with a request that the data's owner could send. A
//! route that is not listed here fails the test, so a new route cannot be forgotten. At the end the owners
//! send the same requests, which shows that they are valid.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use shopnode_tests::{Api, Dev, api, orders};

/// The callers that may use a route, and the answer that all others get.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Who {
    /// Everybody: the route is public.
    Public,
    /// Any client, for a list of its own objects; guests get 401.
    OwnList,
    /// The client that owns the object, or the guest with its token. All others get 404, as if it did not
    /// exist.
    Owner,
    /// As `Owner`, for requests that succeed only once the order has shipped. The router tests send those.
    OwnerOnceShipped,
    /// The client that owns the object. Other clients get 404, guests 401.
    Client,
    /// A signed-in customer. The path contains no customer's id. Clients get 403, guests 401.
    Customer,
    /// Callers with the staff scope. A shopper's client gets 403, guests 401.
    Staff,
}

/// Personal data that no other caller may get.
const PERSONAL: &str = "grace@example.com";

const PLACE: &str = r#"{
    "email": "mallory@example.com",
    "shipping_address": {"name": "M", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"},
    "payment": {"provider": "manual"}
}"#;

/// All routes except those of staff, by method and template, each with a body that the owner could send. In
/// this order an owner can call them all.
const ROUTES: &[(&str, &str, Who, &str)] = &[
    ("GET", "/livez", Who::Public, ""),
    ("GET", "/readyz", Who::Public, ""),
    ("GET", "/metrics", Who::Public, ""),
    ("GET", "/openapi.json", Who::Public, ""),
    ("GET", "/errors/{code}", Who::Public, ""),
    ("GET", "/.well-known/jwks.json", Who::Public, ""),
    ("GET", "/.well-known/oauth-authorization-server", Who::Public, ""),
    ("POST", "/oauth/token", Who::Public, ""),
    ("GET", "/.well-known/openid-configuration", Who::Public, ""),
    ("POST", "/oauth/revoke", Who::Public, ""),
    ("POST", "/oauth/introspect", Who::Public, ""),
    ("POST", "/oauth/device_authorization", Who::Public, ""),
    ("GET", "/oauth/userinfo", Who::Customer, ""),
    ("POST", "/oauth/userinfo", Who::Customer, ""),
    ("POST", "/hooks/stripe", Who::Public, ""),
    ("POST", "/hooks/paypal", Who::Public, ""),
    ("GET", "/store/v1/payment-methods", Who::Public, ""),
    ("POST", "/hooks/extensions/{name}", Who::Public, ""),
    ("POST", "/hooks/sandbox", Who::Public, ""),
    ("GET", "/store/v1/products", Who::Public, ""),
    ("GET", "/store/v1/products/{id_or_slug}", Who::Public, ""),
    ("GET", "/store/v1/categories", Who::Public, ""),
    ("GET", "/store/v1/design", Who::Public, ""),
    ("GET", "/store/v1/product-fields", Who::Public, ""),
    ("GET", "/store/v1/storefront", Who::Public, ""),
    ("GET", "/store/v1/pages/{slug}", Who::Public, ""),
    ("GET", "/store/v1/articles", Who::Public, ""),
    ("GET", "/store/v1/articles/{blog}/{slug}", Who::Public, ""),
    ("GET", "/store/v1/images/{hash}", Who::Public, ""),
    ("GET", "/store/v1/media/{name}", Who::Public, ""),
    ("GET", "/store/v1/availability", Who::Public, ""),
    ("POST", "/store/v1/orders", Who::Public, ""),
    ("POST", "/store/v1/withdrawals", Who::Public, ""),
    ("GET", "/store/v1/forms", Who::Public, ""),
    ("POST", "/store/v1/subscribers", Who::Public, ""),
    ("POST", "/store/v1/stock-notices", Who::Public, ""),
    ("POST", "/store/v1/contact-messages", Who::Public, ""),
    ("POST", "/store/v1/carts", Who::Public, ""),
    ("POST", "/store/v1/quotes", Who::Public, ""),
    ("GET", "/store/v1/pickup-points", Who::Public, ""),
    ("POST", "/hooks/sendcloud", Who::Public, ""),
    ("POST", "/store/v1/gift-cards/balance", Who::Public, ""),
    ("POST", "/store/v1/customers", Who::Public, ""),
    // A bank sends customers to this page without credentials. It shows the order's status, and no personal
    // data.
    ("GET", "/store/v1/orders/{id}/return", Who::Public, ""),
    ("GET", "/store/v1/orders", Who::OwnList, ""),
    ("GET", "/store/v1/orders/{id}", Who::Owner, ""),
    ("GET", "/store/v1/orders/{id}/downloads", Who::Owner, ""),
    ("GET", "/store/v1/downloads/{token}/{name}", Who::Public, ""),
    ("GET", "/store/v1/orders/{id}/invoices", Who::Owner, ""),
    ("GET", "/store/v1/orders/{id}/invoices/{invoice_id}/pdf", Who::Owner, ""),
    ("POST", "/store/v1/orders/{id}/cancel-payment", Who::Owner, "{}"),
    ("POST", "/store/v1/orders/{id}/payment-attempts", Who::Owner, r#"{"provider": "manual"}"#),
    ("POST", "/store/v1/orders/{id}/cancel", Who::Owner, "{}"),
    ("GET", "/store/v1/orders/{id}/returns", Who::Owner, ""),
    (
        "POST",
        "/store/v1/orders/{id}/returns",
        Who::OwnerOnceShipped,
        r#"{"lines": [{"line": 0, "quantity": 1}]}"#,
    ),
    ("POST", "/store/v1/returns/{id}/cancel", Who::OwnerOnceShipped, ""),
    ("GET", "/store/v1/carts/{id}", Who::Owner, ""),
    ("PATCH", "/store/v1/carts/{id}/items/{item}", Who::Owner, r#"{"quantity": 7}"#),
    ("POST", "/store/v1/carts/{id}/items", Who::Owner, r#"{"sku": "TEA-1", "quantity": 7}"#),
    ("DELETE", "/store/v1/carts/{id}/items/{item}", Who::Owner, ""),
    ("PATCH", "/store/v1/carts/{id}", Who::Owner, r#"{"items": [{"sku": "TEA-1", "quantity": 7}]}"#),
    ("POST", "/store/v1/carts/{id}/place", Who::Owner, PLACE),
    ("GET", "/store/v1/customers/{id}", Who::Client, ""),
    ("PATCH", "/store/v1/customers/{id}", Who::Client, r#"{"name": "Mallory"}"#),
    ("DELETE", "/store/v1/customers/{id}", Who::Client, ""),
    ("POST", "/store/v1/session/code", Who::Public, ""),
    ("POST", "/store/v1/session", Who::Public, ""),
    ("DELETE", "/store/v1/session", Who::Public, ""),
    ("GET", "/store/v1/me", Who::Customer, ""),
    ("PATCH", "/store/v1/me", Who::Customer, r#"{"name": "Mallory"}"#),
    ("DELETE", "/store/v1/me", Who::Customer, ""),
    ("POST", "/store/v1/me/email/code", Who::Customer, "{}"),
    ("PUT", "/store/v1/me/email", Who::Customer, "{}"),
    ("POST", "/store/v1/email/undo", Who::Public, ""),
    ("GET", "/store/v1/me/business-application", Who::Customer, ""),
    ("POST", "/store/v1/me/business-application", Who::Customer, "{}"),
    ("GET", "/store/v1/me/addresses", Who::Customer, ""),
    ("POST", "/store/v1/me/addresses", Who::Customer, "{}"),
    ("PUT", "/store/v1/me/addresses/{position}", Who::Customer, "{}"),
    ("DELETE", "/store/v1/me/addresses/{position}", Who::Customer, ""),
    ("GET", "/store/v1/me/orders", Who::Customer, ""),
    ("GET", "/store/v1/me/past-orders", Who::Customer, ""),
    ("POST", "/store/v1/me/orders/{id}", Who::Customer, ""),
    ("GET", "/store/v1/me/sessions", Who::Customer, ""),
    ("DELETE", "/store/v1/me/sessions", Who::Customer, ""),
    ("DELETE", "/store/v1/me/sessions/{id}", Who::Customer, ""),
    ("GET", "/store/v1/me/apps", Who::Customer, ""),
    ("DELETE", "/store/v1/me/apps/{id}", Who::Customer, ""),
    ("POST", "/store/v1/session/passkey/options", Who::Public, ""),
    ("POST", "/store/v1/session/passkey", Who::Public, ""),
    ("GET", "/store/v1/me/passkeys", Who::Customer, ""),
    ("POST", "/store/v1/me/passkeys", Who::Customer, "{}"),
    ("POST", "/store/v1/me/passkeys/options", Who::Customer, ""),
    ("PATCH", "/store/v1/me/passkeys/{id}", Who::Customer, "{}"),
    ("DELETE", "/store/v1/me/passkeys/{id}", Who::Customer, ""),
    // Members of staff prove here who they are.
    ("POST", "/admin/v1/session", Who::Public, ""),
    ("DELETE", "/admin/v1/session", Who::Public, ""),
    ("POST", "/admin/v1/staff/invitation", Who::Public, ""),
    ("PUT", "/admin/v1/staff/invitation", Who::Public, ""),
    ("POST", "/admin/v1/session/passkey/options", Who::Public, ""),
    ("POST", "/admin/v1/session/passkey", Who::Public, ""),
    ("PUT", "/admin/v1/staff/invitation/passkey", Who::Public, ""),
    ("GET", "/store/v1/me/orders/unclaimed", Who::Customer, ""),
    ("POST", "/store/v1/me/orders/unclaimed", Who::Customer, "{}"),
    ("GET", "/store/v1/waiting-room", Who::Public, ""),
];

/// A caller: with credentials, or as a guest with the tokens of an order and a cart.
struct Visitor {
    name: &'static str,
    api: Api,
    is_guest: bool,
    order_token: Option<String>,
    cart_token: Option<String>,
}

impl Visitor {
    fn client(name: &'static str, api: Api) -> Self {
        Self { name, api, is_guest: false, order_token: None, cart_token: None }
    }

    fn guest(name: &'static str, api: Api) -> Self {
        Self { name, api, is_guest: true, order_token: None, cart_token: None }
    }

    fn request(&self, method: &str, path: &str, body: &str) -> Result<RequestBuilder> {
        let mut request = self
            .api
            .request(Method::from_bytes(method.as_bytes())?, path)
            .header("Idempotency-Key", api::fresh_key());
        let tokens = [("Shopnode-Order-Token", &self.order_token), ("Shopnode-Cart-Token", &self.cart_token)];
        for (name, token) in tokens {
            if let Some(token) = token {
                request = request.header(name, token);
            }
        }
        Ok(match body {
            "" => request,
            body => request.header("Content-Type", "application/json").body(body.to_owned()),
        })
    }

    async fn send(&self, method: &str, path: &str, body: &str) -> Result<api::Answer> {
        api::answer(self.request(method, path, body)?).await
    }

    /// Creates one object of each kind, and stores the tokens that a guest gets. Nothing is paid, so no
    /// worker changes these objects.
    async fn acquire(&mut self, email: &str) -> Result<Property> {
        let mut order = orders::order("TEA-1", 1, "manual", "");
        order.as_object_mut().context("an order")?.remove("payment");
        order["email"] = email.into();
        let order = self.send("POST", "/store/v1/orders", &order.to_string()).await?.expect(201)?;
        let cart = json!({"currency": "EUR", "items": [{"sku": "TEA-1", "quantity": 1}]});
        let cart = self.send("POST", "/store/v1/carts", &cart.to_string()).await?.expect(201)?;
        let customer = json!({"email": email, "name": "Grace"});
        let customer = self.send("POST", "/store/v1/customers", &customer.to_string()).await?.expect(201)?;
        if self.is_guest {
            self.order_token = Some(text(&order["order_token"])?);
            self.cart_token = Some(text(&cart["cart_token"])?);
        }
        Ok(Property {
            order: text(&order["id"])?,
            cart: text(&cart["id"])?,
            item: text(&cart["items"][0]["id"])?,
            customer: text(&customer["id"])?,
            invoice: String::new(),
        })
    }
}

/// The ids of a caller's objects.
struct Property {
    order: String,
    cart: String,
    item: String,
    customer: String,
    invoice: String,
}

impl Property {
    /// Returns the path of a template, with the owner's ids in it.
    fn path(&self, template: &str) -> String {
        let mut noun = "";
        let of_order = self.order.replace("ord_", "ret_");
        let parts = template.split('/').map(|part| {
            let is_id = part.starts_with('{');
            let value: &str = match std::mem::replace(&mut noun, part) {
                "orders" if is_id => &self.order,
                "carts" if is_id => &self.cart,
                "items" if is_id => &self.item,
                "customers" if is_id => &self.customer,
                "invoices" if is_id => &self.invoice,
                "returns" if is_id => &of_order,
                _ if is_id => "none",
                _ => part,
            };
            value.to_owned()
        });
        parts.collect::<Vec<_>>().join("/")
    }

    fn is_named_in(&self, text: &str) -> bool {
        [&self.order, &self.cart, &self.customer].into_iter().any(|id| text.contains(id.as_str()))
    }
}

fn text(value: &Value) -> Result<String> {
    value.as_str().map(str::to_owned).with_context(|| format!("{value} is no text"))
}

/// Returns a client with a shopper's scopes twice: with an access token, and with an API key.
async fn client(admin: &Api, name: &str) -> Result<[Api; 2]> {
    let scopes = ["orders:place", "customers:read", "customers:write"];
    let about = json!({"name": name, "scopes": scopes});
    let made = admin.post("/admin/v1/clients", &about).await?.expect(201)?;
    let id = text(&made["client_id"])?;
    let secret = text(&made["client_secret"])?;
    let form = [
        ("grant_type", "client_credentials"),
        ("client_id", id.as_str()),
        ("client_secret", secret.as_str()),
    ];
    let asked = admin.with_token(None).request(Method::POST, "/oauth/token").form(&form);
    let token = text(&api::answer(asked).await?.expect(200)?["access_token"])?;
    let key = admin.post(&format!("/admin/v1/clients/{id}/keys"), &about).await?.expect(201)?;
    Ok([admin.with_token(Some(&token)), admin.with_token(Some(&text(&key["key"])?))])
}

/// Returns every route of the document with its body, those of staff included.
async fn routes(guest: &Api) -> Result<Vec<(String, String, Who, &'static str)>> {
    let document = guest.get("/openapi.json").await?.expect(200)?;
    let mut documented = BTreeSet::new();
    for (template, operations) in document["paths"].as_object().context("paths")? {
        let methods = operations.as_object().context("operations")?.keys();
        documented.extend(
            methods.filter(|name| *name != "parameters").map(|name| (name.to_uppercase(), template.clone())),
        );
    }
    let mut routes = Vec::new();
    for (method, template, who, body) in ROUTES {
        let route = (method.to_string(), template.to_string());
        assert!(documented.remove(&route), "{method} {template}: not in the document");
        routes.push((route.0, route.1, *who, *body));
    }
    for (method, template) in documented {
        assert!(template.starts_with("/admin/v1/"), "{method} {template}: not in this test");
        // The gateway authenticates before it reads the body.
        let body = if matches!(method.as_str(), "GET" | "DELETE") { "" } else { "{}" };
        routes.push((method, template, Who::Staff, body));
    }
    assert!(routes.len() > 70, "the document lists only {} routes", routes.len());
    Ok(routes)
}

#[tokio::test]
async fn a_stranger_reads_and_changes_nothing() -> Result<()> {
    // The rate limit is off, because guests with one address share it.
    let dev = Dev::empty_with(&[("SHOPNODE_RATE_LIMIT__ENABLED", "false")]).await?;
    let admin = dev.admin();
    orders::sell(&admin, "TEA-1", 100).await?;
    let [by_token, _] = client(&admin, "owner").await?;
    let [stranger, stranger_by_key] = client(&admin, "stranger").await?;
    let mut owners = [Visitor::client("the owner", by_token), Visitor::guest("a guest", dev.guest())];
    let mut properties = Vec::new();
    let seller = json!({"name": "Tea GmbH", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    orders::patch(&admin, "/admin/v1/storefront", &json!({"identity": {"address": seller}})).await?;
    orders::patch(&admin, "/admin/v1/invoice-settings", &json!({"issue_on": "payment", "tax_number": "1"}))
        .await?;
    for owner in &mut owners {
        let property = owner.acquire(PERSONAL).await?;
        let issued =
            admin.post(&property.path("/admin/v1/orders/{id}/invoices"), &json!({})).await?.expect(201)?;
        properties.push(Property { invoice: text(&issued["data"][0]["id"])?, ..property });
    }
    let mut other_guest = Visitor::guest("a guest with tokens of their own", dev.guest());
    let of_other_guest = other_guest.acquire("mallory@example.com").await?;
    let strangers = [
        Visitor::guest("nobody", dev.guest()),
        other_guest,
        Visitor::client("a client", stranger),
        Visitor::client("a client by its key", stranger_by_key),
    ];
    let routes = routes(&dev.guest()).await?;
    let before = orders::digests_at_rest(&admin).await?;

    let mut wrong = Vec::new();
    for property in &properties {
        for (method, template, who, body) in &routes {
            let (to_guest, to_client) = match who {
                Who::Public => continue,
                Who::OwnList => (401, 200),
                Who::Owner | Who::OwnerOnceShipped => (404, 404),
                Who::Client => (401, 404),
                Who::Customer | Who::Staff => (401, 403),
            };
            let path = property.path(template);
            for visitor in &strangers {
                let answer = visitor.send(method, &path, body).await?;
                let wanted = if visitor.is_guest { to_guest } else { to_client };
                let tells = property.is_named_in(&answer.text) && answer.status == 200;
                if answer.status != wanted || tells || answer.text.contains(PERSONAL) {
                    let name = visitor.name;
                    let status = answer.status;
                    wrong.push(format!("{method} {path}: {name} gets {status}: {}", answer.text));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));

    // An order can only be for one of the client's own customers.
    let own_cart = format!("/store/v1/carts/{}/place", of_other_guest.cart);
    let pairs =
        properties.iter().flat_map(|property| strangers.iter().map(move |visitor| (property, visitor)));
    for (property, visitor) in pairs {
        let foreign = &property.customer;
        let mut order = orders::order("TEA-1", 1, "manual", "");
        order["customer_id"] = foreign.as_str().into();
        let mut place: Value = serde_json::from_str(PLACE)?;
        place["customer_id"] = foreign.as_str().into();
        let mut answers = vec![visitor.send("POST", "/store/v1/orders", &order.to_string()).await?];
        if visitor.cart_token.is_some() {
            answers.push(visitor.send("POST", &own_cart, &place.to_string()).await?);
        }
        for answer in answers {
            let told = answer.json();
            let refusal = (answer.status, &told["errors"][0]["pointer"]);
            assert_eq!(refusal, (404, &json!("/customer_id")), "{}: {told:#}", visitor.name);
        }
        if !visitor.is_guest {
            let path = format!("/store/v1/orders?customer_id={foreign}");
            let list = visitor.send("GET", &path, "").await?.expect(200)?;
            assert_eq!(list["data"], json!([]), "{}: {list:#}", visitor.name);
        }
    }
    assert_eq!(orders::shop_digests(&admin).await?, before, "what was refused has changed the shop");

    // The same requests succeed when their owners send them.
    for (owner, property) in owners.iter().zip(&properties) {
        for (method, template, who, body) in &routes {
            if *who == Who::Owner || (*who == Who::Client && !owner.is_guest) {
                let path = property.path(template);
                let answer = owner.send(method, &path, body).await?;
                let name = owner.name;
                let status = answer.status;
                assert!(
                    (200..300).contains(&status),
                    "{method} {path}: {name} gets {status}: {}",
                    answer.text
                );
            }
        }
    }
    assert_ne!(orders::shop_digests(&admin).await?, before, "the digests see no change");
    Ok(())
}
