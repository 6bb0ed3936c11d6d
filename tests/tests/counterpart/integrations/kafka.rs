//! Four Kafka clients read the feed.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use shopnode_tests::shopctl::shopctl;
use shopnode_tests::{Api, Dev, node, orders, turn, wait};

use super::{PATIENCE, Program, UNLIMITED, buy, feed, insist, kill_leader};

const CLIENTS: [&str; 4] = ["kcat", "confluent-kafka", "kafka-python", "kafkajs"];

/// `KEY` has the password.
fn kcat(address: &str, protocol: &str, arguments: &str) -> Command {
    let settings = format!(
        "printf 'security.protocol={protocol}\\nsasl.mechanism=PLAIN\\nsasl.username=key\\nsasl.password=%s\\n' \"$KEY\""
    );
    let mut command = Command::new("bash");
    command.args(["-c", &format!("exec kcat -F <({settings}) -b {address} -u {arguments}")]);
    command
}

fn consumer(client: &str, address: &str, key: &str, group: Option<&str>) -> Result<Program> {
    let mut command = match (client, group) {
        // Without -E it ends when all of its connections are lost at once.
        ("kcat", Some(group)) => {
            kcat(address, "SASL_PLAINTEXT", &format!("-E -X auto.offset.reset=earliest -G {group} orders"))
        }
        ("kcat", None) => kcat(address, "SASL_PLAINTEXT", "-E -C -t orders"),
        ("kafkajs", _) => {
            let mut command = Command::new("node");
            // It cannot read without a group.
            command.arg(node::counterpart("kafka_consumer.mjs")).args([address, group.unwrap_or("alone")]);
            command
        }
        _ => {
            let mut command = Command::new(node::python()?);
            command.arg(node::counterpart("kafka_consumer.py")).args([client, address]).args(group);
            command
        }
    };
    Program::start(command.env("KEY", key))
}

async fn key_with(admin: &Api, scope: &str) -> Result<String> {
    let wanted = json!({"name": "erp", "scopes": [scope]});
    let client = insist(admin, "/admin/v1/clients", &wanted).await?;
    let path = format!("/admin/v1/clients/{}/keys", client["client_id"].as_str().context("an id")?);
    Ok(insist(admin, &path, &wanted).await?["key"].as_str().context("a key")?.to_owned())
}

/// Waits until each set of consumers has together read the whole topic.
async fn all_read(admin: &Api, readers: &[(String, Vec<Program>)]) -> Result<()> {
    let all = BTreeSet::from_iter(feed(admin, "/admin/v1/topics/orders/events").await?);
    for (name, members) in readers {
        let missing = || all.difference(&members.iter().flat_map(Program::events).collect()).count();
        let errors = || members.iter().map(Program::errors).collect::<String>();
        wait::until(name, PATIENCE, || async { (missing() == 0).then_some(()) })
            .await
            .with_context(|| format!("{name} lacks {} of {} records\n{}", missing(), all.len(), errors()))?;
    }
    Ok(())
}

#[tokio::test]
async fn each_client_reads_all_orders_alone_and_in_a_group_while_the_leader_dies() -> Result<()> {
    turn::busy()?;
    let mut dev = Dev::with_kafka(3, &[UNLIMITED]).await?;
    orders::sell(&dev.admin(), "TEA-01-1", 1_000).await?;
    let key = key_with(&dev.admin(), "events:read").await?;
    let address = Vec::from_iter(dev.file.nodes.iter().map(|node| &*node.kafka)).join(",");
    buy(&dev.admin(), 20).await?;
    let mut readers = Vec::new();
    for client in CLIENTS {
        let start = |group| consumer(client, &address, &key, group);
        readers.push((format!("{client} alone"), vec![start(None)?]));
        readers.push((format!("{client} in a group"), vec![start(Some(client))?, start(Some(client))?]));
    }
    all_read(&dev.admin(), &readers).await?;
    buy(&dev.admin(), 20).await?;
    let (_, admin) = kill_leader(&mut dev).await?;
    buy(&admin, 20).await?;
    all_read(&admin, &readers).await
}

async fn ended(mut program: Program) -> Result<(String, String)> {
    wait::exit(&mut program.child, PATIENCE).await.with_context(|| program.errors())?;
    Ok((program.output(), program.errors()))
}

#[tokio::test]
async fn a_group_continues_from_its_offsets_and_the_port_refuses_the_rest() -> Result<()> {
    let dev = Dev::with_kafka(1, &[UNLIMITED]).await?;
    orders::sell(&dev.admin(), "TEA-01-1", 100).await?;
    buy(&dev.admin(), 2).await?;
    let run = async |key: &str, arguments| {
        ended(Program::start(kcat(&dev.file.kafka, "SASL_PLAINTEXT", arguments).env("KEY", key))?).await
    };
    let key = &dev.file.admin_token;
    let in_group = "-e -X auto.offset.reset=earliest -G erp orders";
    for new_orders in [2, 0] {
        let (output, errors) = run(key, in_group).await?;
        ensure!(output.matches("order.placed").count() == new_orders, "{output}{errors}");
    }
    let mut groups = Command::new(node::python()?);
    groups.arg(node::counterpart("kafka_groups.py")).arg(&dev.file.kafka).env("KEY", key);
    let (output, errors) = ended(Program::start(&mut groups)?).await?;
    ensure!(output == "erp EMPTY\n", "{output}{errors}");
    let listed = shopctl(&[("SHOPNODE_DEV_JSON", &dev.home())], &["group", "list", "--kafka"], "")?.done()?;
    ensure!(listed.contains("erp") && listed.contains("orders"), "{listed}");
    let missing = shopctl(&[("SHOPNODE_DEV_JSON", &dev.home())], &["group", "get", "erp"], "")?;
    ensure!(missing.stderr.contains("--kafka"), "{missing:#?}");
    let (output, errors) = run(&key_with(&dev.admin(), "orders:read").await?, "-C -t orders -e").await?;
    ensure!(output.is_empty() && errors.contains("lacks the scope events:read"), "{output}{errors}");
    let (_, errors) = run(key, "-P -t orders <<<hello").await?;
    ensure!(errors.contains("authorization failed"), "{errors}");
    Ok(())
}

#[tokio::test]
async fn a_consumer_verifies_the_certificate_of_the_shop() -> Result<()> {
    let mut dev = Dev::with_kafka(1, &[UNLIMITED]).await?;
    orders::sell(&dev.admin(), "TEA-01-1", 100).await?;
    buy(&dev.admin(), 1).await?;
    let path = dev.restart_with_https().await?.pem_file;
    let mut command =
        kcat(&dev.file.kafka, "SASL_SSL", &format!("-X ssl.ca.location={path} -C -t orders -e"));
    let (output, errors) = ended(Program::start(command.env("KEY", &dev.file.admin_token))?).await?;
    ensure!(output.contains("order.placed"), "{output}{errors}");
    Ok(())
}
