//! Shipping, changing orders, moving money and reading reports are separate rights.

use serde_json::json;

use super::{Shop, get, id, key_with, order_of, place, send};
use crate::console_forms::member;
use crate::staff::session_of_role;

/// Returns the path of a new order of two units.
async fn unpaid_order(shop: &Shop) -> String {
    let order = place(shop, order_of("TEA", 2)).await.expect(201);
    format!("/admin/v1/orders/{}", id(&order))
}

async fn paid_order(shop: &Shop) -> String {
    let path = unpaid_order(shop).await;
    send(shop, &key_with(shop, "*"), &format!("POST {path}/mark-paid"), json!({})).await.expect(200);
    path
}

#[tokio::test]
async fn the_warehouse_ships_and_changes_no_order() {
    let shop = Shop::open().await;
    let warehouse = session_of_role(&shop.harness, "warehouse").await;
    let path = paid_order(&shop).await;
    for action in ["cancel", "edits", "invoices", "returns", "refunds"] {
        send(&shop, &warehouse, &format!("POST {path}/{action}"), json!({})).await.expect(403);
    }

    let (mut packer, _) = member(&shop.harness, "pat@example.com", "warehouse").await;
    let page = packer.page(&path.replace("/admin/v1", "/console")).await;
    assert!(page.contains("Mark as shipped") && page.contains("Add note"), "{page}");
    for control in ["Cancel order", "Edit items", "Resend confirmation", "/console/reports"] {
        assert!(!page.contains(control), "{control}");
    }
    assert!(!packer.page("/console").await.contains("Last 30 days"));
    send(&shop, &warehouse, &format!("POST {path}/fulfilments"), json!({})).await.expect(201);
}

#[tokio::test]
async fn support_and_the_warehouse_read_no_reports_or_exports() {
    let shop = Shop::open().await;
    for role in ["support", "warehouse"] {
        let session = session_of_role(&shop.harness, role).await;
        for path in
            ["reports/sales", "reports/books", "exports/orders", "exports/invoices", "exports/payments"]
        {
            let response = shop.harness.call(&format!("GET /admin/v1/{path}"), &[&session], "").await;
            assert_eq!(response.status, 403, "{role}: {path}");
        }
    }
}

#[tokio::test]
async fn changing_an_order_refunds_only_with_the_right_to_do_so() {
    let shop = Shop::open().await;
    let editor = key_with(&shop, "orders:edit");
    let unpaid = unpaid_order(&shop).await;
    send(&shop, &editor, &format!("POST {unpaid}/cancel"), json!({})).await.expect(200);

    let path = paid_order(&shop).await;
    let before = get(&shop, &path).await;
    let removal = json!({"remove": [{"line": 0, "quantity": 1}]});
    for (action, body) in [("cancel", json!({})), ("edits", removal)] {
        let problem = send(&shop, &editor, &format!("POST {path}/{action}"), body).await.expect(403);
        assert!(problem["detail"].as_str().unwrap().contains("payments:write"), "{problem}");
    }
    assert_eq!(get(&shop, &path).await, before);
    send(&shop, &key_with(&shop, "orders:write"), &format!("POST {path}/cancel"), json!({}))
        .await
        .expect(200);
}

#[tokio::test]
async fn an_invitation_preselects_no_role() {
    let shop = Shop::open().await;
    let (mut owner, _) = member(&shop.harness, "ada@example.com", "owner").await;
    let page = owner.page("/console/settings/staff").await;
    assert!(page.contains("<option value=\"\" selected>Choose a role</option>"), "{page}");
}
