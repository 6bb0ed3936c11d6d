//! The console's forms for orders act on what they show, and say what else follows.

use serde_json::json;

use super::{Shop, each};
use crate::console_controls::has;
use crate::pages::harness_with;
use crate::product_forms::open;

async fn shop() -> Shop {
    Shop::open(harness_with(|_| {}), "EUR", &[(1000, 3)]).await
}

#[tokio::test]
async fn a_withdrawn_order_is_not_picked() {
    let shop = shop().await;
    for _ in 0..2 {
        shop.placed(json!({})).await;
    }
    let declaration = json!({"name": "Ada", "email": "ada@example.com", "contract": "1001", "items": "One"});
    shop.change("POST /store/v1/withdrawals", declaration).await;
    let list = shop.get("/admin/v1/packing-list?orders=1001,1002").await;
    assert_eq!(each(&list["picks"], "/orders"), json!([[[1002, 3]]]));
    assert_eq!(list["skipped"], json!([1001]));
    let page = open(&shop.harness, "/console/orders/print?orders=1001,1002").await;
    has(&page, &["#1001: This order has an open withdrawal."]);
}
