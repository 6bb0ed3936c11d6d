//! Both ceremonies with every algorithm, and a table of responses in which one thing is wrong.

use ciborium::Value;
use shopnode_base::config::Http;

use super::testing::{Answer, Authenticator, PRESENT, VERIFIED, attestation_object, encode};
use super::{ALGORITHMS, Ceremony, NewPasskey, Refusal, RelyingParty, Signed};

const ORIGIN: &str = "https://shop.example";
const CHALLENGE: &[u8] = b"a challenge of 24 bytes.";

fn party() -> RelyingParty {
    RelyingParty { id: "shop.example".into(), origin: ORIGIN.into() }
}

fn register(authenticator: &Authenticator, answer: &Answer, verified: bool) -> Result<NewPasskey, Refusal> {
    let challenge = party().challenge(Ceremony::Registration, &answer.client_data())?;
    assert_eq!(challenge, answer.challenge);
    party().new_passkey(&authenticator.attestation_object(answer), verified)
}

fn sign_in(authenticator: &Authenticator, answer: &Answer, verified: bool) -> Result<Signed, Refusal> {
    let client = answer.client_data();
    let challenge = party().challenge(Ceremony::SignIn, &client)?;
    assert_eq!(challenge, answer.challenge);
    let data = answer.authenticator_data(&[]);
    let key = encode(&Value::Map(authenticator.public_key()));
    party().signed(&key, &client, &data, &authenticator.sign(&data, &client), verified)
}

#[test]
fn a_passkey_of_each_algorithm_signs_in() {
    for algorithm in ALGORITHMS {
        let authenticator = Authenticator::new(algorithm);
        let made = register(&authenticator, &Answer::to_create(CHALLENGE, ORIGIN), true).unwrap();
        assert_eq!(made.credential, authenticator.credential);
        assert_eq!(made.public_key, encode(&Value::Map(authenticator.public_key())));
        assert!(made.is_backed_up);
        let answer = Answer { counter: 7, flags: PRESENT, ..Answer::to_get(CHALLENGE, ORIGIN) };
        let signed = Signed { counter: 7, is_backed_up: false };
        assert_eq!(sign_in(&authenticator, &answer, false), Ok(signed), "{algorithm}");
    }
}

type Change = fn(&mut Answer);

