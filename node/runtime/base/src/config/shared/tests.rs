use std::path::Path;

use shop::cluster::SharedConfig;

use super::keys::PLAIN;
use super::{Edit, SECRETS, SharedConfigCopy, adopted, changes, withdrawn};
use crate::config::{Config, ConfigFile, SHIPPED, SecretFile, Source, default_texts};
use crate::secrets::SealKey;

const MAIL: &str = "mail.smtp_url=smtp://a.example mail.smtp_user=ada mail.smtp_password_file=SECRET";
const BUCKET: &str = "backup.s3.url=s3://tea backup.s3.credentials_file=SECRET backup.passphrase_file=SECRET";

fn seal() -> SealKey {
    SealKey::from_bytes([7; 32].into())
}

/// Applies `KEY=VALUE` and, to remove it, `KEY`.
fn edit(stored: &SharedConfig, line: &str) -> Result<SharedConfig, String> {
    let edits = line.split(' ').map(|word| match word.split_once('=') {
        Some((key, secret)) if key.ends_with("_file") => (key, Edit::Secret(secret.as_bytes())),
        Some((key, text)) => (key, Edit::Text(text)),
        None => (word, Edit::Remove),
    });
    Ok(stored.with(&changes(stored, &edits.collect(), &seal()).map_err(|error| error.to_string())?))
}

fn stored(line: &str) -> SharedConfig {
    edit(&SharedConfig::default(), line).unwrap()
}

fn node(file: &str, shared: &SharedConfig) -> Config {
    ConfigFile::parse(file, Path::new("FILE"), []).unwrap().over(shared, Some(&seal())).unwrap()
}

#[test]
fn every_listed_key_names_its_own_field() {
    let known = default_texts().unwrap();
    assert!(PLAIN.iter().all(|key| known.contains_key(*key) && !key.ends_with("_file")));
    for (key, field) in SECRETS {
        let mut config = Config::default();
        *field(&mut config) = Some(SecretFile::new("x"));
        assert_eq!(config.changed_settings().unwrap(), format!("{key} = \"x\"\n"));
    }
}

#[test]
fn a_local_value_wins_unless_it_is_the_default() {
    let shared = stored("backup.keep=3");
    let cases = [
        (SHIPPED, 3, Some(Source::Cluster)),
        ("backup.keep = 5", 5, Some(Source::File)),
        ("cluster.ignore_config = ['backup']", 14, None),
    ];
    for (file, keep, source) in cases {
        let config = node(file, &shared);
        assert_eq!((config.backup.keep, config.sources.keys.get("backup.keep").copied()), (keep, source));
    }
}

#[test]
fn a_shop_that_never_chose_alerts_its_owners_and_a_choice_is_kept() {
    let check = |file: &str, shared: SharedConfig, expect: (bool, bool, u64)| {
        let Config { alerts, telemetry, .. } = node(file, &shared);
        assert_eq!((alerts.owners, alerts.urgent_only, telemetry.notify_after_s), expect, "{shared:?}");
    };
    check("", SharedConfig::default(), (true, true, 30));
    check(SHIPPED, SharedConfig::default(), (true, true, 30));
    check("", stored("alerts.owners=false telemetry.notify_after_s=300"), (false, true, 300));
    check("telemetry.notify_after_s = 120", stored("alerts.urgent_only=false"), (true, false, 120));
    check("cluster.ignore_config = ['alerts']", SharedConfig::default(), (false, false, 30));
}

#[test]
fn a_node_checks_vat_ids_unless_it_is_told_otherwise() {
    let url = |file: &str| node(file, &SharedConfig::default()).tax.vies_url.map(String::from);
    assert_eq!(url(SHIPPED).as_deref(), Some(crate::config::VIES_URL));
    assert_eq!(url("tax.vies_url = 'http://127.0.0.1:9/'").as_deref(), Some("http://127.0.0.1:9/"));
    assert_eq!(url("cluster.ignore_config = ['tax.vies_url']"), None);
    let rehearsal = ConfigFile::parse(SHIPPED, Path::new("FILE"), []).unwrap().for_rehearsal().unwrap();
    assert_eq!(rehearsal.tax.vies_url, None);
}

#[test]
fn a_file_that_relies_on_the_cluster_also_works_without_it() {
    let shared =
        stored("http.public_url=https://a.example http.tls.acme.enabled=true backup.passphrase_file=x");
    let file = "http.tls.redirect_listen = '0.0.0.0:80'\nbackup.directory = '/b'";
    assert!(node(file, &shared).http.tls.redirect_listen.is_some());
    let undone = node(&format!("{file}\ncluster.ignore_config = ['http']"), &shared);
    let rehearsal = ConfigFile::parse(file, Path::new("FILE"), []).unwrap().for_rehearsal().unwrap();
    for config in [undone, rehearsal] {
        assert_eq!(config.http, Config::default().http);
    }
}

