//! The customer's addresses.

use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::Code;
use shop::user::Address;
use shopnode_api_types::Checks;
use shopnode_api_types::user::{PostalCodeError, read_address};
use shopnode_app::customer::addresses::{add, remove, replace};
use shopnode_gateway::{PathId, get, post};
use shopnode_languages::Country;

use super::{Call, Form, Policy, Problem, Routes, current_session, load_customer, page, see_other};
use crate::language::{entry_page, entry_texts};
use crate::response::refused_page;

const LIST: &str = "/account/addresses";

pub fn routes(routes: Routes) -> Routes {
    let form = Policy::customer().form();
    routes
        .page(LIST, &["language"], get(show), Policy::customer())
        .page("/account/addresses/new", &[], get(show_new).post(save_new), form)
        .page("/account/addresses/{place}", &[], get(show_one).post(save_one), form)
        .page("/account/addresses/{place}/remove", &[], post(remove_one), form)
}

/// The content of `account/addresses.html`.
#[derive(Serialize)]
struct List {
    addresses: Vec<Shown>,
    /// The revision of the customer's data. A form sends it back, because a place means another address after a change.
    revision: u64,
}

#[derive(Serialize)]
struct Shown {
    name: String,
    /// The lines below the name.
    lines: Vec<String>,
}

/// The content of `account/address.html`. The form has the members of an [`Address`], and `revision`.
#[derive(Serialize)]
struct Edited {
    form: Form,
    /// The place of the address in the list. It is missing for a new address.
    place: Option<u8>,
    countries: Vec<Country>,
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    let (id, _) = current_session(&call)?;
    let (customer, personal) = load_customer(&call, id).await?;
    let texts = entry_texts(&call, &uri);
    let shown = |address: Address| {
        let below_name = shopnode_theme::address::lines(&address, &texts).into_iter().skip(1);
        let phone = address.phone.filter(|phone| !phone.is_empty());
        Shown { name: address.name, lines: below_name.chain(phone).collect() }
    };
    let addresses = personal.addresses.into_iter().map(shown).collect();
    entry_page(&call, &uri, "account/addresses.html", &List { addresses, revision: customer.revision })
}

async fn show_new(call: Call) -> Result<Response, Problem> {
    let (id, _) = current_session(&call)?;
    let (_, personal) = load_customer(&call, id).await?;
    let country = personal.addresses.into_iter().next().map(|address| address.country);
    let values = [
        ("name", personal.name.unwrap_or_default()),
        ("phone", personal.phone.unwrap_or_default()),
        ("country", country.unwrap_or_default()),
    ];
    page(&call, StatusCode::OK, "account/address.html", &edited(&call, Form::of(values), None))
}

async fn save_new(call: Call, form: Form) -> Result<Response, Problem> {
    if let Err(problem) = check(&form) {
        return answer(&call, form, None, Err(problem));
    }
    let saved = add(&call, &typed(&form), form.fingerprint()).await;
    answer(&call, form, None, saved.map(drop))
}

async fn show_one(call: Call, PathId(place): PathId<u8>) -> Result<Response, Problem> {
    let (id, _) = current_session(&call)?;
    let (customer, personal) = load_customer(&call, id).await?;
    let missing = || Problem::new(Code::NotFound, "no address exists at this position");
    let address = personal.addresses.into_iter().nth(usize::from(place)).ok_or_else(missing)?;
    let values = [
        ("name", address.name),
        ("company", address.company.unwrap_or_default()),
        ("district", address.district.unwrap_or_default()),
        ("line1", address.line1),
        ("line2", address.line2.unwrap_or_default()),
        ("postal_code", address.postal_code.unwrap_or_default()),
        ("city", address.city),
        ("region", address.region.unwrap_or_default()),
        ("country", address.country),
        ("phone", address.phone.unwrap_or_default()),
        ("revision", customer.revision.to_string()),
    ];
    page(&call, StatusCode::OK, "account/address.html", &edited(&call, Form::of(values), Some(place)))
}

async fn save_one(call: Call, PathId(place): PathId<u8>, form: Form) -> Result<Response, Problem> {
    let revision = form.parse("revision")?;
    if let Err(problem) = check(&form) {
        return answer(&call, form, Some(place), Err(problem));
    }
    let saved = replace(&call, place, &typed(&form), form.fingerprint(), Some(revision)).await;
    answer(&call, form, Some(place), saved.map(drop))
}

async fn remove_one(call: Call, PathId(place): PathId<u8>, form: Form) -> Result<Response, Problem> {
    remove(&call, place, form.fingerprint(), Some(form.parse("revision")?)).await?;
    Ok(see_other(LIST))
}

fn answer(
    call: &Call,
    form: Form,
    place: Option<u8>,
    saved: Result<(), Problem>,
) -> Result<Response, Problem> {
    let Err(problem) = saved else { return Ok(see_other(LIST)) };
    let content = edited(call, form.refused(&problem), place);
    refused_page(call, &problem, "account/address.html", &content)
}

fn edited(call: &Call, form: Form, place: Option<u8>) -> Edited {
    Edited { form, place, countries: call.texts().countries().to_vec() }
}

/// Refuses a wrong postal code, which the API accepts, together with the form's other errors.
fn check(form: &Form) -> Result<(), Problem> {
    let mut checks = Checks::new();
    if let Some(error) = PostalCodeError::of(&read_address(&mut checks, "", &typed(form))) {
        checks.fail("/postal_code", error.to_string());
    }
    Ok(checks.finish()?)
}

fn typed(form: &Form) -> Address {
    let text = |name| form.text(name).to_owned();
    let optional = |name| form.optional(name).map(str::to_owned);
    Address {
        name: text("name"),
        line1: text("line1"),
        line2: optional("line2"),
        city: text("city"),
        region: optional("region"),
        postal_code: optional("postal_code"),
        country: text("country"),
        phone: optional("phone"),
        company: optional("company"),
        district: optional("district"),
    }
}
