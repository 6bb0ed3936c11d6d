//! Claims about the signed-in user (OpenID Connect Core, section 5.3).

use shop::Code;
use shop::staff::member;
use shop::user::{Address, Personal, Scope, Scopes, customer};
use shopnode_api_types::oauth::{AddressClaim, UserInfoView};
use shopnode_auth::Principal;
use shopnode_gateway::{Call, Problem, ReadResult};

/// Returns the claims that the token of the request may read.
pub async fn claims(call: &Call) -> Result<ReadResult<UserInfoView>, Problem> {
    let gone = || Problem::new(Code::NotFound, "the account no longer exists");
    match call.principal {
        Principal::CustomerApp { id, scopes, .. } => {
            let seen = call.read(move |view| {
                let found = customer(view, id, None)?.ok_or_else(gone)?;
                let personal = found.personal.as_ref().ok_or_else(gone)?;
                let updated_at = found.updated_at.millis() / 1_000;
                Ok(of_customer(id.to_string(), personal.reveal(), updated_at, scopes))
            });
            seen.await
        }
        Principal::Staff { id, scopes, .. } => {
            let seen = call.read(move |view| {
                let personal = member(view, id)?.ok_or_else(gone)?.personal.into_inner();
                let named = |scope| scopes.names(scope);
                Ok(UserInfoView {
                    sub: id.to_string(),
                    name: personal.name.filter(|_| named(Scope::Profile)),
                    email_verified: named(Scope::Email).then_some(true),
                    email: named(Scope::Email).then_some(personal.email),
                    ..UserInfoView::default()
                })
            });
            seen.await
        }
        _ => Err(Problem::new(Code::Forbidden, "this token was issued to a client, not to a user")),
    }
}

fn of_customer(sub: String, personal: &Personal, updated_at: u64, scopes: Scopes) -> UserInfoView {
    let mut view = UserInfoView { sub, ..UserInfoView::default() };
    if scopes.names(Scope::Profile) {
        view.name = personal.name.clone();
        view.updated_at = Some(updated_at);
    }
    if scopes.names(Scope::Email) {
        view.email = Some(personal.email.clone());
        // The customer has signed in with a code that was emailed there.
        view.email_verified = Some(true);
    }
    if scopes.names(Scope::Address) {
        view.address = personal.addresses.first().map(address);
    }
    if scopes.names(Scope::Phone) {
        view.phone_number = personal.phone.clone();
        view.phone_number_verified = personal.phone.as_ref().map(|_| false);
    }
    view
}

fn address(address: &Address) -> AddressClaim {
    let street: Vec<&str> = std::iter::once(address.line1.as_str()).chain(address.line2.as_deref()).collect();
    let city = [address.postal_code.as_deref(), Some(address.city.as_str()), address.region.as_deref()];
    let city = city.into_iter().flatten().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
    let street_address = street.join("\n");
    AddressClaim {
        formatted: [&address.name, &street_address, &city, &address.country].map(String::as_str).join("\n"),
        street_address,
        locality: address.city.clone(),
        region: address.region.clone(),
        postal_code: address.postal_code.clone(),
        country: address.country.clone(),
    }
}

#[cfg(test)]
mod tests {
    use shop::user::{Address, Personal, Scope, Scopes};

    use super::of_customer;

    #[test]
    fn each_scope_shows_its_claims_and_no_others() {
        let home = Address {
            name: "Ada".into(),
            line1: "1 Main St".into(),
            line2: Some("Flat 2".into()),
            city: "Berlin".into(),
            region: None,
            postal_code: Some("10115".into()),
            country: "DE".into(),
            phone: None,
            company: None,
            district: None,
        };
        let personal = Personal {
            email: "ada@example.com".into(),
            name: Some("Ada".into()),
            phone: Some("+4930901820".into()),
            addresses: vec![home],
            details: Default::default(),
            internal: Default::default(),
            terms: Default::default(),
        };
        let check = |scope, expect: &[&str]| {
            let view = of_customer("cus_1".into(), &personal, 7, Scopes::of(&[Scope::OpenId, scope]));
            let view = serde_json::to_value(view).unwrap();
            let mut names: Vec<&String> = view.as_object().unwrap().keys().collect();
            names.sort();
            assert_eq!(names, expect, "{scope}");
        };
        check(Scope::OpenId, &["sub"]);
        check(Scope::Profile, &["name", "sub", "updated_at"]);
        check(Scope::Email, &["email", "email_verified", "sub"]);
        check(Scope::Address, &["address", "sub"]);
        check(Scope::Phone, &["phone_number", "phone_number_verified", "sub"]);
        let view = of_customer(String::new(), &personal, 7, Scopes::of(&[Scope::Address]));
        assert_eq!(view.address.unwrap().formatted, "Ada\n1 Main St\nFlat 2\n10115 Berlin\nDE");
    }
}