#[test]
fn nothing_of_the_machine_can_be_stored() {
    let local = "backup.directory http.listen http.tls.key_file node.seal_key_file outbound.allowed_networks \
                 webhooks.allow_networks http.trusted_proxies payments.stripe.base_url floating.addresses";
    for key in local.split(' ') {
        assert!(
            edit(&SharedConfig::default(), &format!("{key}=x")).unwrap_err().contains("one machine"),
            "{key}"
        );
    }
    let path = [("sms.token_file", Edit::Text("/etc/shadow"))];
    assert!(changes(&SharedConfig::default(), &path.into(), &seal()).is_err());
}

#[test]
fn a_secret_is_used_and_never_shown() {
    let home = tempfile::tempdir().unwrap();
    let shared = stored(MAIL);
    std::fs::create_dir(home.path().join("secrets")).unwrap();
    let copy = SharedConfigCopy::within(home.path());
    copy.update(&edit(&shared, "backup.keep=3").unwrap()).unwrap();
    copy.update(&shared).unwrap();
    let config = node("", &copy.read().unwrap());
    assert_eq!(config.backup.keep, 3, "an earlier revision has replaced the copy");
    assert_eq!(*config.mail.smtp_password_file.as_ref().unwrap().read_line().unwrap(), "SECRET");
    let shown = format!("{config:?} {:?}", config.listing(&seal()).unwrap());
    assert!(!shown.contains("SECRET") && !shown.contains(&format!("{:?}", b"SECRET")), "{shown}");
    assert_eq!(config.changed_settings().unwrap(), "");
}

#[test]
fn a_new_destination_needs_its_secrets_again() {
    let shared = stored(&format!("{MAIL} {BUCKET} backup.s3.endpoint=https://a.example"));
    let moves = [
        ("mail.smtp_url=smtp://b.example", "mail.smtp_password_file"),
        ("mail.smtp_url", "mail.smtp_password_file"),
        ("backup.s3.endpoint backup.passphrase_file=x", "backup.s3.credentials_file"),
        ("backup.s3.url=s3://other backup.s3.credentials_file=x", "backup.passphrase_file"),
    ];
    for (line, secret) in moves {
        assert!(edit(&shared, line).unwrap_err().contains(secret), "{line}");
        edit(&shared, &format!("{line} {secret}=x")).unwrap();
    }
    edit(&shared, "mail.smtp_url=smtp://a.example mail.smtp_user=bo backup.s3").unwrap();
}

#[test]
fn an_account_comes_from_one_source() {
    let shared = stored(&format!("{MAIL} {BUCKET} sms.base_url=https://a.example"));
    let token = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&token, "TOKEN").unwrap();
    let file = format!(
        "mail.smtp_url = 'smtp://b.example'\nbackup.directory = '/b'\n[sms]\naccount = 'A'\nfrom = 'B'\ntoken_file = {:?}",
        token.path()
    );
    let own = node(&file, &shared);
    assert!(own.backup.s3.url.is_none() && own.backup.passphrase_file.is_some());
    let local = ConfigFile::parse(&file, Path::new("FILE"), []).unwrap().local().unwrap();
    let other = node("", &shared.with(&adopted(&shared, &local, &seal()).unwrap()));
    for config in [own, other] {
        assert_eq!(
            (config.mail.smtp_password_file, config.sms.base_url),
            (None, Config::default().sms.base_url)
        );
        assert_eq!(*config.sms.token_file.unwrap().read_line().unwrap(), "TOKEN");
    }
}

#[test]
fn a_restore_brings_back_nothing_that_was_replaced() {
    let staff = "staff_sign_in.issuer=https://a.example staff_sign_in.name=a staff_sign_in.client_id=a \
                 staff_sign_in.client_secret_file=a";
    let then = stored(&format!("{MAIL} {BUCKET} {staff}"));
    let restored = |line| node("", &then.with(&withdrawn(&then, &edit(&then, line).unwrap())));
    assert_eq!(restored("backup.keep=3"), node("", &then));
    let config = restored("backup.passphrase_file=new staff_sign_in.only=true");
    assert_eq!(config.backup, Config::default().backup);
    assert!(config.staff_sign_in.only && config.mail.smtp_url.is_some());
    assert_eq!(restored("mail").mail, Config::default().mail);
}
