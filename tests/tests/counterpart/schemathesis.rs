//! Sends generated requests for a minute, made from the OpenAPI document. No answer may be a server error, or
//! undocumented.

use std::process::Command;

use anyhow::Result;
use shopnode_tests::node::{counterpart, python};
use shopnode_tests::{Dev, orders, turn};

#[tokio::test]
async fn a_minute_of_generated_requests_finds_nothing() -> Result<()> {
    turn::busy()?;
    let dev = Dev::empty().await?;
    let admin = dev.admin();
    orders::sell(&admin, "TEA-1", 1_000).await?;

    // A slow machine needs more than one minute for this many requests.
    let mut requests = 0;
    let mut seed = 7;
    while requests < 1_000 {
        requests += run_for_a_minute(&dev, seed)?;
        seed += 1;
    }

    let alive = dev.guest().get("/readyz").await?;
    assert_eq!(alive.status, 200, "{}", dev.output());
    // The first is the node's own message, and the second that of Rust's default hook.
    let output = dev.output();
    assert!(!output.contains("panic: ") && !output.contains("panicked"), "{output}");
    Ok(())
}

/// Returns the number of requests.
fn run_for_a_minute(dev: &Dev, seed: u32) -> Result<u64> {
    let report = Command::new(python()?)
        .args(["-m", "schemathesis.cli", "--config-file"])
        .arg(counterpart("schemathesis.toml"))
        .args(["run", &format!("{}/openapi.json", dev.node().http)])
        .args(["--header", &format!("Authorization: Bearer {}", dev.file.admin_token)])
        .args([
            "--checks",
            "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance",
        ])
        .args(["--max-time", "60", "--seed", &seed.to_string(), "--request-timeout", "10", "--no-color"])
        // Hypothesis calls `ast.parse`, which can fail in Python 3.11 when two threads do so (CPython issue 106905).
        .args(["--workers", "1"])
        .args(["--suppress-health-check", "all", "--warnings", "off"])
        .current_dir(dev.dir.path())
        .output()?;
    let told =
        String::from_utf8_lossy(&report.stdout).into_owned() + &String::from_utf8_lossy(&report.stderr);
    assert!(report.status.success(), "{told}");
    // A run without requests would succeed too.
    assert!(generated(&told) >= 100, "{told}");
    Ok(generated(&told))
}

/// Returns the number in the report's line `N generated, M passed`.
fn generated(report: &str) -> u64 {
    let count = |line: &str| line.split_once(" generated")?.0.trim().parse().ok();
    report.lines().find_map(count).unwrap_or(0)
}
