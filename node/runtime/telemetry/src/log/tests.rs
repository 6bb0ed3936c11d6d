use std::io::{self, Write};
use std::sync::{Arc, Mutex};

use axum::body::Bytes;
use serde_json::Value;
use shopnode_base::config::{LogFormat, Telemetry};
use tokio::runtime::Handle;
use tracing::{info, info_span, warn};
use tracing_subscriber::filter::LevelFilter;

use super::{Exporters, subscriber};
use crate::store::tests::Kept;
use crate::store::{Kind, Query};
use crate::{
    CommandSpan, Redacted, adopt, current_trace, mark_failed, mark_routine, parse_traceparent,
    trace_of_caller,
};

#[derive(Clone, Default)]
struct Sink(Arc<Mutex<Vec<u8>>>);

impl Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns what `log` writes, as text.
fn written(settings: &Telemetry, log: impl FnOnce()) -> String {
    let sink = Sink::default();
    let writer = sink.clone();
    let subscriber = subscriber(settings, move || writer.clone(), None, Arc::default()).unwrap();
    tracing::subscriber::with_default(subscriber, log);
    let bytes = sink.0.lock().unwrap().clone();
    String::from_utf8(bytes).unwrap()
}

fn settings(log_format: LogFormat, log_filter: &str) -> Telemetry {
    Telemetry { log_format, log_filter: log_filter.to_owned(), ..Telemetry::default() }
}

fn json(log_filter: &str, log: impl FnOnce()) -> Vec<Value> {
    let text = written(&settings(LogFormat::Json, log_filter), log);
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

const PARENT: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

fn request(then: impl FnOnce()) {
    let span = info_span!("request", request_id = "req_1", trace_id = tracing::field::Empty);
    adopt(&span, parse_traceparent(PARENT).as_ref());
    span.in_scope(then);
}

#[test]
fn unwanted_records_are_dropped_before_they_are_formatted() {
    let check = |log_filter: &str, expect: LevelFilter| {
        let settings = settings(LogFormat::Json, log_filter);
        let subscriber = subscriber(&settings, io::sink, None, Arc::default()).unwrap();
        assert_eq!(tracing::Subscriber::max_level_hint(&subscriber), Some(expect), "{log_filter}");
    };
    check("info", LevelFilter::INFO);
    check("warn", LevelFilter::INFO);
    check("info,raft=debug", LevelFilter::DEBUG);
}

#[test]
fn a_json_line_carries_request_and_trace() {
    let lines = json("info", || {
        request(|| info!(order = "ord_1", lines = 3, "order placed"));
    });
    let line = &lines[0];
    assert_eq!(line["message"], "order placed");
    assert_eq!(line["request_id"], "req_1");
    assert_eq!(line["trace_id"], "4bf92f3577b34da6a3ce929d0e0e4736");
    assert_eq!(line["order"], "ord_1");
    assert_eq!(line["lines"], 3);
    assert_eq!(line["level"], "INFO");
    assert!(line["timestamp"].as_str().unwrap().ends_with('Z'));
}

/// Packages are stripped, so this is all that an operator can report.
#[test]
fn a_panic_names_its_file_and_line() {
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(super::log_panic));
    let line = line!() + 1;
    let lines = json("info", || drop(std::panic::catch_unwind(|| panic!("broken"))));
    std::panic::set_hook(usual);
    assert_eq!(lines[0]["message"], "panic: broken");
    assert!(lines[0]["place"].as_str().unwrap().starts_with(&format!("{}:{line}:", file!())), "{lines:?}");
}

#[test]
fn a_stricter_filter_drops_lines_but_not_their_ids() {
    let lines = json("warn", || {
        request(|| {
            info!("dropped");
            warn!("kept");
        });
    });
    assert_eq!(lines.len(), 1);
    assert_eq!(lines[0]["message"], "kept");
    assert_eq!(lines[0]["request_id"], "req_1");
}

#[test]
fn a_filter_can_select_the_lines_within_a_span() {
    let lines = json("warn,[payment]=info", || {
        info_span!("payment").in_scope(|| info!("within"));
        info!("outside");
    });
    assert_eq!(lines.len(), 1);
    assert_eq!(lines[0]["message"], "within");
}

