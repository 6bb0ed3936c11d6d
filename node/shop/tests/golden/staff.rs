use shop::ids::{PasskeyId, StaffId, StaffSessionId};
use shop::passkey::{AddPasskey, Assertion, Owner};
use shop::staff::{
    AcceptInvitation, AcceptWithoutPassword, AssignRole, ChangeCredentials, Credentials, DeleteRole,
    EndSessions, Event, FirstWay, Invitation, InviteMember, LinkAccount, Member, NewCredential, Outcome,
    Personal, Proof, PutRole, RemoveMember, ResetMember, Role, SecondFactor, Session, SetRefundLimit,
    SetStanding, Settings, SignIn, SignInWithoutPassword, UnlinkAccount, WhichSessions,
};
use shop::user::{Scope, Scopes};
use shop::{Private, Timestamp};

use crate::{Golden, check, command, event, part, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const ID: StaffId = StaffId([1; 16]);
const SESSION: StaffSessionId = StaffSessionId([2; 16]);

fn browser() -> Private<String> {
    Private("Browser".into())
}

fn personal() -> Private<Personal> {
    Private(Personal { email: "ada@example.com".into(), name: Some("Ada".into()) })
}

/// Makes a line for another form of a command.
fn form(name: &str, command: impl Into<shop::Command>) -> Golden {
    part(name, &command.into())
}

#[test]
fn staff() {
    let by = Scopes::EVERY;
    let scopes = Scopes::of(&[Scope::OrdersRead]);
    let sign_in = SignIn {
        member: ID,
        compared_with: 300,
        factor: SecondFactor::Totp { step: 59_000_000 },
        replaces: Some(SESSION),
        user_agent: browser(),
    };
    let change = |credential| ChangeCredentials {
        member: ID,
        if_set_at_index: 300,
        credential,
        session: Some(SESSION),
    };
    let member = Member {
        personal: personal(),
        role: "support".into(),
        invited_at: AT,
        joined_at: Some(AT),
        disabled_at: Some(AT),
        invitation: Some(Invitation { secret_sha256: [3; 32], expires_at: AT }),
        credentials: Some(Credentials {
            password_hash: "$argon2id$x".into(),
            sealed_totp: vec![4; 3],
            last_step: 59_000_000,
            recovery_codes: vec![[5; 32]],
            set_at_index: 300,
        }),
    };
    let invited =
        Member { joined_at: None, disabled_at: None, invitation: None, credentials: None, ..member.clone() };
    let issuer = || "https://id.example".to_owned();
    let accept = |way| AcceptWithoutPassword {
        secret_sha256: [3; 32],
        way,
        sealed_totp: vec![4; 3],
        recovery_codes: vec![[5; 32]],
        user_agent: browser(),
    };
    let passkey = AddPasskey {
        owner: Owner::Staff(ID),
        credential: vec![4; 5],
        party: "shop.example".into(),
        public_key: vec![6; 7],
        counter: 300,
        is_backed_up: true,
        transports: vec!["usb".into()],
        name: Private("Key ring".into()),
    };
    let assertion = Assertion {
        owner: Owner::Staff(ID),
        passkey: PasskeyId([3; 16]),
        counter: 300,
        is_backed_up: true,
        challenged_at: AT,
        challenge: [8; 32],
    };
    let prove = |proof, replaces| SignInWithoutPassword { proof, replaces, user_agent: browser() };
    let told = |event_of_staff| event(shop::Event::Staff(event_of_staff));
    let role = || "support".to_owned();
    let golden = vec![
        command(InviteMember {
            by,
            personal: personal(),
            role: role(),
            secret_sha256: [3; 32],
            mail: Some(vec![4; 3]),
        }),
        command(ResetMember { by, id: ID, secret_sha256: [3; 32], mail: None }),
        command(AcceptInvitation {
            secret_sha256: [3; 32],
            password_hash: "$argon2id$x".into(),
            sealed_totp: vec![4; 3],
            step: 59_000_000,
            recovery_codes: vec![[5; 32]],
            user_agent: browser(),
        }),
        command(sign_in.clone()),
        form(
            "command staff.sign_in by recovery code",
            SignIn { factor: SecondFactor::Recovery { tag: [5; 32] }, replaces: None, ..sign_in },
        ),
        command(EndSessions { member: ID, which: WhichSessions::One(SESSION) }),
        form(
            "command staff.end_sessions but one",
            EndSessions { member: ID, which: WhichSessions::AllBut(Some(SESSION)) },
        ),
        command(change(NewCredential::Password { hash: "$argon2id$x".into() })),
        form(
            "command staff.change_credentials app",
            change(NewCredential::Totp { sealed: vec![4; 3], step: 59_000_000 }),
        ),
        form(
            "command staff.change_credentials recovery codes",
            change(NewCredential::RecoveryCodes { tags: vec![[5; 32]] }),
        ),
        command(AssignRole { by, id: ID, role: role() }),
        command(SetStanding { by, id: ID, is_disabled: true }),
        command(RemoveMember { by, id: ID }),
        command(PutRole { by, name: role(), scopes }),
        command(DeleteRole { by, name: role() }),
        command(SetRefundLimit { minor: 20_000 }),
        told(Event::MemberInvited { member: ID, role: role() }),
        told(Event::MemberJoined { member: ID }),
        told(Event::RoleAssigned { member: ID, role: role() }),
        told(Event::MemberDisabled { member: ID }),
        told(Event::MemberEnabled { member: ID }),
        told(Event::MemberRemoved { member: ID }),
        told(Event::RoleUpdated { role: role() }),
        told(Event::RoleDeleted { role: role() }),
        part("outcome staff invited", &shop::Outcome::from(Outcome::Invited { id: ID, expires_at: AT })),
        part(
            "outcome staff signed in",
            &shop::Outcome::from(Outcome::SignedIn { member: ID, session: SESSION }),
        ),
        value("Member", &member),
        value("Member invited", &invited),
        value("StaffId", &ID),
        value("Role", &Role { scopes, updated_at: AT }),
        value("Session", &Session { member: ID, expires_at: AT, user_agent: browser() }),
        value("Settings", &Settings { refund_limit_minor: 20_000 }),
        form(
            "command staff.change_credentials password and app",
            change(NewCredential::PasswordAndApp {
                hash: "$argon2id$x".into(),
                sealed_totp: vec![4; 3],
                step: 59_000_000,
            }),
        ),
        command(accept(FirstWay::Passkey(passkey))),
        form(
            "command staff.accept_without_password by account",
            accept(FirstWay::Account { account: [7; 32], issuer: issuer() }),
        ),
        command(prove(Proof::Passkey(assertion), Some(SESSION))),
        form("command staff.sign_in_without_password by account", prove(Proof::Account([7; 32]), None)),
        command(LinkAccount { member: ID, account: [7; 32], issuer: issuer() }),
        command(UnlinkAccount { member: ID, account: [7; 32] }),
    ];
    check("staff", golden);
}
