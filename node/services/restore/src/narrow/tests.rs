use std::sync::Arc;

use shop::ids::{StaffId, WebhookId};
use shop::providers::{self, MailSecurity, MailServer, SetMailServer, SetStripe};
use shop::settings::{Settings, SettingsTable, UpdateSettings};
use shop::storefront::{Access, Storefront, StorefrontSettings, StorefrontTable, UpdateStorefront};
use shop::user::Scopes;
use shop::webhook::{self, RotateWebhookSecret, UpdateWebhook};
use shop::{Command, Private, Timestamp, oauth, staff};
use shopnode_base::terms::STORE;
use storage::{MemoryEngine, Store, Table};

use super::{narrow, still_holds};
use crate::change;

pub const ADA: StaffId = StaffId([1; 16]);
pub const HOOK: WebhookId = WebhookId([2; 16]);
pub const AT: Timestamp = Timestamp::from_millis(1);
const AGE_MILLIS: u64 = 1_000;

pub struct State(pub Store);

impl State {
    pub fn empty() -> Self {
        Self(Store::open(Arc::new(MemoryEngine::new())).unwrap())
    }

    pub fn with<T: Table>(self, key: T::Key, value: T::Value) -> Self {
        change(&self.0, |tx| tx.put::<T>(&key, &value)).unwrap();
        self
    }

    #[track_caller]
    fn check<C: Into<Command>>(&self, later: C, expected: Option<C>) {
        let narrowed = narrow(later.into(), AGE_MILLIS, &self.0.view().in_scope(STORE)).unwrap();
        assert_eq!(narrowed, expected.map(Into::<Command>::into));
    }
}

pub fn role(scopes: &str) -> staff::Role {
    staff::Role { scopes: scopes.parse().unwrap(), updated_at: AT }
}

pub fn put_role(name: &str, scopes: &str) -> staff::PutRole {
    staff::PutRole { by: Scopes::EVERY, name: name.into(), scopes: role(scopes).scopes }
}

pub fn assign(role: &str) -> staff::AssignRole {
    staff::AssignRole { by: Scopes::EVERY, id: ADA, role: role.into() }
}

pub fn member(role: &str) -> staff::Member {
    staff::Member {
        personal: Private(staff::Personal { email: "ada@example.com".into(), name: None }),
        role: role.into(),
        invited_at: AT,
        joined_at: None,
        disabled_at: None,
        invitation: None,
        credentials: None,
    }
}

pub fn endpoint(secret: u8) -> webhook::Endpoint {
    webhook::Endpoint {
        url: "https://example.com/old".into(),
        events: vec!["order.*".into(), "dispute.*".into()],
        description: String::new(),
        is_enabled: true,
        sealed_secret: vec![secret],
        previous_secret: None,
        revision: 1,
        header: None,
    }
}

pub fn rotate(secret: u8, overlap_millis: u64) -> RotateWebhookSecret {
    RotateWebhookSecret { id: HOOK, sealed_secret: vec![secret], overlap_millis }
}

#[test]
fn staff_lose_rights_and_gain_none() {
    let state = State::empty()
        .with::<staff::Members>(ADA, member("packer"))
        .with::<staff::Roles>("packer".into(), role("orders:read stock:read"))
        .with::<staff::Roles>("fewer".into(), role("orders:read"))
        .with::<staff::Roles>("others".into(), role("catalog:read"));
    let standing = |is_disabled| staff::SetStanding { by: Scopes::EVERY, id: ADA, is_disabled };
    state.check(standing(false), None);
    state.check(standing(true), Some(standing(true)));
    state.check(assign(staff::OWNER), None);
    state.check(assign("fewer"), Some(assign("fewer")));
    state.check::<Command>(assign("others").into(), Some(standing(true).into()));
    state.check(put_role("fewer", "orders:read stock:read"), None);
    state.check(put_role("new", "stock:read"), Some(put_role("new", "stock:read")));
    let limit = |minor| staff::SetRefundLimit { minor };
    state.check(limit(i64::MAX), None);
    state.check(limit(0), Some(limit(0)));
    let reset =
        |byte, mail| staff::ResetMember { by: Scopes::EVERY, id: ADA, secret_sha256: [byte; 32], mail };
    state.check(reset(0, Some(vec![1])), Some(reset(255, None)));
}

