use shop::ids::{CustomerId, PasskeyId, StaffId};
use shop::passkey::{
    AddPasskey, Assertion, Event, Outcome, Owner, Passkey, RemovePasskey, RenamePasskey, SignInWithPasskey,
    UsedAssertion,
};
use shop::{Private, Timestamp};

use crate::{check, command, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const PASSKEY: PasskeyId = PasskeyId([3; 16]);

#[test]
fn passkey() {
    let customer = Owner::Customer(CustomerId(sixteen(1)));
    let staff = Owner::Staff(StaffId(sixteen(2)));
    let transports = vec!["internal".to_owned(), "hybrid".to_owned()];
    let stored = Passkey {
        credential: vec![4; 5],
        party: "shop.example".into(),
        public_key: vec![6; 7],
        counter: 300,
        is_backed_up: true,
        transports: transports.clone(),
        name: Private("Phone".into()),
        last_used_at: Some(AT),
    };
    let assertion = Assertion {
        owner: customer,
        passkey: PASSKEY,
        counter: 300,
        is_backed_up: true,
        challenged_at: AT,
        challenge: [8; 32],
    };
    let told = shop::Event::Passkey;
    let golden = vec![
        command(AddPasskey {
            owner: customer,
            credential: vec![4; 5],
            party: "shop.example".into(),
            public_key: vec![6; 7],
            counter: 300,
            is_backed_up: true,
            transports,
            name: Private("Phone".into()),
        }),
        command(RenamePasskey { owner: staff, id: PASSKEY, name: Private("Phone".into()) }),
        command(RemovePasskey { owner: customer, id: PASSKEY }),
        command(SignInWithPasskey { assertion, user_agent: Private("Browser".into()) }),
        event(told(Event::Added { owner: customer, passkey: PASSKEY })),
        event(told(Event::Removed { owner: staff, passkey: PASSKEY })),
        event(told(Event::CounterWentBack { owner: customer, passkey: PASSKEY })),
        part("outcome passkey added", &shop::Outcome::from(Outcome::Added { id: PASSKEY })),
        part("outcome passkey counter went back", &shop::Outcome::from(Outcome::CounterWentBack)),
        value("Passkey", &stored),
        value("PasskeyId", &PASSKEY),
        value("UsedAssertion", &UsedAssertion { session: sixteen(9) }),
    ];
    check("passkey", golden);
}
