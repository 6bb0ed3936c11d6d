//! Requests in the forms that Grafana's data sources send get answers in the forms that they read. The forms are taken from
//! Grafana's source code and the manuals of Loki and Prometheus; no Grafana runs here.

use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::api::Answer;
use shopnode_tests::{Api, Dev, api, orders, wait};

const WITHIN: Duration = Duration::from_secs(60);
const ORDERS: &str =
    r#"{service_name="shopnode", level=~"debug|info"} |= `` |= "TEA-1" | json | status >= 201"#;

async fn ask(api: &Api, path: &str, parameters: &[(&str, &str)]) -> Result<Answer> {
    let url = format!("/admin/v1/grafana/{path}");
    // The data source for Prometheus posts a form.
    let request = match path.starts_with("api/v1/query") {
        true => api.request(Method::POST, &url).form(parameters),
        false => api.request(Method::GET, &url).query(parameters),
    };
    api::answer(request).await
}

async fn data(api: &Api, path: &str, parameters: &[(&str, &str)]) -> Result<Value> {
    let answer = ask(api, path, parameters).await?.expect(200)?;
    assert_eq!(answer["status"], "success");
    Ok(answer["data"].clone())
}

#[tokio::test]
async fn the_three_data_sources_get_what_they_read() -> Result<()> {
    let dev = Dev::empty_with(&[("SHOPNODE_TELEMETRY__LOG_FILTER", "info,shopnode::gateway=debug")]).await?;
    let admin = dev.admin();
    orders::sell(&admin, "TEA-1", 5).await?;
    for _ in 0..2 {
        admin
            .post("/store/v1/orders", &orders::order("TEA-1", 1, "sandbox", "card_ok"))
            .await?
            .expect(201)?;
    }
    let key = async |scope: &str| {
        let wanted = json!({"name": scope, "scopes": [scope]});
        let client = admin.post("/admin/v1/clients", &wanted).await?.expect(201)?;
        let keys = format!("/admin/v1/clients/{}/keys", client["client_id"].as_str().context("an id")?);
        let made = admin.post(&keys, &wanted).await?.expect(201)?;
        anyhow::Ok(admin.with_token(Some(made["key"].as_str().context("a key")?)))
    };
    let of_logs = key("logs:read").await?;
    let of_metrics = key("cluster:read").await?;
    let (second, trace_id) = loki(&of_logs).await?;
    jaeger(&of_logs, second, &trace_id).await?;
    prometheus(&of_metrics, second).await?;
    for path in
        ["logs", "traces", &format!("traces/{trace_id}"), "grafana/api/traces", "grafana/loki/api/v1/series"]
    {
        for (api, status) in [(&of_logs, 200), (&of_metrics, 403), (&dev.guest(), 401)] {
            api.get(&format!("/admin/v1/{path}")).await?.expect(status)?;
        }
    }
    ask(&of_logs, "api/v1/query", &[("query", "1+1")]).await?.expect(403).map(drop)
}

