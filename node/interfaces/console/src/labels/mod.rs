//! Shipping labels: those of one order, batches, their list, and printing.

mod batch;
mod order;
mod services;

use axum::response::{IntoResponse, Response};
use http::header::CONTENT_DISPOSITION;
use serde_json::{Value, json};
use shopnode_api_types::Limit;
use shopnode_api_types::label::{LabelView, LabelsQuery};
use shopnode_app::labels::list_labels;
use shopnode_app::labels::print::{Missing, Printed, print_labels};
use shopnode_gateway::{Problem, Routes};
use shopnode_operations::{self as op, Operation};

pub use self::order::card;
use crate::kit::{ConsoleRoutes, Page, Screen, keyed};

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/labels", list, op::ListLabels)
        .get("/console/labels/new", batch::review, op::BuyLabels)
        .post("/console/labels/new", batch::buy, op::BuyLabels)
        .get("/console/labels/batch", batch::show, op::ListLabels)
        .get("/console/labels/print", print, op::PrintLabels.rights().download())
        .get("/console/orders/{id}/label", order::review, op::BuyLabel)
        .post("/console/orders/{id}/label", order::buy, op::BuyLabel)
        .post("/console/orders/{id}/cancel-label", order::cancel, op::CancelLabel)
        .post("/console/orders/{id}/refresh-label", order::refresh, op::RefreshLabel)
        .post("/console/orders/{id}/acknowledge-label", order::acknowledge, op::AcknowledgeLabel)
}

fn shown(label: &LabelView) -> Value {
    let mut shown = json!(label);
    shown["reason"] = json!(label.reason.as_ref().map(|reason| keyed(reason.reveal())));
    shown["problem"] = json!(label.problem.as_ref().map(keyed));
    shown
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query = LabelsQuery { limit: Limit::new(100), ..page.query(&[])? };
        let found = list_labels(&page.call, query).await?.value;
        let data = Vec::from_iter(found.data.iter().map(shown));
        Ok(json!({"labels": {"data": data, "next_cursor": found.next_cursor}}))
    };
    page.list("labels/list.html", content.await)
}

async fn print(page: Page) -> Result<Response, Problem> {
    Ok(match print_labels(&page.call, page.query(&[])?).await? {
        // The browser shows it, so that no copy of the addresses stays among its downloads.
        Printed::File(file) => {
            ([(CONTENT_DISPOSITION, format!("inline; filename=\"{}\"", file.name))], file).into_response()
        }
        Printed::Incomplete { missing, others } => {
            let row = |it: &Missing| json!({"number": it.order_number, "id": it.label, "detail": keyed(it.problem.detail())});
            let missing = Vec::from_iter(missing.iter().map(row));
            page.show("labels/missing.html", json!({"missing": missing, "others": others})).into_response()
        }
    })
}