#[test]
fn an_endpoint_gets_fewer_events_or_is_disabled() {
    let state = State::empty().with::<webhook::Endpoints>(HOOK, endpoint(1));
    let same = || UpdateWebhook {
        id: HOOK,
        if_revision: None,
        url: None,
        events: None,
        description: None,
        is_enabled: None,
        header: None,
    };
    let events =
        |names: &str| UpdateWebhook { events: Some(names.split(' ').map(String::from).collect()), ..same() };
    let enabled = |is_enabled| UpdateWebhook { is_enabled: Some(is_enabled), ..same() };
    let no_header = || UpdateWebhook { header: Some(None), ..same() };
    state.check(enabled(true), None);
    state.check(enabled(false), Some(enabled(false)));
    state.check(events("order.* dispute.* stock.*"), None);
    state.check(events("order.*"), Some(events("order.*")));
    state.check(events("order.placed"), Some(events("order.placed")));
    state.check(events("*"), None);
    state.check(events("stock.*"), Some(enabled(false)));
    state.check(no_header(), Some(no_header()));
    state.check(
        UpdateWebhook { url: Some("https://example.com/new".into()), ..no_header() },
        Some(enabled(false)),
    );
    state.check(rotate(2, AGE_MILLIS + 5), Some(rotate(2, 5)));
    state.check(rotate(1, 0), None);
}

#[test]
fn a_provider_gets_a_new_secret_but_no_other_account() {
    let account = |id: &str, key| {
        let account = providers::StripeAccount { id: id.into(), name: None, is_live: true };
        Some(providers::StripeConnection {
            account,
            sealed_key: vec![key],
            sealed_webhook_secret: None,
            publishable_key: None,
        })
    };
    let server = |host: &str, password| {
        Some(MailServer {
            host: host.into(),
            port: 465,
            security: MailSecurity::Tls,
            user: None,
            sealed_password: Some(vec![password]),
        })
    };
    let state = State::empty()
        .with::<providers::StripeTable>(
            (),
            providers::StripeRecord { connection: account("ours", 1), updated_at: AT, revision: 3 },
        )
        .with::<providers::MailServerTable>(
            (),
            providers::MailServerRecord { server: server("ours", 1), updated_at: AT, revision: 3 },
        );
    let stripe = |if_revision, connection| SetStripe { if_revision, connection, is_overridden: false };
    state.check(stripe(9, account("ours", 2)), Some(stripe(3, account("ours", 2))));
    state.check(stripe(9, account("theirs", 2)), None);
    state.check(stripe(9, None), Some(stripe(3, None)));
    let mail = |if_revision, server| SetMailServer { if_revision, server };
    state.check(mail(9, server("ours", 2)), Some(mail(3, server("ours", 2))));
    state.check(mail(9, server("theirs", 2)), None);
    state.check(mail(9, None), Some(mail(3, None)));
}

#[test]
fn a_connection_gets_a_new_secret_or_is_no_longer_offered() {
    let name = || "pay".parse().unwrap();
    let connection = |id: &str, secret: u8, is_offered: bool| {
        let account = providers::Account { id: id.into(), name: None, is_live: true };
        providers::Connection {
            sealed: vec![secret],
            is_offered,
            ..providers::Connection::new(name(), "extension", "Pay", account)
        }
    };
    let set = |id, secret, is_offered| {
        Command::from(providers::SetConnection {
            if_revision: None,
            connection: Box::new(connection(id, secret, is_offered)),
        })
    };
    let state = |is_offered| {
        State::empty().with::<providers::ConnectionTable>("pay".into(), connection("ours", 1, is_offered))
    };
    state(false).check(set("ours", 2, true), Some(set("ours", 2, false)));
    state(true).check(set("theirs", 2, true), Some(set("ours", 1, false)));
    state(true).check(providers::RemoveConnection { name: name() }.into(), Some(set("ours", 1, false)));
    State::empty().check(set("ours", 1, true), None);
}

