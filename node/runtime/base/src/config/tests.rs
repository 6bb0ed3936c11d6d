use std::path::Path;
use std::time::Duration;

use super::{Config, ConfigError, LogFormat, RaftProfile, SHIPPED, document::known_keys};

fn load(text: &str, variables: &[(&str, &str)]) -> Result<Config, ConfigError> {
    let variables = variables.iter().map(|(name, value)| (String::from(*name), String::from(*value)));
    Config::parse(text, Path::new("shop.toml"), variables)
}

/// Checks that the text is rejected, and that the message contains each text of `expect`.
fn refused(text: &str, variables: &[(&str, &str)], expect: &[&str]) {
    let message = load(text, variables).expect_err(text).to_string();
    for part in expect {
        assert!(message.contains(part), "{part:?} is not in: {message}");
    }
}

#[test]
fn the_shipped_file_holds_exactly_the_defaults() {
    assert_eq!(load(SHIPPED, &[]).unwrap(), Config::default());
    assert_eq!(load("", &[]).unwrap(), Config::default());
}

#[test]
fn the_shipped_file_sets_and_explains_every_key() {
    let shipped: toml::Table = SHIPPED.parse().unwrap();
    for key in known_keys().unwrap().keys() {
        let (section, name) = key.rsplit_once('.').unwrap();
        let table = section.split('.').fold(&shipped, |table, part| table[part].as_table().unwrap());
        assert!(table.contains_key(name), "{key} is missing");

        let heading = format!("\n[{section}]\n");
        let start = SHIPPED.find(&heading).unwrap() + heading.len();
        let body = &SHIPPED[start..];
        let body = &body[..body.find("\n[").unwrap_or(body.len())];
        // A comment may explain a group of keys, so it reaches up to the next blank line.
        let explained = body
            .split("\n\n")
            .find(|group| group.lines().any(|line| line.starts_with(&format!("{name} ="))))
            .is_some_and(|group| group.trim_start().starts_with('#'));
        assert!(explained, "{key} has no comment above it");
    }
}

#[test]
fn an_unknown_key_is_told_with_its_line_and_the_nearest_name() {
    refused(
        "[http]\nlisten = \"127.0.0.1:1\"\n\n[htpp]\nlisten = \"127.0.0.1:2\"\n",
        &[],
        &["shop.toml:5: unknown key `htpp.listen`, did you mean `http.listen`?"],
    );
    refused("[rate_limit.order]\nper_minut = 1\n", &[], &["shop.toml:2", "rate_limit.order.per_minute"]);
    refused("qqq = 1\n", &[], &["shop.toml:1: unknown key `qqq`"]);
    // One error reports all unknown keys.
    refused("[mail]\nform = \"\"\n[raft]\nprofil = \"lan\"\n", &[], &["`mail.from`", "`raft.profile`"]);
}

/// Files from editors and shells of Windows, from word processors, and with text copied from web pages.
#[test]
fn a_file_is_read_however_it_is_saved_or_refused_with_its_cause() {
    let text = "# Käse & Tee\r\n[cluster]\r\nname = \"Käse\" \r\n";
    let utf16 = |unit: fn(u16) -> [u8; 2]| -> Vec<u8> {
        "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(unit).collect()
    };
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("shop.toml");
    let load = |content: &[u8]| {
        std::fs::write(&file, content).unwrap();
        Config::load(&file, [])
    };
    let marked = ["\u{feff}", text].concat();
    for content in [text.as_bytes(), marked.as_bytes(), &utf16(u16::to_le_bytes), &utf16(u16::to_be_bytes)] {
        assert_eq!(load(content).unwrap().cluster.name, "Käse", "{content:?}");
    }
    let check = |content: &[u8], expect: &[&str]| {
        let message = load(content).unwrap_err().to_string();
        assert!(message.contains("shop.toml"), "{message}");
        for part in expect {
            assert!(message.contains(part), "{part:?} is not in: {message}");
        }
    };
    check(b"[cluster]\nname = \"K\xe4se\"\n", &["line 2", "save the file as UTF-8"]);
    check("[cluster]\nname = “Tea”\n".as_bytes(), &["line 2", "`“`", "replace it with a plain \""]);
    check("[cluster]\nname\u{a0}= \"Tea\"\n".as_bytes(), &["line 2", "replace it with a plain space"]);
    check("[HTTP]\nLISTEN = \"127.0.0.1:1\"\n".as_bytes(), &["shop.toml:2", "did you mean `http.listen`?"]);
}

