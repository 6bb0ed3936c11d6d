//! Writes addresses in the form that every mail server accepts.

use lettre::Address;

/// Reads an address alone, such as `ada@example.com`, with its domain in the form of the DNS. The part before
/// the `@` has no ASCII form (RFC 6531), so it stays as it is.
pub(super) fn read(written: &str) -> Option<Address> {
    let (local, domain) = written.rsplit_once('@')?;
    Address::new(local, ascii_domain(domain)?).ok()
}

/// Returns `xn--mller-kva.example` for `müller.example` (IDNA, RFC 5891).
pub(super) fn ascii_domain(domain: &str) -> Option<String> {
    if domain.is_ascii() { Some(domain.to_owned()) } else { idna::domain_to_ascii_strict(domain).ok() }
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn a_domain_is_written_as_the_dns_has_it_and_the_local_part_as_it_is() {
        let check = |written, expect: Option<&str>| {
            assert_eq!(read(written).map(|address| address.to_string()).as_deref(), expect, "{written}");
        };
        check("ada@example.com", Some("ada@example.com"));
        check("ada@müller.example", Some("ada@xn--mller-kva.example"));
        check("jürgen@müller.example", Some("jürgen@xn--mller-kva.example"));
        check("ada@例え.テスト", Some("ada@xn--r8jz45g.xn--zckzah"));
        for none in
            ["ada", "@müller.example", "ada@", "ada@müller .example", "Ada <ada@müller.example>", "a@b@ü.c"]
        {
            check(none, None);
        }
    }
}
