//! Checks a bank account, and writes its numbers as banks print them.

use shop::payment::offline::BankAccount;
use shop::{Detail, detail, input};

use crate::Checks;
use crate::country::Country;

pub(super) fn read_account(account: &mut BankAccount, home: Option<Country>, at: &str, checks: &mut Checks) {
    account.holder = input::line(&account.holder);
    // The limit of a SEPA credit transfer.
    checks.line(&format!("{at}/holder"), &account.holder, 1..=70);
    for number in [&mut account.account_number, &mut account.bank_code] {
        *number = number.as_deref().map(input::line).filter(|number| !number.is_empty());
    }
    account.iban = compact(&account.iban).trim_start_matches("IBAN").trim_start_matches(':').to_owned();
    let is_national = account.account_number.is_some() || account.bank_code.is_some();
    if is_national {
        read_national(account, home, at, checks);
    } else {
        account.country = None;
    }
    if account.iban.is_empty() && !is_national {
        let field = if home.is_none_or(|home| home.is_in_eea) { "iban" } else { "account_number" };
        checks.fail(format!("{at}/{field}"), detail!("enter an IBAN or an account number"));
    } else if !account.iban.is_empty()
        && let Some(fault) = iban_fault(account.iban.as_bytes())
    {
        checks.fail(format!("{at}/iban"), fault);
    }
    account.bic = account.bic.as_deref().map(compact).filter(|bic| !bic.is_empty());
    if account.bic.as_ref().is_some_and(|bic| !is_bic(bic.as_bytes())) {
        checks.fail(
            format!("{at}/bic"),
            detail!("expected a BIC of 8 or 11 characters, such as `BYLADEM1001`"),
        );
    }
}

fn compact(typed: &str) -> String {
    input::code(typed).replace([' ', '-'], "").to_ascii_uppercase()
}

fn read_national(account: &mut BankAccount, home: Option<Country>, at: &str, checks: &mut Checks) {
    let country = account.country.as_deref().map_or(home, |typed| Country::read(typed).ok());
    let Some(Country { code: country, .. }) = country else {
        return checks
            .fail(format!("{at}/country"), detail!("expected the ISO 3166-1 code of a country, such as US"));
    };
    account.country = Some(country.to_owned());
    let name = BankAccount::code_name(country);
    match bank_code(name, account.bank_code.as_deref().unwrap_or_default()) {
        Ok(code) => account.bank_code = Some(code).filter(|code| !code.is_empty()),
        Err(detail) => checks.fail(format!("{at}/bank_code"), detail),
    }
    match account_number(name, account.account_number.as_deref().unwrap_or_default()) {
        Ok(number) => account.account_number = Some(number),
        Err(detail) => checks.fail(format!("{at}/account_number"), detail),
    }
}

fn bank_code(name: &str, typed: &str) -> Result<String, Detail> {
    let code = compact(typed);
    let has_digits = |count: usize| code.len() == count && code.bytes().all(|byte| byte.is_ascii_digit());
    Err(match name {
        "routing_number" if has_digits(9) => {
            // The check digit of the American Bankers Association.
            let weighted =
                code.bytes().zip([3, 7, 1].repeat(3)).map(|(digit, by)| u32::from(digit - b'0') * by);
            if weighted.sum::<u32>().is_multiple_of(10) {
                return Ok(code);
            }
            detail!("the check digit does not match the rest of the routing number: look for a typing error")
                .into()
        }
        "routing_number" => detail!("expected a routing number of 9 digits").into(),
        "sort_code" if has_digits(6) => return Ok(format!("{}-{}-{}", &code[..2], &code[2..4], &code[4..])),
        "sort_code" => detail!("expected a sort code of 6 digits, such as 10-88-00").into(),
        "transit_number" if has_digits(8) && typed.find(['-', ' ']).is_none_or(|at| at == 5) => {
            return Ok(format!("{}-{}", &code[..5], &code[5..]));
        }
        "transit_number" => {
            detail!("expected the transit number and then the institution number, such as 11000-001").into()
        }
        "bsb" if has_digits(6) => return Ok(format!("{}-{}", &code[..3], &code[3..])),
        "bsb" => detail!("expected a BSB of 6 digits, such as 062-000").into(),
        "ifsc" if code.len() == 11 && is_number(&code) && code.as_bytes()[4] == b'0' => return Ok(code),
        "ifsc" => detail!("expected an IFSC of 11 characters, such as HDFC0000261").into(),
        _ if typed.is_empty() || is_number(typed) => return Ok(typed.to_owned()),
        _ => detail!("expected a number of up to 34 characters").into(),
    })
}