#[test]
fn a_wrong_type_is_told_with_key_and_line() {
    refused("\n[http]\nconnections = \"many\"\n", &[], &["shop.toml:3: `http.connections`", "string"]);
    refused("[http]\nlisten = { port = 1 }\n", &[], &["shop.toml", "`http.listen`"]);
    refused("http = 1\n", &[], &["shop.toml:1: `http`"]);
    refused("[raft]\nprofile = \"lann\"\n", &[], &["`raft.profile`", "`lan`"]);
    refused("[http]\ntrusted_proxies = [\"10.0.0.0/99\"]\n", &[], &["shop.toml:2", "10.0.0.0/99"]);
    refused("[http\n", &[], &["not valid TOML"]);
}

#[test]
fn a_value_out_of_range_is_told_with_what_is_allowed() {
    refused(
        "[http]\nbody_limit_bytes = 1\nheader_limit_count = 5000\n",
        &[],
        &[
            "shop.toml:2: `http.body_limit_bytes` is 1, but must be from 1024 to 16777216",
            "shop.toml:3: `http.header_limit_count` is 5000",
        ],
    );
    refused("[telemetry]\nsample_ratio = 1.5\n", &[], &["must be from 0 to 1"]);
    refused("[telemetry]\nlog_filter = \"shopnode=loud\"\n", &[], &["`telemetry.log_filter`"]);
    refused("[payments.sandbox]\nenabled = true\n", &[], &["payments.sandbox.base_url", "key_file"]);
    refused("[payments.stripe]\nkey_file = \"k\"\n", &[], &["payments.stripe.webhook_secret_file"]);
    refused(
        "[payments.stripe]\nbase_url = \"https://key@api.stripe.com\"\n",
        &[],
        &["secrets belong in a file"],
    );
    refused("[mail]\nsmtp_url = \"http://mail\"\n", &[], &["smtp://HOST:PORT"]);
    refused(
        "[mail]\nsmtp_user = \"shop\"\nsmtp_password_file = \"p\"\nsmtp_tls = \"none\"\n",
        &[],
        &["plain text"],
    );
    let oauth = "[mail.oauth]\ntoken_url = \"https://login.example/token\"\n";
    refused(oauth, &[], &["`mail.smtp_user`", "`mail.oauth.client_id`", "`mail.oauth.client_secret_file`"]);
    refused(&format!("[mail]\nsmtp_password_file = \"p\"\n{oauth}"), &[], &["`mail.smtp_password_file`"]);
    refused(&oauth.replace("https", "http"), &[], &["`mail.oauth.token_url`", "https://"]);
    refused("[mail.oauth]\nclient_id = \"app\"\n", &[], &["`mail.oauth.token_url`"]);
    refused("[mail]\nfrom = \"nobody\"\n", &[], &["`mail.from`"]);
    refused("[mail]\nhello_name = \"a b\"\n", &[], &["`mail.hello_name`", "[192.0.2.1]"]);
    refused("[sms]\naccount = \"AC1\"\n", &[], &["sms.token_file", "sms.messaging_service"]);
    refused("[sms]\ntoken_file = \"t\"\n", &[], &["`sms.account`"]);
    refused(
        "[sms]\naccount = \"AC/1\"\ntoken_file = \"t\"\nfrom = \"x\"\nbase_url = \"\"\n",
        &[],
        &["an account id", "`sms.base_url`"],
    );
    let both = "[sms]\naccount = \"A\"\ntoken_file = \"t\"\nfrom = \"x\"\nmessaging_service = \"y\"\n";
    refused(both, &[], &["but not both"]);
    refused("[sms]\ntimeout_ms = 60000\nfrm = \"x\"\n", &[], &["`sms.from`"]);
    refused("[sms]\ntimeout_ms = 60000\n", &[], &["must be from 100 to 30000"]);
}