#[test]
fn libraries_are_quiet_until_the_filter_names_them() {
    let log = || {
        info!(target: "openraft::core", "heartbeat");
        warn!(target: "openraft::core", "vote lost");
        warn!(target: "rustls::msgs::handshake", "Illegal SNI hostname received");
        info!("ours");
    };
    let messages = |filter| json(filter, log).iter().map(|line| line["message"].clone()).collect::<Vec<_>>();
    assert_eq!(messages("info"), ["ours"]);
    assert_eq!(messages("info,openraft=info"), ["heartbeat", "vote lost", "ours"]);
    assert_eq!(messages("off,openraft=error"), Vec::<Value>::new());
}

#[test]
fn filters_and_lines_use_the_targets_of_released_versions() {
    let log = || {
        tracing::debug!(target: "shopnode_gateway::steps::observe", "line");
        tracing::debug!(target: "shopnode_workers::email", "line");
        tracing::debug!(target: "shopnode_cluster::replica::scrub", "line");
        tracing::debug!(target: "shopnode::node", "line");
    };
    let targets = |filter| json(filter, log).iter().map(|line| line["target"].clone()).collect::<Vec<_>>();
    assert_eq!(targets("info,shopnode::gateway=debug"), ["shopnode::gateway::steps::observe"]);
    assert_eq!(targets("info,shopnode_gateway=debug"), ["shopnode::gateway::steps::observe"]);
    assert_eq!(targets("info,shopnode::workers=debug"), ["shopnode::workers::notifications"]);
    assert_eq!(targets("info,shopnode::workers::notifications=debug"), ["shopnode::workers::notifications"]);
    assert_eq!(targets("info,shopnode::replica::scrub=debug"), ["shopnode::replica::scrub"]);
    assert_eq!(targets("info,shopnode::node=debug"), ["shopnode::node"]);
    assert_eq!(targets("info,shopnode=debug").len(), 4);
    assert_eq!(targets("debug,shopnode::gateway::steps=info").len(), 3);
}

#[test]
fn a_readable_line_carries_them_too() {
    let text = written(&settings(LogFormat::Text, "info"), || request(|| info!("order placed")));
    for part in ["order placed", "req_1", "4bf92f3577b34da6a3ce929d0e0e4736"] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
}

