use shop::Timestamp;
use shop::certificate::{
    Account, BeginOrder, Certificate, CertificateRequest, Challenge, Challenges, KeepRequest, OpenChallenges,
    OrderTries, SaveAccount, SaveCertificate,
};
use shop::lease::Fence;

use crate::{check, command, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const LATER: Timestamp = Timestamp::from_millis(1_795_359_660_500);

fn fence() -> Fence {
    Fence { queue: "certificate".into(), epoch: 4 }
}

#[test]
fn certificate() {
    let directory = || "https://acme.example/directory".to_owned();
    let names = || vec!["shop.example".to_owned(), "www.shop.example".to_owned()];
    let account = Account { directory: directory(), sealed: vec![1; 5] };
    let challenge = Challenge {
        name: "shop.example".into(),
        token: "token".into(),
        key_authorization: "token.thumbprint".into(),
    };
    let challenges = Challenges(vec![challenge]);
    let save = SaveCertificate {
        fence: fence(),
        directory: directory(),
        names: names(),
        chain: "PEM".into(),
        sealed_key: vec![2; 5],
    };
    let certificate = Certificate {
        directory: directory(),
        names: names(),
        chain: "PEM".into(),
        sealed_key: vec![2; 5],
        saved_at: AT,
    };
    let request = CertificateRequest {
        directory: directory(),
        names: names(),
        order: "https://acme.example/order/1".into(),
        sealed_key: vec![2; 5],
        sent_at: AT,
    };
    let golden = vec![
        command(BeginOrder { fence: fence() }),
        command(SaveAccount { fence: fence(), account: account.clone() }),
        command(OpenChallenges { fence: fence(), challenges: challenges.clone() }),
        command(save),
        command(KeepRequest {
            fence: fence(),
            directory: directory(),
            names: names(),
            order: "https://acme.example/order/1".into(),
            sealed_key: vec![2; 5],
        }),
        value("Account", &account),
        value("Certificate", &certificate),
        value("Challenges", &challenges),
        value("CertificateRequest", &request),
        value("OrderTries", &OrderTries { begun: 300, last_at: AT, next_at: LATER }),
    ];
    check("certificate", golden);
}