#[test]
fn the_environment_has_the_last_word() {
    let config = load(
        "[http]\nlisten = \"127.0.0.1:1\"\n[telemetry]\notlp_endpoint = \"http://collector:4318\"\n",
        &[
            ("SHOPNODE_HTTP__LISTEN", "[::1]:9"),
            ("SHOPNODE_HTTP__TRUSTED_PROXIES", "10.0.0.0/8, 192.0.2.1"),
            ("SHOPNODE_TELEMETRY__OTLP_ENDPOINT", ""),
            ("SHOPNODE_TELEMETRY__LOG_FORMAT", "json"),
            ("SHOPNODE_TELEMETRY__SAMPLE_RATIO", "0.25"),
            ("SHOPNODE_RATE_LIMIT__ORDER__BURST", "3"),
            ("SHOPNODE_WORKERS__ENABLED", "false"),
            ("SHOPNODE_RAFT__PROFILE", "fast"),
            ("SHOPNODE_PORT", "tcp://10.0.0.1:80"),
            ("PATH", "/bin"),
        ],
    )
    .unwrap();
    assert_eq!(config.http.listen, "[::1]:9".parse().unwrap());
    assert_eq!(config.http.trusted_proxies.len(), 2);
    assert_eq!(config.telemetry.otlp_endpoint, None);
    assert_eq!(config.telemetry.log_format, LogFormat::Json);
    assert!((config.telemetry.sample_ratio - 0.25).abs() < f64::EPSILON);
    assert_eq!(config.rate_limit.order.burst, 3);
    assert!(!config.workers.enabled);
    assert_eq!(config.raft.profile, RaftProfile::Fast);
}

#[test]
fn a_variable_that_sets_nothing_is_refused() {
    refused(
        "",
        &[("SHOPNODE_HTPP__LISTEN", "127.0.0.1:1")],
        &["environment variable SHOPNODE_HTPP__LISTEN", "SHOPNODE_HTTP__LISTEN"],
    );
    refused("", &[("SHOPNODE_HTTP__CONNECTIONS", "many")], &["must be an integer"]);
    refused(
        "",
        &[("SHOPNODE_HTTP__CONNECTIONS", "0")],
        &[
            "environment variable SHOPNODE_HTTP__CONNECTIONS: `http.connections` is 0, but must be from 1 to 65536",
        ],
    );
}

#[test]
fn a_file_that_is_not_there_is_an_error() {
    let error = Config::load(Path::new("/no/such/shop.toml"), []).unwrap_err();
    assert_eq!(error.code(), "config_unreadable");
    assert!(error.to_string().contains("/no/such/shop.toml"));
}

#[test]
fn the_console_s_host_is_another_name_and_is_in_the_certificate() {
    let with =
        |url: &str| format!("[http]\npublic_url = \"https://shop.example\"\nconsole_url = \"{url}\"\n");
    let http = load(&with("https://Admin.shop.example/"), &[]).unwrap().http;
    assert_eq!(http.console_base(), "https://admin.shop.example");
    assert_eq!(http.certificate_names(), ["admin.shop.example", "shop.example"]);
    refused(&with("https://shop.example:8443"), &[], &["must have another host name"]);
    refused(&with("http://admin.shop.example"), &[], &["must start with https://"]);
    refused(&with("https://admin.shop.example/console"), &[], &["without a path"]);
    refused(&with("https://a.example").replace("public_url", "#"), &[], &["requires http.public_url"]);
}

#[test]
fn the_public_url_has_no_slash_at_its_end() {
    let config = load("[http]\npublic_url = \"https://shop.example/\"\n", &[]).unwrap();
    assert_eq!(config.http.public_base(), "https://shop.example");
    assert_eq!(Config::default().http.public_base(), "http://127.0.0.1:8080");
    assert!(Duration::from_millis(config.http.drain_timeout_ms) <= Duration::from_secs(10));
}