#[test]
fn an_app_keeps_only_what_both_versions_allow() {
    let set = |uris: &str, is_trusted: bool| {
        let uris = Vec::from_iter(uris.split(' ').map(String::from));
        let app = oauth::App {
            redirect_uris: uris.clone(),
            post_logout_redirect_uris: uris,
            is_public: is_trusted,
            is_own: is_trusted,
            audience: oauth::Audience::Staff,
            requires_pkce: !is_trusted,
        };
        oauth::SetApp { client: oauth::SHOPCTL, app }
    };
    let state = |is_trusted| State::empty().with::<oauth::Apps>(oauth::SHOPCTL, set("a b", is_trusted).app);
    state(true).check(set("b c", false), Some(set("b", false)));
    state(false).check(set("a b c", true), None);
}

#[test]
fn a_service_is_removed_again_but_never_added() {
    use shop::storefront::{Purpose, Service, ServiceKind, Services, ServicesTable, SetServices};
    let service = |name: &str| Service {
        kind: ServiceKind::Custom,
        id: None,
        name: name.into(),
        purpose: Purpose::Functional,
        script: None,
        hosts: Vec::new(),
    };
    let set = |names: &str| SetServices { if_revision: None, list: names.split(' ').map(service).collect() };
    let state =
        State::empty().with::<ServicesTable>((), Services { list: set("a b").list, ..Services::default() });
    state.check(set("b c"), Some(set("b")));
    state.check(set("a b c"), None);
}

#[test]
fn a_storefront_is_closed_again_but_never_opened() {
    let settings = |access| StorefrontSettings { access, ..StorefrontSettings::default() };
    let state = |access, password| {
        State::empty().with::<StorefrontTable>(
            (),
            Storefront { settings: settings(access), password, ..Storefront::default() },
        )
    };
    let update = |access, password| UpdateStorefront {
        if_revision: None,
        settings: Box::new(settings(access)),
        password,
    };
    let old = Some([1; 32]);
    let new = Some([2; 32]);
    let closed = || update(Access::Password, new);
    state(Access::Open, None).check(closed(), Some(closed()));
    state(Access::Open, new).check(closed(), Some(closed()));
    state(Access::Off, None).check(closed(), None);
    state(Access::Password, old).check(update(Access::Open, new), Some(closed()));
    state(Access::Password, old).check(update(Access::Open, old), None);
}

#[test]
fn what_was_given_back_is_not_taken_again() {
    let state = State::empty()
        .with::<staff::Members>(ADA, member("packer"))
        .with::<webhook::Endpoints>(HOOK, endpoint(1));
    let view = state.0.view().in_scope(STORE);
    let pause = UpdateWebhook {
        id: HOOK,
        if_revision: None,
        url: None,
        events: Some(vec!["order.placed".into()]),
        description: None,
        is_enabled: Some(false),
        header: None,
    };
    let disable = staff::SetStanding { by: Scopes::EVERY, id: ADA, is_disabled: true };
    for mut command in [Command::from(pause), disable.into(), staff::SetRefundLimit { minor: 0 }.into()] {
        assert!(narrow(command.clone(), 0, &view).unwrap().is_some());
        if still_holds(&mut command, &view, &view).unwrap() {
            state.check(command, None);
        }
    }
}

#[test]
fn a_restore_anonymizes_no_sooner_than_either_period() {
    let with = |days| Settings { anonymize_unpaid_after_days: days, ..Settings::default() };
    let update = |days| UpdateSettings { if_revision: None, settings: with(days) };
    let state = State::empty().with::<SettingsTable>((), with(Some(90)));
    state.check(update(Some(30)), None);
    state.check(update(Some(365)), Some(update(Some(365))));
    state.check(update(None), Some(update(None)));
    State::empty().check(update(Some(30)), None);
    state.check(shop::order::AnonymizeOrders { orders: Vec::new() }, None);
}
