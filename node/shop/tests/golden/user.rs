use shop::ids::{AccountMailId, ApiKeyId, ClientId, CustomerId, OrderId, SessionId};
use shop::lease::Fence;
use shop::user::{
    AccountMail, AddSigningKey, Address, ApiKey, ChangeEmail, Client, CreateApiKey, CreateClient,
    CreateCustomer, Customer, EmailChange, EndSessions, EraseCustomer, Event, LinkAccount, Outcome,
    OutsideAccount, Personal, RemoveSigningKey, ReportAccountMails, RequestSignInCode, RetireSigningKey,
    RevokeApiKey, RevokeClient, Scope, Scopes, Session, SignIn, SignInCode, SignInWithAccount, SigningKey,
    TrimAccounts, UndoEmailChange, UnlinkAccount, UpdateCustomer, WhichSessions,
};
use shop::{Private, Timestamp};

use crate::{check, command, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const CUSTOMER: CustomerId = CustomerId([1; 16]);
const CLIENT: ClientId = ClientId([2; 16]);
const KEY: ApiKeyId = ApiKeyId([3; 16]);
const SESSION: SessionId = SessionId([9; 16]);

fn personal() -> Private<Personal> {
    let address = Address {
        name: "Ada".into(),
        line1: "1 Main St".into(),
        line2: None,
        city: "Berlin".into(),
        region: Some("BE".into()),
        postal_code: Some("10115".into()),
        country: "DE".into(),
        phone: None,
        company: None,
        district: None,
    };
    Private(Personal {
        email: "ada@example.com".into(),
        name: Some("Ada".into()),
        phone: Some("+49 30 1".into()),
        addresses: vec![address],
        details: Default::default(),
        internal: Default::default(),
        terms: Default::default(),
    })
}

#[test]
fn user() {
    let scopes = Scopes::of(&[Scope::OrdersPlace, Scope::CatalogRead]);
    let customer = Customer {
        owner: Some(CLIENT),
        created_at: AT,
        updated_at: AT,
        erased_at: None,
        revision: 1,
        personal: Some(personal()),
    };
    let erased = Customer { erased_at: Some(AT), personal: None, ..customer.clone() };
    let client = Client {
        name: "storefront".into(),
        scopes,
        secret_hash: "$argon2id$x".into(),
        keys: vec![KEY],
        created_at: AT,
        revoked_at: None,
        api_version: None,
    };
    let key = ApiKey {
        name: "nightly".into(),
        client: Some(CLIENT),
        secret_sha256: [4; 32],
        scopes,
        created_at: AT,
        expires_at: Some(AT.plus_millis(1)),
        revoked_at: Some(AT),
    };
    let signing = SigningKey {
        public_key: [5; 32],
        sealed_private_key: vec![6; 3],
        created_at: AT,
        retired_at: Some(AT),
    };
    let code = SignInCode { address: [1; 32], device: [2; 16], is_known: true, tag: [3; 32], wrong_tries: 4 };
    let session = Session { customer: CUSTOMER, expires_at: AT, user_agent: Private("Browser".into()) };
    let order = OrderId(sixteen(7));
    let golden = vec![
        part(
            "customer personal internal",
            &Personal { internal: crate::order::internal(), ..personal().into_inner() },
        ),
        command(CreateCustomer { owner: Some(CLIENT), personal: personal() }),
        command(UpdateCustomer { id: CUSTOMER, client: None, if_revision: 7, personal: personal() }),
        command(EraseCustomer { id: CUSTOMER, client: Some(CLIENT), orders_after: Some(order) }),
        command(CreateClient { name: "storefront".into(), scopes, secret_hash: "$argon2id$x".into() }),
        command(RevokeClient { id: CLIENT }),
        command(CreateApiKey {
            name: "nightly".into(),
            client: Some(CLIENT),
            secret_sha256: [4; 32],
            scopes: Scopes::EVERY,
            expires_at: Some(AT),
        }),
        command(RevokeApiKey { id: KEY }),
        command(AddSigningKey { key_id: "k1".into(), public_key: [5; 32], sealed_private_key: vec![6; 3] }),
        command(RetireSigningKey { key_id: "k1".into() }),
        command(RemoveSigningKey { key_id: "k1".into() }),
        command(RequestSignInCode {
            address: [1; 32],
            device: [2; 16],
            is_known: true,
            tag: [3; 32],
            mail: vec![4; 3],
        }),
        command(ReportAccountMails {
            fence: Fence { queue: "notifications".into(), epoch: 1 },
            mails: vec![AccountMailId([8; 16])],
        }),
        command(SignIn {
            address: [1; 32],
            device: [2; 16],
            tag: [3; 32],
            email: Private("ada@example.com".into()),
            user_agent: Private("Browser".into()),
        }),
        command(EndSessions { customer: CUSTOMER, which: WhichSessions::One(SESSION) }),
        part(
            "command user.end_sessions but one",
            &shop::Command::from(EndSessions { customer: CUSTOMER, which: WhichSessions::AllBut(SESSION) }),
        ),
        command(ChangeEmail {
            customer: CUSTOMER,
            session: SESSION,
            from: Private("ada@example.com".into()),
            to: Private("new@example.com".into()),
            address: [1; 32],
            device: [2; 16],
            tag: [3; 32],
            notice: vec![4; 3],
        }),
        command(UndoEmailChange { change: AccountMailId([8; 16]) }),
        command(TrimAccounts { fence: Fence { queue: "retention".into(), epoch: 1 } }),
        event(shop::Event::User(Event::CustomerCreated { customer: CUSTOMER })),
        event(shop::Event::User(Event::CustomerUpdated { customer: CUSTOMER, revision: 2 })),
        event(shop::Event::User(Event::CustomerErased { customer: CUSTOMER })),
        event(shop::Event::User(Event::ClientCreated { client: CLIENT })),
        event(shop::Event::User(Event::ClientRevoked { client: CLIENT })),
        event(shop::Event::User(Event::ApiKeyCreated { key: KEY, client: Some(CLIENT) })),
        event(shop::Event::User(Event::ApiKeyRevoked { key: KEY, client: None })),
        part("outcome customer", &shop::Outcome::from(Outcome::Customer { id: CUSTOMER, revision: 2 })),
        part("outcome client", &shop::Outcome::from(Outcome::Client { id: CLIENT })),
        part("outcome key", &shop::Outcome::from(Outcome::ApiKey { id: KEY })),
        part("outcome erased", &shop::Outcome::from(Outcome::Erased { next: Some(order) })),
        part("outcome wrong code", &shop::Outcome::from(Outcome::WrongCode { tries_left: 4 })),
        part(
            "outcome signed in",
            &shop::Outcome::from(Outcome::SignedIn { customer: CUSTOMER, session: SESSION }),
        ),
        value("Customer", &customer),
        value("Customer erased", &erased),
        value("Client", &client),
        value("ApiKey", &key),
        value("SigningKey", &signing),
        value("SignInCode", &code),
        value("AccountMail", &AccountMail { sealed: vec![4; 3], expires_at: AT }),
        value("EmailChange", &EmailChange { customer: CUSTOMER, from: Private("ada@example.com".into()) }),
        value("Session", &session),
        command(LinkAccount { customer: CUSTOMER, account: [1; 32], issuer: "https://id.example".into() }),
        command(UnlinkAccount { customer: CUSTOMER, account: [1; 32] }),
        command(SignInWithAccount { account: [1; 32], user_agent: Private("Browser".into()) }),
        value("OutsideAccount", &OutsideAccount { issuer: "https://id.example".into(), linked_at: AT }),
        command(shop::user::RenewTokenSalt { salt: [7; 32] }),
        value("StoredSalt", &shop::user::StoredSalt { salt: [7; 32], renewed_at: AT }),
    ];
    check("user", golden);
}
