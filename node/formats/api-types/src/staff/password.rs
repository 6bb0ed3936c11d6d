//! Password rules: a password must be long and not easily guessed (NIST SP 800-63B, section 3.1.1.2). Digits
//! and symbols are not required.

use std::ops::RangeInclusive;

use crate::Checks;

pub const MIN_PASSWORD_CHARS: usize = 12;
pub const MAX_PASSWORD_CHARS: usize = 128;
const CHARS: RangeInclusive<usize> = MIN_PASSWORD_CHARS..=MAX_PASSWORD_CHARS;

/// The commonest long passwords, without signs, and without the digits around them.
const COMMONEST: [&str; 22] = [
    "password",
    "passwort",
    "passw0rd",
    "pssword",
    "qwerty",
    "qwertz",
    "qwertyuiop",
    "qwertzuiop",
    "asdfghjkl",
    "zxcvbnm",
    "yxcvbnm",
    "1q2w3e4r5t6y",
    "1qaz2wsx3edc",
    "abcdefghijkl",
    "iloveyou",
    "letmein",
    "welcome",
    "willkommen",
    "changeme",
    "administrator",
    "admin",
    "shopnode",
];

/// Digits in the order of keyboards and counting.
const ROWS: [&str; 2] = ["01234567890123456789", "98765432109876543210"];

/// Checks a new password. `email` is the member's address, and `shop` the shop's name.
pub fn check_password(checks: &mut Checks, pointer: &str, password: &str, email: &str, shop: &str) {
    checks.length(pointer, password.chars().count(), CHARS, "characters");
    if CHARS.contains(&password.chars().count()) && is_guessable(&password.to_lowercase(), email, shop) {
        checks.fail(pointer, "this password is too easy to guess: use several unrelated words");
    }
}

fn is_guessable(password: &str, email: &str, shop: &str) -> bool {
    let plain = |text: &str| text.to_lowercase().chars().filter(|c| c.is_alphanumeric()).collect::<String>();
    let whole = plain(password);
    let core = whole.trim_matches(|c: char| c.is_ascii_digit());
    let own = [plain(email), plain(email.split('@').next().unwrap_or_default()), plain(shop)];
    let mut first =
        COMMONEST.into_iter().chain(own.iter().map(String::as_str)).filter(|word| !word.is_empty());
    let is_row = !whole.is_empty() && ROWS.iter().any(|row| row.contains(whole.as_str()));
    is_row
        || is_repeated(password)
        || first.any(|word| whole == word || core == word || core == word.repeat(2))
}

/// Returns whether a text repeats its first one to four characters, like `abcabcabcabc`.
fn is_repeated(text: &str) -> bool {
    let chars: Vec<char> = text.chars().collect();
    (1..=4).any(|length| chars.iter().zip(chars.iter().skip(length)).all(|(one, next)| one == next))
}

#[cfg(test)]
mod tests {
    use super::check_password;
    use crate::Checks;

    #[test]
    fn a_password_is_long_and_not_the_first_that_strangers_try() {
        let check = |password: &str, expect: bool| {
            let mut checks = Checks::new();
            check_password(&mut checks, "/password", password, "ada.lovelace@example.com", "Tea & Co Berlin");
            assert_eq!(checks.is_clean(), expect, "{password}");
        };
        for good in [
            "correct horse battery",
            "Tr0ub4dor&3-x",
            "vier bunte Kannen",
            "ada trinkt gern Tee",
            "193847561029",
        ] {
            check(good, true);
        }
        check("short", false);
        check(&"ab1 cd2 ".repeat(17), false);
        for first in [
            "Password1234",
            "passwordpassword",
            "!!Passwort2026",
            "1q2w3e4r5t6y",
            "qwertzuiop123",
            "123456789012",
            "987654321098",
            "111111111111",
            "AbcAbcAbcAbc",
            "ada.lovelace@example.com",
            "AdaLovelace1",
            "tea & co berlin!",
            "TeaCoBerlin2026",
        ] {
            check(first, false);
        }
    }
}