#[test]
fn an_answer_with_one_thing_wrong_is_refused() {
    let changes: [(Refusal, Change); 15] = [
        (Refusal::Ceremony, |answer| answer.kind = "payment.get"),
        (Refusal::Origin, |answer| answer.origin = "https://shop.example:8443".into()),
        (Refusal::Origin, |answer| answer.origin = "https://evil.example".into()),
        (Refusal::Origin, |answer| answer.origin = "http://shop.example".into()),
        (Refusal::Framed, |answer| answer.more = r#","crossOrigin":true"#),
        (Refusal::Framed, |answer| answer.more = r#","topOrigin":"https://shop.example""#),
        (Refusal::ClientData, |answer| answer.more = r#","origin":"https://shop.example""#),
        (Refusal::ClientData, |answer| answer.more = ","),
        (Refusal::OtherParty, |answer| answer.party = "evil.example".into()),
        (Refusal::NotPresent, |answer| answer.flags = VERIFIED),
        (Refusal::NotVerified, |answer| answer.flags = PRESENT),
        // Backed up, although it cannot be.
        (Refusal::Flags, |answer| answer.flags = PRESENT | VERIFIED | 0x10),
        (Refusal::Malformed, |answer| answer.trailing = vec![0]),
        // Extensions that are missing, and ones that are no map.
        (Refusal::Malformed, |answer| answer.flags |= 0x80),
        (Refusal::Malformed, |answer| {
            answer.flags |= 0x80;
            answer.trailing = vec![0x01];
        }),
    ];
    let authenticator = Authenticator::new(-7);
    for (number, (refusal, change)) in changes.into_iter().enumerate() {
        let mut create = Answer::to_create(CHALLENGE, ORIGIN);
        let mut get = Answer::to_get(CHALLENGE, ORIGIN);
        change(&mut create);
        change(&mut get);
        assert_eq!(register(&authenticator, &create, true).unwrap_err(), refusal, "new passkey, {number}");
        assert_eq!(sign_in(&authenticator, &get, true).unwrap_err(), refusal, "sign-in, {number}");
    }
    let swapped = register(&authenticator, &Answer::to_get(CHALLENGE, ORIGIN), true);
    assert_eq!(swapped, Err(Refusal::Ceremony));
    let extended = |answer: Answer| Answer { flags: answer.flags | 0x80, trailing: vec![0xa0], ..answer };
    register(&authenticator, &extended(Answer::to_create(CHALLENGE, ORIGIN)), true).unwrap();
    sign_in(&authenticator, &extended(Answer::to_get(CHALLENGE, ORIGIN)), true).unwrap();
}

#[test]
fn a_signature_is_one_of_this_key_over_these_bytes() {
    for algorithm in ALGORITHMS {
        let authenticator = Authenticator::new(algorithm);
        let other = Authenticator::new(algorithm);
        let answer = Answer::to_get(CHALLENGE, ORIGIN);
        let client = answer.client_data();
        let data = answer.authenticator_data(&[]);
        let key = encode(&Value::Map(authenticator.public_key()));
        let check = |client: &[u8], data: &[u8], signature: &[u8]| {
            party().signed(&key, client, data, signature, false).map(drop)
        };
        let signature = authenticator.sign(&data, &client);
        assert_eq!(check(&client, &data, &signature), Ok(()));
        let later = Answer { counter: 1, ..answer.clone() }.authenticator_data(&[]);
        let mut damaged = signature.clone();
        *damaged.last_mut().unwrap() ^= 1;
        for (client, data, signature) in [
            (&client, &data, &other.sign(&data, &client)),
            (&client, &data, &damaged),
            (&client, &data, &Vec::new()),
            (&client, &data, &[&signature[..], &[0]].concat()),
            (&client, &later, &signature),
            (&[&client[..], b" "].concat(), &data, &signature),
        ] {
            assert_eq!(check(client, data, signature), Err(Refusal::Signature), "{algorithm}");
        }
    }
}

#[test]
fn a_public_key_has_the_form_of_its_algorithm() {
    let new = |credential: &[u8]| {
        let answer = Answer::to_create(CHALLENGE, ORIGIN);
        party().new_passkey(&attestation_object(&answer.authenticator_data(credential)), false).map(drop)
    };
    for algorithm in ALGORITHMS {
        let authenticator = Authenticator::new(algorithm);
        let good = authenticator.public_key();
        assert_eq!(new(&authenticator.new_credential(good.clone())), Ok(()));
        for place in 0..good.len() {
            let mut other = good.clone();
            other[place].1 = Value::from(99);
            let mut short = good.clone();
            short.remove(place);
            let mut twice = good.clone();
            twice.push(good[place].clone());
            for wrong in [other, short, twice] {
                assert_eq!(
                    new(&authenticator.new_credential(wrong)),
                    Err(Refusal::PublicKey),
                    "{algorithm}, {place}"
                );
            }
        }
        let mut large = good.clone();
        large.push((Value::from(9), Value::from(vec![0_u8; 1_200])));
        assert_eq!(new(&authenticator.new_credential(large)), Err(Refusal::PublicKey));
    }
    let mut nowhere = Authenticator::new(-7).public_key();
    nowhere[4].1 = Value::from(vec![1_u8; 32]);
    assert_eq!(
        new(&Authenticator::new(-7).new_credential(nowhere)),
        Err(Refusal::PublicKey),
        "no point of the curve"
    );
}

#[test]
fn an_attestation_object_is_whole_and_nothing_more() {
    let authenticator = Authenticator::new(-7);
    let answer = Answer::to_create(CHALLENGE, ORIGIN);
    let good = authenticator.attestation_object(&answer);
    party().new_passkey(&good, true).unwrap();
    for cut in 0..good.len() {
        assert_eq!(party().new_passkey(&good[..cut], true), Err(Refusal::Malformed), "cut at {cut}");
    }
    assert_eq!(party().new_passkey(&[&good[..], &[0]].concat(), true), Err(Refusal::Malformed));
    let without = attestation_object(&answer.authenticator_data(&[]));
    assert_eq!(party().new_passkey(&without, true), Err(Refusal::NoCredential));

    let mut credential = authenticator.new_credential(authenticator.public_key());
    credential[16..18].copy_from_slice(&[0xff, 0xff]);
    let long = attestation_object(&answer.authenticator_data(&credential));
    assert_eq!(party().new_passkey(&long, true), Err(Refusal::Malformed));
    let longest = |length: usize| {
        let mut authenticator = Authenticator::new(-7);
        authenticator.credential = vec![7; length];
        party()
            .new_passkey(&authenticator.attestation_object(&answer), true)
            .map(|made| made.credential.len())
    };
    assert_eq!((longest(1_023), longest(1_024)), (Ok(1_023), Err(Refusal::Malformed)));
}

#[test]
fn staff_keep_their_passkeys_on_a_subdomain_and_use_them_only_there() {
    for (console, id) in
        [("https://admin.shop.example", "shop.example"), ("https://myshop.example", "myshop.example")]
    {
        let http = Http {
            public_url: "https://shop.example".parse().ok(),
            console_url: console.parse().ok(),
            ..Http::default()
        };
        assert_eq!(
            RelyingParty::of_staff(&http),
            Some(RelyingParty { id: id.into(), origin: console.into() })
        );
    }
}

#[test]
fn the_relying_party_is_the_host_of_the_public_url() {
    let check = |public_url: Option<&str>, listen: &str, expect: Option<(&str, &str)>| {
        let public_url = public_url.map(|url| url.parse().unwrap());
        let http = Http { public_url, listen: listen.parse().unwrap(), ..Http::default() };
        let found = RelyingParty::of(&http);
        let found = found.as_ref().map(|party| (party.id.as_str(), party.origin.as_str()));
        assert_eq!(found, expect);
    };
    check(Some("https://shop.example/tea"), "0.0.0.0:80", Some(("shop.example", "https://shop.example")));
    check(
        Some("https://shop.example:8443"),
        "0.0.0.0:80",
        Some(("shop.example", "https://shop.example:8443")),
    );
    check(Some("https://192.0.2.1"), "127.0.0.1:80", None);
    check(None, "127.0.0.1:8080", Some(("localhost", "http://localhost:8080")));
    check(None, "0.0.0.0:8080", None);
}

#[test]
fn fuzz_registrations() {
    let answer = Answer::to_create(CHALLENGE, ORIGIN);
    let samples = ALGORITHMS.map(|algorithm| Authenticator::new(algorithm).attestation_object(&answer));
    shopnode_fuzz::fuzz(&samples, |bytes| party().new_passkey(bytes, true).is_ok());
    shopnode_fuzz::fuzz(&[answer.client_data()], |bytes| {
        party().challenge(Ceremony::Registration, bytes).is_ok()
    });
}

#[test]
fn fuzz_sign_ins() {
    let authenticator = Authenticator::new(ALGORITHMS[0]);
    let answer = Answer::to_get(CHALLENGE, ORIGIN);
    let client = answer.client_data();
    let data = answer.authenticator_data(&[]);
    let key = encode(&Value::Map(authenticator.public_key()));
    let signature = authenticator.sign(&data, &client);
    shopnode_fuzz::fuzz(&[&data], |bytes| {
        let is_accepted = party().signed(&key, &client, bytes, &signature, true).is_ok();
        assert_eq!(is_accepted, bytes == data);
        is_accepted
    });
}
