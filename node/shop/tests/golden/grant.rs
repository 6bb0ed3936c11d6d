use shop::Timestamp;
use shop::ids::{ClientId, CustomerId, GrantId, StaffId};
use shop::oauth::{
    AddIdTokenKey, AnswerDevice, App, Audience, Consent, CreateApp, DeviceAnswer, DeviceRequest, EndGrant,
    Event, ForgetApp, Grant, IdTokenKey, MisuseNotice, OpenGrant, Outcome, Person, RedeemDevice,
    RequestDevice, RetireIdTokenKey, RotateGrant, SetApp,
};
use shop::user::{CreateClient, Scope, Scopes};

use crate::{check, command, event, part, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const ID: GrantId = GrantId([1; 16]);
const CLIENT: ClientId = ClientId([2; 16]);
const CUSTOMER: Person = Person::Customer(CustomerId([3; 16]));
const STAFF: Person = Person::Staff(StaffId([4; 16]));

#[test]
fn grant() {
    let scopes = Scopes::of(&[Scope::OpenId, Scope::OfflineAccess]);
    let app = App {
        redirect_uris: vec!["https://app.example/cb".into()],
        post_logout_redirect_uris: vec!["https://app.example/bye".into()],
        is_public: false,
        is_own: true,
        audience: Audience::Customers,
        requires_pkce: true,
    };
    let grant = Grant {
        person: CUSTOMER,
        client: CLIENT,
        scopes,
        signed_in_at: AT,
        number: 7,
        refreshed_at: AT,
        expires_at: AT,
        ended_at: None,
    };
    let allowed = DeviceAnswer::Allowed { person: STAFF, signed_in_at: AT };
    let request = DeviceRequest { client: CLIENT, scopes, code: [5; 32], answer: Some(allowed) };
    let key = IdTokenKey {
        modulus: vec![6; 3],
        exponent: vec![1, 0, 1],
        sealed_private_key: vec![7; 3],
        created_at: AT,
        retired_at: Some(AT),
    };
    let client = CreateClient { name: "app".into(), scopes, secret_hash: "$argon2id$x".into() };
    let golden = vec![
        command(CreateApp { client, app: app.clone() }),
        command(SetApp { client: CLIENT, app: App { audience: Audience::Staff, ..app.clone() } }),
        command(OpenGrant {
            id: ID,
            person: CUSTOMER,
            client: CLIENT,
            scopes,
            signed_in_at: AT,
            has_agreed: true,
        }),
        command(RotateGrant { id: ID, client: CLIENT, number: 300 }),
        command(EndGrant { id: ID, client: CLIENT }),
        command(ForgetApp { person: STAFF, client: CLIENT }),
        command(RequestDevice { client: CLIENT, scopes, code: [5; 32] }),
        command(AnswerDevice { code: [5; 32], answer: allowed }),
        part(
            "command grant.answer_device refused",
            &shop::Command::from(AnswerDevice { code: [5; 32], answer: DeviceAnswer::Refused }),
        ),
        command(RedeemDevice { id: ID, client: CLIENT }),
        command(AddIdTokenKey {
            key_id: "k1".into(),
            modulus: vec![6; 3],
            exponent: vec![1, 0, 1],
            sealed_private_key: vec![7; 3],
        }),
        command(RetireIdTokenKey { key_id: "k1".into() }),
        event(shop::Event::Grant(Event::AppChanged { client: CLIENT })),
        event(shop::Event::Grant(Event::GrantMisused { grant: ID, client: CLIENT, person: CUSTOMER })),
        part("outcome granted", &shop::Outcome::from(Outcome::Granted { id: ID, grant: grant.clone() })),
        part("outcome misused", &shop::Outcome::from(Outcome::Misused)),
        part("outcome device waits", &shop::Outcome::from(Outcome::DeviceWaits { id: ID })),
        value("App", &app),
        value("Grant", &grant),
        value("Grant ended", &Grant { ended_at: Some(AT), ..grant.clone() }),
        value("Consent", &Consent { scopes, given_at: AT }),
        value("DeviceRequest", &request),
        value("IdTokenKey", &key),
        // The value of the index by code.
        value("GrantId", &ID),
        value("MisuseNotice", &MisuseNotice { person: CUSTOMER, client: CLIENT, expires_at: AT }),
    ];
    check("grant", golden);
}
