//! One configuration for all nodes.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use shopnode_tests::backups::{Destination, files_in};
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, wait};

const CHANGES: &str = "/admin/v1/cluster/config/changes";
/// The content of [`Destination::passphrase`], which serves as every secret here.
const SECRET: &str = "correct horse battery staple";

async fn findings_become(cluster: &Cluster, expected: &[&str]) -> Result<()> {
    wait::until(&format!("the findings {expected:?}"), Duration::from_secs(30), || async {
        let found = cluster.admin(0).get("/admin/v1/cluster/findings").await.ok()?.expect(200).ok()?;
        let codes = found["data"].as_array()?.iter().filter_map(|found| found["code"].as_str());
        let codes = codes.filter(|code| code.starts_with("config_") || *code == "restart_pending");
        (Vec::from_iter(codes) == expected).then_some(())
    })
    .await
}

async fn restart(cluster: &mut Cluster, place: usize) -> Result<()> {
    cluster.converged().await?;
    cluster.stop(place).await?;
    cluster.start_again(place)?;
    cluster.ready(place).await
}

async fn has_stripe(cluster: &Cluster, place: usize) -> Result<bool> {
    let stripe = cluster.admin(place).served("/admin/v1/providers/stripe", None).await?.expect(200)?;
    Ok(stripe["overridden"] == json!(["secret_key", "webhook_secret"]))
}

#[test]
fn a_node_s_secrets_reach_all_nodes_and_no_caller() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 1, &[]).await?;
        let secret = Destination::new()?;
        cluster.join().await?;
        let keys = ["SHOPNODE_PAYMENTS__STRIPE__KEY_FILE", "SHOPNODE_PAYMENTS__STRIPE__WEBHOOK_SECRET_FILE"];
        cluster.configure_one(1, &keys.map(|key| (key, secret.passphrase.as_str())));
        restart(&mut cluster, 1).await?;
        findings_become(&cluster, &["config_differs"]).await?;

        let adopted = cluster.shopctl(0, &["config", "adopt", "2"])?.ended(0)?;
        ensure!(
            adopted.stderr.contains("node 1 awaits a restart for payments.stripe.key_file"),
            "{}",
            adopted.stderr
        );
        findings_become(&cluster, &["restart_pending"]).await?;
        let third = cluster.join().await?;
        ensure!(has_stripe(&cluster, third).await? && !has_stripe(&cluster, 0).await?);
        restart(&mut cluster, 0).await?;
        ensure!(has_stripe(&cluster, 0).await?);
        findings_become(&cluster, &[]).await?;

        refuses_wrong_changes(&cluster).await?;
        let audit = cluster.admin(0).served("/admin/v1/audit", None).await?.expect(200)?;
        let mut entries = audit["data"].as_array().into_iter().flatten();
        let entry =
            entries.find(|entry| entry["command"] == "cluster.change_config").context("no audit entry")?;
        for path in ["/admin/v1/cluster/config", &format!("/admin/v1/audit/{}", entry["index"])] {
            let shown = cluster.admin(0).served(path, None).await?.text;
            ensure!(shown.contains("payments.stripe.key_file") && !shown.contains(SECRET), "{shown}");
        }
        cluster.stop(third).await?;
        for file in files_in(&cluster.members[third].data)? {
            ensure!(!String::from_utf8_lossy(&std::fs::read(&file)?).contains(SECRET), "{}", file.display());
        }
        ensure!(!cluster.logs().contains(SECRET));
        Ok(())
    })
}

async fn refuses_wrong_changes(cluster: &Cluster) -> Result<()> {
    let admin = cluster.admin(0);
    let revision = async || -> Result<Value> {
        Ok(admin.served("/admin/v1/cluster/config", None).await?.expect(200)?["revision"].take())
    };
    let before = revision().await?;
    let wrong = [
        (json!({"values": {"backup.keep": "many"}}), "must be an integer"),
        (json!({"values": {"backup.directory": "/tmp"}}), "belongs to one machine"),
        (json!({"values": {"staff_sign_in.only": "true"}}), "requires staff_sign_in.issuer"),
        (json!({"values": {"tax.vies_url": cluster.members[0].url()}}), "no public address"),
        (json!({"secrets": {"payments.stripe.key_file": "pk_test_1"}}), "starts with sk_"),
        (json!({"secrets": {"backup.passphrase_file": "short"}}), "could not start with this change"),
    ];
    for (change, cause) in wrong {
        let refused = admin.served(CHANGES, Some(&change)).await?;
        ensure!(refused.status == 422 && refused.text.contains(cause), "{change}: {}", refused.text);
    }
    cluster.shopctl(0, &["config", "set", "backup.keep=3", "--dry-run"])?.done()?;
    ensure!(revision().await? == before);
    Ok(())
}