/// Returns the second and the trace of the last order.
async fn loki(api: &Api) -> Result<(u64, String)> {
    let test =
        data(api, "loki/api/v1/query", &[("query", "vector(1)+vector(1)"), ("time", "1800000000000000000")])
            .await?;
    assert_eq!(
        test,
        json!({"resultType": "vector", "result": [{"metric": {}, "value": [1_800_000_000.0, "2"]}]})
    );

    let asked = [("query", ORDERS), ("step", "1000ms"), ("limit", "1000"), ("direction", "backward")];
    let lines = wait::until("both lines", WITHIN, || async {
        data(api, "loki/api/v1/query_range", &asked)
            .await
            .ok()
            .filter(|it| it["result"][0]["values"][1].is_array())
    });
    let lines = lines.await?;
    let labels = json!({"level": "debug", "node": "1", "service_name": "shopnode", "target": "shopnode::gateway::steps::observe"});
    assert_eq!((&lines["resultType"], &lines["result"][0]["stream"]), (&json!("streams"), &labels));
    let [newer, older]: [[String; 2]; 2] = serde_json::from_value(lines["result"][0]["values"].clone())?;
    assert!(newer[0].len() == 19 && newer[0] > older[0]);
    let second: u64 = newer[0][..10].parse()?;

    // Both lines are in the ranges that end at the second and the third step.
    let [start, end] = [second - 299, second + 601].map(|second| format!("{second}000000000"));
    let volume = format!("sum by (level, detected_level) (count_over_time({ORDERS} | drop __error__[10m]))");
    let counts = data(
        api,
        "loki/api/v1/query_range",
        &[("query", &volume), ("start", &start), ("end", &end), ("step", "300000ms")],
    )
    .await?;
    let values = [second + 1, second + 301].map(|second| json!([second as f64, "2"]));
    let series = json!({"metric": {"level": "debug", "detected_level": "debug"}, "values": values});
    assert_eq!(counts, json!({"resultType": "matrix", "result": [series]}));

    assert_eq!(
        data(api, "loki/api/v1/labels", &[]).await?,
        json!(["level", "node", "service_name", "target"])
    );
    assert_eq!(
        data(api, "loki/api/v1/label/node/values", &[("start", &start), ("end", &end)]).await?,
        json!(["1"])
    );
    assert_eq!(data(api, "loki/api/v1/series", &[("match[]", ORDERS)]).await?, json!([labels]));
    assert_eq!(data(api, "loki/api/v1/series", &[("match[]", r#"{node!="1"}"#)]).await?, json!([]));
    assert!(ask(api, "loki/api/v1/index/stats", &[("query", ORDERS)]).await?.expect(200)?["bytes"].is_u64());
    let refused =
        ask(api, "loki/api/v1/query_range", &[("query", r#"{node="1"} | unpack"#)]).await?.expect(400)?;
    assert!(refused["message"].to_string().contains("unpack"), "{refused}");
    Ok((
        second,
        serde_json::from_str::<Value>(&newer[1])?["trace_id"].as_str().context("a trace")?.to_owned(),
    ))
}

async fn jaeger(api: &Api, second: u64, trace_id: &str) -> Result<()> {
    assert_eq!(data(api, "api/services", &[]).await?, json!(["shopnode"]));
    assert_eq!(data(api, "api/services/shopnode/operations", &[]).await?[0], "http.request");
    let [start, end] = [second - 600, second + 1].map(|second| format!("{second}000000"));
    let search = async |least| {
        let what = [("service", "shopnode"), ("operation", "http.request"), ("tags", r#"{"sku":"TEA-1"}"#)];
        let when = [("start", start.as_str()), ("end", &end), ("minDuration", least), ("limit", "1")];
        data(api, "api/traces", &[&what[..], &when].concat()).await
    };
    wait::until("the newer trace alone", WITHIN, || async {
        search("1us").await.ok().filter(|found| found[0]["traceID"] == trace_id && found[1].is_null())
    })
    .await?;
    assert_eq!(search("1.5h").await?, json!([]));
    for (name, value, is_found) in
        [("node", "1", true), ("node", "2", false), ("error", "false", true), ("error", "true", false)]
    {
        let tags = json!({"sku": "TEA-1", name: value}).to_string();
        let found = data(api, "api/traces", &[("tags", &tags)]).await?;
        assert_eq!(found != json!([]), is_found, "{tags}");
    }

    let trace = data(api, &format!("api/traces/{trace_id}"), &[]).await?[0].take();
    let root = &trace["spans"][0];
    let child = &trace["spans"][1];
    assert_eq!(
        child["references"],
        json!([{"refType": "CHILD_OF", "traceID": trace_id, "spanID": root["spanID"]}])
    );
    assert_eq!(
        trace["processes"][root["processID"].as_str().context("a process")?]["serviceName"],
        "shopnode"
    );
    assert!(
        root["startTime"].as_u64() > start.parse().ok()
            && root["duration"].is_u64()
            && root["logs"].is_array()
    );
    let status = json!({"key": "http.response.status_code", "type": "int64", "value": 201});
    assert!(root["tags"].as_array().context("tags")?.contains(&status), "{root:#}");
    ask(api, &format!("api/traces/{}", "f".repeat(32)), &[]).await?.expect(404).map(drop)
}

async fn prometheus(api: &Api, second: u64) -> Result<()> {
    let test = data(api, "api/v1/query", &[("query", "1+1"), ("time", "4")]).await?;
    assert_eq!(test, json!({"resultType": "scalar", "result": [4.0, "2"]}));
    assert!(data(api, "api/v1/status/buildinfo", &[]).await?["features"].is_null());
    let [start, end] = [second - 60, second + 60].map(|second| second.to_string());
    let asked = [
        ("query", r#"sum(shopnode:orders_per_minute{node="1"})"#),
        ("start", &start),
        ("end", &end),
        ("step", "10"),
    ];
    let range = wait::until("a sample with orders", WITHIN, || async {
        let range = data(api, "api/v1/query_range", &asked).await.ok()?;
        range["result"][0]["values"].as_array()?.iter().any(|pair| pair[1] != "0").then_some(range)
    });
    let range = range.await?;
    assert_eq!((&range["resultType"], &range["result"][0]["metric"]), (&json!("matrix"), &json!({})));
    let names =
        data(api, "api/v1/label/__name__/values", &[("match[]", r#"{__name__=~".*_bytes"}"#)]).await?;
    assert_eq!(names, json!(["shopnode:disk_free_bytes", "shopnode:memory_bytes"]));
    let memory = data(api, "api/v1/query", &[("query", "shopnode:memory_bytes")]).await?["result"][0].take();
    assert_eq!(memory["metric"], json!({"__name__": "shopnode:memory_bytes", "node": "1"}));
    assert!(memory["value"][1].as_str().context("a value")?.parse::<f64>()? > 1e6);
    let refused = ask(api, "api/v1/query", &[("query", "rate(up[1m])")]).await?.expect(400)?;
    assert_eq!([&refused["status"], &refused["errorType"]], ["error", "bad_data"]);
    Ok(())
}
