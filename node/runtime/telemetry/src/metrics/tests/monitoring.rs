//! The files in `packaging/monitoring` name only metrics, labels and pages of help that exist.

use serde_json::Value;

use super::filled;

const ALERTS: &str = include_str!("../../../../../../packaging/monitoring/alerts.yml");
const ALERT_TESTS: &str = include_str!("../../../../../../packaging/monitoring/alerts.test.yml");
const DASHBOARD: &str = include_str!("../../../../../../packaging/monitoring/dashboard.json");
const HELP: &str = include_str!("../../../../../../docs/monitoring.md");

/// Labels that Prometheus adds to each metric.
const ADDED_LABELS: [&str; 2] = ["job", "instance"];

#[test]
fn alerts_name_metrics_that_exist() {
    assert!(expect_known(ALERTS) > 20);
}

#[test]
fn the_dashboard_names_metrics_that_exist() {
    let dashboard: Value = serde_json::from_str(DASHBOARD).unwrap();
    let panels = dashboard["panels"].as_array().unwrap();
    let mut named = 0;
    for panel in panels.iter().filter(|panel| panel["type"] != "row") {
        let queries = panel["targets"].as_array().unwrap();
        assert!(!queries.is_empty(), "{} shows nothing", panel["title"]);
        for query in queries {
            named += expect_known(query["expr"].as_str().unwrap());
        }
    }
    assert!(named > 20);
}

#[test]
fn each_alert_has_help_and_a_test() {
    let alerts: Vec<&str> =
        ALERTS.lines().filter_map(|line| line.trim_start().strip_prefix("- alert: ")).collect();
    assert!(alerts.len() > 10);
    for alert in alerts {
        // GitHub and other readers of Markdown make a heading's anchor from its small letters.
        let page = format!("runbook: /usr/share/doc/shopnode/docs/monitoring.md#{}", alert.to_lowercase());
        assert!(ALERTS.lines().any(|line| line.trim_start() == page), "{alert} names no help");
        let heading = format!("### {alert}");
        let below = HELP.lines().skip_while(|line| *line != heading).skip(1).find(|line| !line.is_empty());
        assert!(
            below.is_some_and(|line| !line.starts_with('#')),
            "docs/monitoring.md has no help for {alert}"
        );
        assert!(ALERT_TESTS.contains(&format!(r#"alertname="{alert}""#)), "{alert} has no test");
    }
}

/// Fails if the node has no metric of a name in `text`, or not with the labels that the text selects by. Returns
/// the number of names.
fn expect_known(text: &str) -> usize {
    let metrics = filled().render().unwrap();
    let is_part_of_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let mut rest = text;
    let mut named = 0;
    while let Some(start) = rest.find(is_part_of_name) {
        rest = &rest[start..];
        let (name, after) = rest.split_at(rest.find(|c: char| !is_part_of_name(c)).unwrap_or(rest.len()));
        rest = after;
        if !name.starts_with("shopnode_") && !name.starts_with("process_") {
            continue;
        }
        named += 1;
        let sample = metrics.lines().find_map(|line| {
            let labels = line.strip_prefix(name)?;
            labels.starts_with(['{', ' ']).then_some(labels)
        });
        let Some(labels) = sample else { panic!("the node has no metric {name}") };
        for label in selected_labels(after) {
            let is_known = ADDED_LABELS.contains(&label) || labels.contains(&format!("{label}=\""));
            assert!(is_known, "{name} has no label {label}");
        }
    }
    named
}

/// Returns the labels in the braces with which `text` begins, if it does.
fn selected_labels(text: &str) -> impl Iterator<Item = &str> {
    let selector = text.strip_prefix('{').and_then(|text| text.split('}').next()).unwrap_or_default();
    selector
        .split(", ")
        .filter_map(|matcher| matcher.split(['=', '!']).next())
        .filter(|label| !label.is_empty())
}