fn account_number(code_name: &str, typed: &str) -> Result<String, Detail> {
    let digits = compact(typed);
    match code_name {
        "sort_code" if digits.len() == 8 && digits.bytes().all(|byte| byte.is_ascii_digit()) => Ok(digits),
        "sort_code" => Err(detail!("expected an account number of 8 digits").into()),
        _ if is_number(typed) => Ok(typed.to_owned()),
        _ => Err(detail!("expected a number of up to 34 characters").into()),
    }
}

fn is_number(text: &str) -> bool {
    text.len() <= 34
        && text.bytes().any(|byte| byte.is_ascii_digit())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" -./".contains(&byte))
}

/// Checks the form and the check digits of ISO 13616.
fn iban_fault(iban: &[u8]) -> Option<&'static str> {
    let has_form = (15..=34).contains(&iban.len())
        && iban[..2].iter().all(u8::is_ascii_uppercase)
        && iban[2..4].iter().all(u8::is_ascii_digit)
        && iban.iter().all(u8::is_ascii_alphanumeric);
    if !has_form {
        return Some(detail!("expected an IBAN, such as `DE02 1203 0000 0000 2020 51`"));
    }
    let digits = iban[4..].iter().chain(&iban[..4]).filter_map(|byte| char::from(*byte).to_digit(36));
    let rest = digits.fold(0, |rest, digit| (rest * if digit < 10 { 10 } else { 100 } + digit) % 97);
    (rest != 1)
        .then_some(detail!("the check digits do not match the rest of the IBAN: look for a typing error"))
}

/// Checks the form of ISO 9362, whose fifth and sixth characters are a country.
fn is_bic(bic: &[u8]) -> bool {
    matches!(bic.len(), 8 | 11)
        && bic.iter().all(u8::is_ascii_alphanumeric)
        && bic[4..6].iter().all(u8::is_ascii_uppercase)
}

#[cfg(test)]
mod tests {
    use shop::payment::offline::BankAccount;

    use super::read_account;
    use crate::Checks;

    #[test]
    fn national_numbers_are_checked_by_their_country() {
        for (country, code, number, expected) in [
            ("US", "0210 0002 1", "000123456789", "routing_number 021000021, account_number 000123456789"),
            ("US", "021000012", "1", "/bank_code"),
            ("US", "", "1", "/bank_code"),
            ("US", "021000021", "", "/account_number"),
            ("US", "", "", "/account_number"),
            ("DE", "", "", "/iban"),
            ("GB", "108800", "0001 2345", "sort_code 10-88-00, account_number 00012345"),
            ("GB", "10-88-00", "12345", "/account_number"),
            ("GB", "10880é", "00012345", "/bank_code"),
            ("CA", "11000 001", "1234567", "transit_number 11000-001, account_number 1234567"),
            ("CA", "001-11000", "1234567", "/bank_code"),
            ("AU", "062000", "12345678", "bsb 062-000, account_number 12345678"),
            ("IN", "hdfc0000261", "50100", "ifsc HDFC0000261, account_number 50100"),
            ("NZ", "", "11-0000-0000000-010", "account_number 11-0000-0000000-010"),
            ("", "", "12345", "/country"),
        ] {
            let bank_code = Some(code.into());
            let account_number = Some(number.into());
            let mut account =
                BankAccount { holder: "Tea".into(), bank_code, account_number, ..Default::default() };
            let mut checks = Checks::new();
            read_account(&mut account, country.parse().ok(), "", &mut checks);
            let numbers = account.national_numbers().map(|(name, value)| format!("{name} {value}"));
            let found = match checks.finish() {
                Ok(()) => Vec::from_iter(numbers),
                Err(rejection) => rejection.errors.into_iter().map(|at| at.pointer).collect(),
            };
            assert_eq!(found.join(", "), expected, "{country} {code} {number}");
        }
    }
}
