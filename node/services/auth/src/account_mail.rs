//! The contents of account emails. The state stores them encrypted (`node/shop/src/user/account_mail.rs`).
//!
//! The sealed form is JSON, so a newer program can add members and kinds. A node that does not know a kind cannot open the mail.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use shop::ids::AccountMailId;
use shop::order::{Order, Recipient};
use shop::user::is_same_email;
use shopnode_base::language::Language;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

/// The place to which mails are bound (`SealKey::seal`).
const PLACE: &str = "account-mail";
/// The length of a mail's id: `aml_` and 26 characters.
const ID_BYTES: usize = 30;

/// A mail about an account.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountMail {
    /// The email address.
    pub to: String,
    pub language: Language,
    pub message: Message,
}

/// What a mail about an account says. Append-only.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Message {
    /// The code to sign in with: eight digits.
    SignInCode(String),
    /// The code that proves a new email address.
    NewAddressCode(String),
    /// The account's email address has changed. The link that undoes it follows from the mail's id.
    AddressChanged,
    /// Invites a staff member: the secret of the invitation, as its link has it.
    Invitation(String),
    /// A gift card. The balance and the last day on which it pays are written in the mail's language.
    GiftCard {
        code: String,
        balance: String,
        last_day: Option<String>,
        message: Option<String>,
        /// The names of the recipient and of the buyer, for a card that was bought as a present.
        #[serde(default)]
        recipient: Option<String>,
        #[serde(default)]
        sender: Option<String>,
    },
}

impl AccountMail {
    /// Returns the mail with the code of a card that a line has bought, or `None` if the order is erased. `to` overrides the
    /// line's address, and `balance` is written in `language`.
    pub fn of_bought_card(
        (order, line): (&Order, u16),
        to: Option<&str>,
        language: Language,
        code: &str,
        balance: String,
    ) -> Option<Self> {
        let buyer = order.personal.as_ref()?.reveal();
        let to = to.or(order.gift_card_address(line))?.to_owned();
        let Recipient { name, message, .. } = order.recipient(line).cloned().unwrap_or_default();
        let address = buyer.billing_address.as_ref().or(buyer.shipping_address.as_ref());
        let message = Message::GiftCard {
            code: code.to_owned(),
            balance,
            last_day: None,
            message,
            recipient: name,
            sender: address.filter(|_| !is_same_email(&to, &buyer.email)).map(|address| address.name.clone()),
        };
        Some(Self { to, language, message })
    }
}

/// Seals and opens mails, and creates the tokens in their links.
#[derive(Debug, Clone)]
pub struct AccountMailKeys {
    seal: Arc<SealKey>,
    undo: DerivedKey,
    pub subscriptions: crate::SubscriptionLinks,
}

impl AccountMailKeys {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: Arc<SealKey>) -> Result<Self, SealError> {
        Ok(Self {
            undo: seal.derive(Purpose::UndoEmailChange)?,
            subscriptions: crate::SubscriptionLinks::new(&seal)?,
            seal,
        })
    }

    /// # Errors
    /// When it cannot be sealed.
    pub fn seal(&self, mail: &AccountMail) -> Result<Vec<u8>, SealError> {
        // Texts always serialize.
        self.seal.seal(PLACE, &serde_json::to_vec(mail).map_err(|_| SealError::Refused)?)
    }

    /// Returns the mail that was sealed, or `None` if this node has another key or does not know its kind.
    pub fn open(&self, sealed: &[u8]) -> Option<AccountMail> {
        serde_json::from_slice(&self.seal.open(PLACE, sealed).ok()?).ok()
    }

    /// Returns the token that undoes the change of an email address. It goes to the owner of the old address.
    pub fn undo_token(&self, change: AccountMailId) -> String {
        format!("{change}_{}", URL_SAFE_NO_PAD.encode(self.undo.sign(&change.0)))
    }

    /// Returns the change that a token undoes, or `None` if this shop did not create the token.
    pub fn undoes(&self, token: &str) -> Option<AccountMailId> {
        // The tag may have underscores itself.
        let (id, tag) = token.trim().split_at_checked(ID_BYTES)?;
        let id: AccountMailId = id.parse().ok()?;
        let tag = URL_SAFE_NO_PAD.decode(tag.strip_prefix('_')?).ok()?;
        self.undo.verify(&id.0, &tag).then_some(id)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use shop::ids::AccountMailId;
    use shopnode_base::language::Language;
    use shopnode_base::secrets::SealKey;

    use super::{AccountMail, AccountMailKeys, Message, PLACE};

    fn keys() -> (AccountMailKeys, Arc<SealKey>) {
        let directory = tempfile::tempdir().unwrap();
        let seal = Arc::new(SealKey::create(directory.path()).unwrap());
        (AccountMailKeys::new(seal.clone()).unwrap(), seal)
    }

    /// The log keeps sealed mails.
    #[test]
    fn the_sealed_form_stays_readable() {
        let (keys, seal) = keys();
        let check = |message: Message, text: &str| {
            let mail = AccountMail { to: "ada@example.com".into(), language: Language::GERMAN, message };
            let sealed = keys.seal(&mail).unwrap();
            let expected = format!(r#"{{"to":"ada@example.com","language":"de","message":{text}}}"#);
            assert_eq!(std::str::from_utf8(&seal.open(PLACE, &sealed).unwrap()), Ok(expected.as_str()));
            assert!(keys.open(&sealed) == Some(mail));
        };
        check(Message::SignInCode("12345678".into()), r#"{"sign_in_code":"12345678"}"#);
        check(Message::NewAddressCode("12345678".into()), r#"{"new_address_code":"12345678"}"#);
        check(Message::AddressChanged, r#""address_changed""#);
        check(Message::Invitation("abc".into()), r#"{"invitation":"abc"}"#);
        let newer = br#"{"to":"a@b.c","language":"en","message":"newer"}"#;
        assert!(keys.open(&seal.seal(PLACE, newer).unwrap()).is_none());
    }

    #[test]
    fn a_token_undoes_one_change_of_one_shop() {
        let (others, _) = keys();
        let (keys, _) = keys();
        for number in 0..50 {
            let id = AccountMailId([number; 16]);
            let token = keys.undo_token(id);
            assert_eq!((keys.undoes(&token), others.undoes(&token)), (Some(id), None));
        }
        let token = keys.undo_token(AccountMailId([1; 16]));
        for wrong in ["", "aml_", &token[..30], &token[..73], &token[1..], &format!("{token}A"), "\u{e9}"] {
            assert_eq!(keys.undoes(wrong), None, "{wrong}");
        }
    }
}
