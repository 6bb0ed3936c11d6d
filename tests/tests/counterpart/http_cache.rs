//! Runs `http-cache-tests`, the suite behind cache-tests.fyi, through a node with the suite's origin as its storefront.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use shopnode_tests::node::counterpart;
use shopnode_tests::{Dev, ports};

/// The required tests that the proxy of `node/edge/proxy/examples` passes.
const LEAST_PASSED: u64 = 154;

#[tokio::test]
async fn the_cache_keeps_its_score() -> Result<()> {
    let modules = std::env::var("SHOPNODE_TEST_NODE_MODULES")
        .context("run `./tests/run counterpart`: it installs the counterparts")?;
    // Node.js finds packages only above the program.
    let home = std::path::Path::new(&modules).parent().context("a folder with node_modules")?;
    let program = home.join("http_cache_check.mjs");
    std::fs::copy(counterpart("http_cache_check.mjs"), &program)?;
    let port = ports::free_port()?;
    let origin = format!("http://127.0.0.1:{port}");
    let dev = Dev::empty_with(&[
        ("SHOPNODE_RATE_LIMIT__ENABLED", "false"),
        ("SHOPNODE_EDGE__UPSTREAM__ADDRESSES", origin.as_str()),
        // The suite drops connections on purpose, many at once.
        ("SHOPNODE_EDGE__UPSTREAM__OUTLIER_FAILURES", "1000"),
        ("SHOPNODE_EDGE__UPSTREAM__FORWARD_CREDENTIALS", "true"),
        // A busy machine is no fault of the cache.
        ("SHOPNODE_EDGE__UPSTREAM__TIMEOUT_MS", "60000"),
        ("SHOPNODE_HTTP__REQUEST_TIMEOUT_MS", "60000"),
    ])
    .await?;
    let proxy = dev.node().http.clone();
    let port = port.to_string();
    let run = move || Command::new("node").arg(program).args([proxy, port]).output();
    let output = tokio::task::spawn_blocking(run).await??;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let result: Value = serde_json::from_slice(&output.stdout)?;
    let required = result["required"].as_u64().context("a number of tests")?;
    let failed = result["failed"].as_array().context("a list of failures")?;
    let passed = required.saturating_sub(failed.len() as u64);
    println!("http-cache-tests: {passed} of {required} required tests pass");
    ensure!(passed >= LEAST_PASSED, "only {passed} of {required} pass: {failed:#?}\n{}", dev.output());
    Ok(())
}