#[test]
fn a_provider_is_named_whole_and_alone_only_when_there_is_one() {
    let staff = "[staff_sign_in]\nissuer = \"https://id.example\"\nonly = true\n";
    let named = "name = \"Example\"\nclient_id = \"shop\"\nclient_secret_file = \"s\"\n";
    let config = load(&format!("{staff}{named}"), &[]).unwrap();
    assert!(config.staff_sign_in.only && config.sign_in.issuer.is_none());
    refused(staff, &[], &["`staff_sign_in.client_id` is required when staff_sign_in.issuer is set"]);
    let customers = staff.replace("staff_", "").replace("only = true\n", "");
    refused(&customers, &[], &["`sign_in.name` is required when sign_in.issuer is set"]);
    refused("[staff_sign_in]\nonly = true\n", &[], &["`staff_sign_in.only` requires staff_sign_in.issuer"]);
}

#[test]
fn tls_needs_both_files_and_an_https_address() {
    let files = "certificate_file = \"c\"\nkey_file = \"k\"\n";
    let config = load(&format!("[http]\nlisten = \"[::1]:9\"\n[http.tls]\n{files}"), &[]).unwrap();
    assert_eq!(config.http.public_base(), "https://[::1]:9");
    let whole = format!(
        "[http]\npublic_url = \"https://shop.example\"\n[http.tls]\n{files}redirect_listen = \"[::]:80\"\n"
    );
    assert!(load(&whole, &[]).unwrap().http.is_tls());
    let plain = whole.replace("https:", "http:");
    refused(&plain, &[], &["shop.toml:2: `http.public_url` must start with https://, because http.tls"]);
    let nowhere = whole.replace("public_url", "#");
    refused(&nowhere, &[], &["shop.toml:6: `http.tls.redirect_listen` requires http.public_url"]);
    refused("[http.tls]\ncertificate_file = \"c\"\n", &[], &["shop.toml:2", "requires http.tls.key_file"]);
    refused("[http.tls]\nkey_file = \"k\"\n", &[], &["shop.toml:2", "requires http.tls.certificate_file"]);
    refused("[http.tls]\nredirect_listen = \"[::]:80\"\n", &[], &["requires http.tls.certificate_file"]);
    refused("[http.tls]\nhsts_max_age_s = 99000000\n", &[], &["must be from 0 to 63072000"]);
}

#[test]
fn a_certificate_comes_from_files_or_from_an_authority() {
    let acme = "[http]\npublic_url = \"https://shop.example\"\n[http.tls.acme]\nenabled = true\n";
    let config = load(acme, &[]).unwrap();
    assert!(config.http.is_tls());
    assert_eq!(config.http.tls.acme.ordered_names(config.http.public_url.as_ref()), ["shop.example"]);
    let files = "[http.tls]\ncertificate_file = \"c\"\nkey_file = \"k\"\n";
    refused(
        &format!("{acme}{files}"),
        &[],
        &["shop.toml:4: `http.tls.acme.enabled`", "set only one of the two"],
    );
    refused(
        &acme.replace("https:", "http:"),
        &[],
        &["`http.tls.acme.enabled` requires an https URL in http.public_url"],
    );
    refused(&acme.replace("public_url", "#"), &[], &["requires an https URL in http.public_url"]);
    refused(&acme.replace("shop.example", "192.0.2.1"), &[], &["CAs issue certificates for host names"]);
    let with = |line: &str| format!("{acme}{line}\n");
    refused(
        &with("names = [\"www.shop.example\"]"),
        &[],
        &["must include shop.example, the host of http.public_url"],
    );
    refused(
        &with("names = [\"shop.example\", \"*.shop.example\"]"),
        &[],
        &["wildcards", "use certificate files"],
    );
    refused(&with("directory_url = \"http://127.0.0.1:14000/dir\""), &[], &["must start with https://"]);
    refused(&with("directory_url = \"\""), &[], &["requires http.tls.acme.directory_url"]);
    refused(&with("contact = \"Ada\""), &[], &["must be an email address"]);
    refused(&with("challenge = \"dns-01\""), &[], &["shop.toml:5", "expected http-01 or tls-alpn-01"]);
    let whole = with(
        "challenge = \"tls-alpn-01\"\ncontact = \"ada@shop.example\"\n[http.tls]\nredirect_listen = \"[::]:80\"",
    );
    assert_eq!(load(&whole, &[]).unwrap().http.tls.acme.challenge(true).as_str(), "tls-alpn-01");
}