#[test]
fn a_trace_goes_on_in_what_is_called() {
    let parent = parse_traceparent(PARENT).unwrap();
    written(&settings(LogFormat::Json, "off"), || {
        request(|| {
            let here = current_trace().unwrap();
            assert_eq!(here.trace_id, parent.trace_id);
            assert_eq!(here.flags, parent.flags);
            assert_ne!(here.span_id, parent.span_id);
        });
        let span = info_span!("request", trace_id = tracing::field::Empty);
        adopt(&span, None);
        let own = span.in_scope(current_trace).unwrap();
        assert_ne!(own.trace_id, parent.trace_id);
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn spans_and_lines_reach_their_collectors() {
    let arrived = Arc::new(Mutex::new(std::collections::BTreeMap::new()));
    let arrivals = arrived.clone();
    let collector =
        axum::Router::new().fallback(async move |uri: http::Uri, headers: http::HeaderMap, body: Bytes| {
            assert_eq!(headers["content-type"], "application/x-protobuf");
            arrived.lock().unwrap().insert(uri.to_string(), String::from_utf8_lossy(&body).into_owned());
        });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = |path: &str| format!("http://{}{path}", listener.local_addr().unwrap()).parse().ok();
    let settings = Telemetry {
        otlp_endpoint: url("/not/for/traces"),
        otlp_traces_endpoint: url("/otlp/spans"),
        otlp_logs_endpoint: url("/otlp/v1/logs"),
        ..Telemetry::default()
    };
    tokio::spawn(async move { axum::serve(listener, collector).await });

    let mut headers = http::HeaderMap::new();
    headers.insert("traceparent", PARENT.replace("4bf92f", "c0ffee").parse().unwrap());
    headers.insert("tracestate", "rojo=1,congo=2".parse().unwrap());
    let exporters = Arc::new(Exporters::start(&settings, "node-7", &Handle::current()).unwrap());
    tracing::subscriber::with_default(
        subscriber(&settings, io::sink, None, exporters.clone()).unwrap(),
        || {
            let span = info_span!("placing", order = "ord_1");
            adopt(&span, trace_of_caller(&headers).as_ref());
            span.in_scope(|| warn!(email = %Redacted::new("canary"), "stock is low"));
            adopt(&info_span!("http.request"), trace_of_caller(&headers).as_ref());
        },
    );
    tokio::task::spawn_blocking(move || exporters.shutdown()).await.unwrap().unwrap();

    let arrivals = arrivals.lock().unwrap();
    for (path, parts) in
        [("/otlp/spans", ["placing", "rojo=1,congo=2"]), ("/otlp/v1/logs", ["stock is low", "WARN"])]
    {
        for part in parts.into_iter().chain(["service.name", "shopnode", "node-7", "ord_1"]) {
            assert!(arrivals[path].contains(part), "{part} is not in {path}");
        }
        assert!(!arrivals[path].contains("canary"));
    }
    // In OTLP the field `kind` (0x30) follows the name: 1 is internal, 2 is server.
    for span in ["placing\x30\x01", "http.request\x30\x02"] {
        assert!(arrivals["/otlp/spans"].contains(span), "{span:?}");
    }
}

/// Returns the names of the spans that the store keeps of a request with two steps.
fn kept_spans(
    settings: Telemetry,
    prepare: fn(&tracing::Span),
    second_step: fn(&tracing::Span),
) -> Vec<String> {
    let kept = Kept::new(&settings);
    let subscriber = subscriber(&settings, io::sink, Some(kept.store.clone()), Arc::default()).unwrap();
    tracing::subscriber::with_default(subscriber, || {
        let _worker = info_span!("belongs to no trace").entered();
        request(|| {
            prepare(&tracing::Span::current());
            drop(info_span!("first"));
            second_step(&info_span!("second"));
        });
    });
    let mut names = kept.values(&Query::newest(Kind::Spans, 10), "span");
    names.sort();
    names
}

#[test]
fn a_request_is_kept_whole_by_the_ratio_or_because_it_failed_or_was_slow() {
    let with = |keep_ratio, slow_ms| Telemetry { keep_ratio, slow_ms, ..Telemetry::default() };
    let whole = ["first", "request", "second"];
    let never = 3_600_000;
    // The id of `PARENT` lies at 0.807 of all.
    assert_eq!(kept_spans(with(0.81, never), |_| {}, |_| {}), whole);
    assert_eq!(kept_spans(with(0.80, never), |_| {}, |_| {}), [""; 0]);
    assert_eq!(kept_spans(with(0.0, never), |_| {}, mark_failed), whole);
    assert_eq!(
        kept_spans(with(0.0, 1), |_| std::thread::sleep(std::time::Duration::from_millis(2)), |_| {}),
        whole
    );
    assert_eq!(kept_spans(with(1.0, never), mark_routine, |_| {}), [""; 0]);
    assert_eq!(kept_spans(with(1.0, never), mark_routine, mark_failed), whole);
}

#[test]
fn a_proposal_is_kept_with_its_request_and_its_failure_keeps_the_request() {
    let with = |keep_ratio| Telemetry { keep_ratio, slow_ms: 3_600_000, ..Telemetry::default() };
    fn propose(index: Option<u64>) {
        CommandSpan::propose("place_order", current_trace().as_ref()).end(index);
    }
    let whole = ["first", "propose", "request", "second"];
    assert_eq!(kept_spans(with(1.0), |_| propose(Some(7)), |_| {}), whole);
    assert_eq!(kept_spans(with(0.0), |_| propose(Some(7)), |_| {}), [""; 0]);
    assert_eq!(kept_spans(with(0.0), |_| propose(Some(7)), mark_failed), whole);
    assert_eq!(kept_spans(with(0.0), |_| propose(None), |_| {}), whole);
}

#[test]
fn a_value_cannot_forge_a_field_or_a_line() {
    for hostile in ["\",\"forged\":\"1", "}\n{", "\\"] {
        let lines = json("info", || info!(shown = %hostile, plain = hostile, "x"));
        assert_eq!(lines.len(), 1);
        assert_eq!([&lines[0]["shown"], &lines[0]["plain"]], [hostile; 2]);
    }
}

#[test]
fn what_is_redacted_is_in_no_line() {
    let log = || {
        let email = Redacted::new("canary@example.com");
        info!(%email, other = ?email, "mail for {email} queued");
    };
    for format in [LogFormat::Json, LogFormat::Text] {
        let text = written(&settings(format, "trace"), log);
        assert!(text.contains("queued"));
        assert!(!text.contains("canary"), "{text}");
    }
}

#[test]
fn an_endless_text_is_cut() {
    let lines = json("info", || info!(text = "ä".repeat(100_000), "long"));
    assert!(lines[0]["text"].as_str().unwrap().len() < 9_000);
}
