//! Staff find people by what a caller tells them.

use serde_json::json;

use super::Shop;

#[tokio::test]
async fn a_search_finds_phone_numbers_and_spelled_out_umlauts() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let people = [
        ("a@example.com", "Anne Müller", "+49 30 901820"),
        ("b@example.com", "Bo Schroeder", "0351 4567890"),
    ];
    for (email, name, phone) in people {
        shop.change("POST /admin/v1/customers", json!({"email": email, "name": name, "phone": phone})).await;
        let mut order = shop.body(json!({"email": email, "shipping_address": {"phone": phone}}));
        order["shipping_address"]["name"] = name.into();
        shop.change("POST /store/v1/orders", order).await;
    }
    for (searches, email) in [
        ("Mueller muller M%C3%BCller anne+muel", Some("a@example.com")),
        ("%2B4930901820 030/901820 0049+30+901820 %2B49+(0)30+901820 901820 030+90", Some("a@example.com")),
        ("Schr%C3%B6der 03514567890 %2B49+351+4567890", Some("b@example.com")),
        ("Moeller 030+901821", None),
    ] {
        for words in searches.split(' ') {
            for list in ["customers", "orders"] {
                let found = shop.get(&format!("/admin/v1/{list}?q={words}")).await;
                let emails = [0, 1].map(|at: usize| found["data"][at]["email"].as_str());
                assert_eq!(emails, [email, None], "{list}: {words}");
            }
        }
    }
}
