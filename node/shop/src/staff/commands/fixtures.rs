//! Members that tests begin with. Small numbers replace secrets and addresses.

use crate::ids::{StaffId, StaffSessionId};
use crate::private::Private;
use crate::staff::role::built_in;
use crate::staff::{
    AcceptInvitation, InviteMember, LinkAccount, Outcome, Personal, SecondFactor, SignIn, member,
};
use crate::testing::Harness;
use crate::user::Scopes;

/// Creates a shop that can have staff.
pub fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 8;
    harness
}

/// What a manager may do.
pub fn manager() -> Scopes {
    built_in("manager").expect("it is built in")
}

/// Returns the invitation of a member by an owner.
pub fn invitation(number: u8, role: &str) -> InviteMember {
    InviteMember {
        by: Scopes::EVERY,
        personal: Private(Personal { email: format!("{number}@example.com"), name: None }),
        role: role.into(),
        secret_sha256: [number; 32],
        mail: Some(vec![number]),
    }
}

/// Invites a member.
pub fn invited(harness: &mut Harness, number: u8, role: &str) -> StaffId {
    match harness.ok(invitation(number, role)) {
        crate::Outcome::Staff(Outcome::Invited { id, .. }) => id,
        other => panic!("{other:?}"),
    }
}

/// Returns the command that accepts the invitation with the code of time step 1.
pub fn accept(number: u8) -> AcceptInvitation {
    AcceptInvitation {
        secret_sha256: [number; 32],
        password_hash: "old".into(),
        sealed_totp: vec![number],
        step: 1,
        recovery_codes: (0..10).map(|code| [code; 32]).collect(),
        user_agent: Private("Browser".into()),
    }
}

/// Returns the command that gives a member an account at the company's provider.
pub fn account(member: StaffId, account: u8) -> LinkAccount {
    LinkAccount { member, account: [account; 32], issuer: "https://id.example".into() }
}

/// Invites a member who accepts.
pub fn joined(harness: &mut Harness, number: u8, role: &str) -> (StaffId, StaffSessionId) {
    let id = invited(harness, number, role);
    let outcome = harness.ok(accept(number));
    (id, session_of(outcome))
}

/// Returns the session that a command has opened.
pub fn session_of(outcome: crate::Outcome) -> StaffSessionId {
    match outcome {
        crate::Outcome::Staff(Outcome::SignedIn { session, .. }) => session,
        other => panic!("{other:?}"),
    }
}

/// Returns the command by which a member signs in with the code of this time step.
pub fn sign_in(harness: &Harness, id: StaffId, step: u64) -> SignIn {
    let found = member(&harness.view(), id).expect("a read").expect("a member");
    SignIn {
        member: id,
        compared_with: found.credentials.expect("credentials").set_at_index,
        factor: SecondFactor::Totp { step },
        replaces: None,
        user_agent: Private("Browser".into()),
    }
}
