//! Tests each row of the table in `twilio.rs`, with a server that gives these answers.

use shopnode_fakes::sms_catcher::{Fault, Handle};

use super::{IN_VAIN, PATIENT, adapter, catcher, text};
use crate::email::smtp::testing::closed_port;
use crate::sms::SmsError;

/// Returns what the provider's refusal means for a text that it did not accept.
async fn refusal(catcher: &Handle, status: u16, code: u32) -> SmsError {
    catcher.next(Fault::Answer { status, code });
    let error = adapter(&catcher.base_url(), "secret", PATIENT).send(&text("x")).await.unwrap_err();
    assert_eq!(catcher.texts().len(), 0);
    error
}

#[tokio::test]
async fn what_is_taken_is_done() {
    let catcher = catcher().await;
    assert_eq!(adapter(&catcher.base_url(), "secret", PATIENT).send(&text("x")).await, Ok(()));
    assert_eq!(catcher.texts().len(), 1);
    catcher.shutdown().await;
}

#[tokio::test]
async fn a_refused_number_ends_the_text() {
    let catcher = catcher().await;
    for code in [21211, 21214, 21217, 21265, 21266, 21268, 21610, 21614, 21635] {
        assert_eq!(refusal(&catcher, 400, code).await, SmsError::Refused { code: code.to_string() });
    }
    catcher.shutdown().await;
}

#[tokio::test]
async fn a_refused_text_ends() {
    let catcher = catcher().await;
    for code in [21602, 21605, 21617, 21618, 21619] {
        assert_eq!(refusal(&catcher, 400, code).await, SmsError::Refused { code: code.to_string() });
    }
    catcher.shutdown().await;
}

#[tokio::test]
async fn a_region_that_is_not_reached_yet_is_waited_for() {
    let catcher = catcher().await;
    for code in [21408, 21608, 21612] {
        let expect = SmsError::Blocked { code: code.to_string(), is_general: false };
        assert_eq!(refusal(&catcher, 400, code).await, expect);
    }
    catcher.shutdown().await;
}

#[tokio::test]
async fn what_speaks_of_the_account_or_the_sender_holds_all_texts_back() {
    let catcher = catcher().await;
    let of_account = [(403, 20403), (403, 10001), (400, 20005), (403, 90010), (404, 20404)];
    let of_sender = [21212, 21603, 21606, 21611, 21659, 21660, 21661, 21701, 21703, 21705];
    let unheard_of = [(400, 99_999), (422, 20422)];
    let answers = of_account.into_iter().chain(of_sender.map(|code| (400, code))).chain(unheard_of);
    for (status, code) in answers {
        let expect = SmsError::Blocked { code: code.to_string(), is_general: true };
        assert_eq!(refusal(&catcher, status, code).await, expect);
    }
    catcher.shutdown().await;
}

#[tokio::test]
async fn an_account_that_may_not_send_holds_all_texts_back() {
    let catcher = catcher().await;
    for (status, code) in [(401, 20003), (429, 20429), (429, 21611)] {
        assert!(matches!(refusal(&catcher, status, code).await, SmsError::NotAccepted { .. }), "{status}");
    }
    catcher.shutdown().await;
    let (_socket, port) = closed_port();
    let nobody = adapter(&format!("http://127.0.0.1:{port}"), "secret", PATIENT);
    assert_eq!(nobody.send(&text("x")).await, Err(SmsError::NotAccepted { code: "connect", after: None }));
}

#[tokio::test]
async fn an_answer_that_proves_nothing_is_followed_by_a_look() {
    let catcher = catcher().await;
    let send = async |fault, timeout| {
        catcher.next(fault);
        let sent = adapter(&catcher.base_url(), "secret", timeout).send(&text("x")).await;
        assert!(matches!(sent, Err(SmsError::Unknown { .. })), "{fault:?}: {sent:?}");
    };
    send(Fault::Answer { status: 408, code: 0 }, PATIENT).await;
    send(Fault::Answer { status: 503, code: 20503 }, PATIENT).await;
    send(Fault::DropBefore, PATIENT).await;
    assert_eq!(catcher.texts().len(), 0);
    send(Fault::ErrorAfter, PATIENT).await;
    send(Fault::DropAfter, PATIENT).await;
    send(Fault::Slow { delay_ms: 20_000 }, IN_VAIN).await;
    assert_eq!(catcher.texts().len(), 3);
    catcher.shutdown().await;
}
