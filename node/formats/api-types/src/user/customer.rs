use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::codes::Code;
use shop::detail;
use shop::ids::{ClientId, CustomerId};
use shop::input::line;
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::user::{
    Address, BuyerDetails, CreateCustomer, Customer, CustomerTerms, Filter, InternalDetails, MAX_ADDRESSES,
    Personal, UpdateCustomer, normalize_email,
};
use utoipa::{IntoParams, ToSchema};

use super::details::{check_internal_details, check_terms, read_buyer_details};
use super::{AddressWarning, Purchases};
use crate::user::address::{read_address, read_email, read_phone};
use crate::{Checks, Cursor, Limit, from_value, item, merge_patch};

/// The number identifies such a customer, so it must be complete.
pub const NEEDS_PHONE: &str = detail!(
    "a customer without an email address needs a phone number with its country code, like +49 30 901820"
);

/// The body of `POST /store/v1/customers`. The body of `PATCH` is a merge patch of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerInput {
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
    #[serde(default)]
    #[schema(value_type = Option<String>, max_length = 200)]
    pub name: Option<Private<String>>,
    #[serde(default)]
    #[schema(value_type = Option<String>, max_length = 32)]
    pub phone: Option<Private<String>>,
    /// The customer's addresses. The first is the default.
    #[serde(default)]
    #[schema(value_type = Vec<Address>, max_items = 20)]
    pub addresses: Private<Vec<Address>>,
    #[schema(value_type = BuyerDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: Private<BuyerDetails>,
}

impl CustomerInput {
    /// The command that creates it on behalf of this client.
    pub fn command(self, owner: Option<ClientId>) -> Result<CreateCustomer, Rejection> {
        Ok(CreateCustomer { owner, personal: self.personal(None, false, Checks::new())? })
    }

    /// Values that are unchanged from `before` stay as stored, even if they fail the current validation
    /// rules. `may_lack_email` applies to a new customer.
    fn personal(
        self,
        before: Option<&Personal>,
        may_lack_email: bool,
        mut checks: Checks,
    ) -> Result<Private<Personal>, Rejection> {
        let typed = self.email.into_inner();
        let has_only_phone =
            typed.is_empty() && before.map_or(may_lack_email, |before| before.email.is_empty());
        let email = if has_only_phone || before.is_some_and(|before| before.email == typed) {
            typed
        } else {
            read_email(&mut checks, "/email", &typed)
        };
        let kept = before.map_or(&[][..], |before| &before.addresses);
        let typed = self.addresses.into_inner();
        checks.length("/addresses", typed.len(), 0..=MAX_ADDRESSES, "addresses");
        let addresses: Vec<Address> = typed
            .into_iter()
            .take(MAX_ADDRESSES)
            .enumerate()
            .map(|(at, typed)| match kept.contains(&typed) {
                true => typed,
                false => read_address(&mut checks, &item("/addresses", at), &typed),
            })
            .collect();
        let name = self.name.map(Private::into_inner);
        let phone = self.phone.map(Private::into_inner);
        let is_kept = |typed: &Option<String>, stored: fn(&Personal) -> &Option<String>| {
            before.is_some_and(|before| stored(before) == typed)
        };
        let name = if is_kept(&name, |before| &before.name) {
            name
        } else {
            let name = name.as_deref().map(line);
            checks.optional_line("/name", name.as_deref(), 1..=200);
            name
        };
        let phone = if is_kept(&phone, |before| &before.phone) {
            phone
        } else {
            let country = addresses.first().map(|address| address.country.as_str());
            if has_only_phone {
                let number = phone.and_then(|typed| crate::phone(&typed, country).number());
                if number.is_none() {
                    checks.fail("/phone", NEEDS_PHONE);
                }
                number
            } else {
                phone.map(|typed| read_phone(&mut checks, "/phone", &typed, country))
            }
        };
        let details = read_buyer_details(self.details.into_inner(), &mut checks);
        if details.purchase_order.is_some() {
            checks.fail(
                "/details/purchase_order",
                "a purchase order number belongs to an order, not to a customer",
            );
        }
        checks.finish()?;
        let terms = before.map(|before| before.terms.clone()).unwrap_or_default();
        let internal = before.map(|before| before.internal.clone()).unwrap_or_default();
        Ok(Private(Personal { email, name, phone, addresses, details, terms, internal }))
    }
}

/// The command that applies a merge patch (RFC 7396) to the customer that was read at this revision.
pub fn patch_customer(
    id: CustomerId,
    current: &Customer,
    client: Option<ClientId>,
    patch: Value,
) -> Result<UpdateCustomer, Rejection> {
    let Some(personal) = current.personal.as_ref().map(Private::reveal) else {
        return Err(Rejection::new(Code::Conflict, format!("customer {id} is erased")));
    };
    let before = CustomerInput {
        email: Private(personal.email.clone()),
        name: personal.name.clone().map(Private),
        phone: personal.phone.clone().map(Private),
        addresses: Private(personal.addresses.clone()),
        details: Private(personal.details.clone()),
    };
    let target = serde_json::to_value(&before).unwrap_or(Value::Null);
    let patched: CustomerInput = from_value(merge_patch(target, patch))?;
    Ok(UpdateCustomer {
        id,
        client,
        if_revision: current.revision,
        personal: patched.personal(Some(personal), false, Checks::new())?,
    })
}

/// The body of `POST /admin/v1/customers`. The body of `PATCH /admin/v1/customers/{id}` is a merge patch of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerPatch {
    /// Required for a new customer without `phone`. Changing it ends the customer's sessions.
    #[schema(value_type = Option<String>, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Option<Private<String>>,
    #[schema(value_type = Option<String>, max_length = 200)]
    pub name: Option<Private<String>>,
    #[schema(value_type = Option<String>, max_length = 32)]
    pub phone: Option<Private<String>>,
    /// The customer's addresses. The first is the default.
    #[serde(default)]
    #[schema(value_type = Vec<Address>, max_items = 20)]
    pub addresses: Private<Vec<Address>>,
    #[schema(value_type = BuyerDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: Private<BuyerDetails>,
    #[serde(default)]
    pub terms: CustomerTerms,
    #[schema(value_type = InternalDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub internal: Private<InternalDetails>,
}

impl CustomerPatch {
    /// Returns the command that creates a customer of the shop itself, who can sign in.
    pub fn create(self) -> Result<CreateCustomer, Rejection> {
        Ok(CreateCustomer { owner: None, personal: self.personal(None)? })
    }

    /// Returns the command for a patch of the customer that was read at this revision.
    pub fn command(id: CustomerId, current: &Customer, patch: Value) -> Result<UpdateCustomer, Rejection> {
        let Some(Private(personal)) = &current.personal else {
            return Err(Rejection::new(Code::Conflict, format!("customer {id} is erased")));
        };
        let Personal { email, name, phone, addresses, details, terms, internal } = personal;
        let before = serde_json::json!({
            "email": email, "name": name, "phone": phone, "addresses": addresses,
            "details": details, "terms": terms, "internal": internal,
        });
        let patched: Self = from_value(merge_patch(before, patch))?;
        Ok(UpdateCustomer {
            id,
            client: None,
            if_revision: current.revision,
            personal: patched.personal(Some(personal))?,
        })
    }

    fn personal(self, before: Option<&Personal>) -> Result<Private<Personal>, Rejection> {
        let Self { email, name, phone, addresses, details, terms, internal: Private(internal) } = self;
        let mut checks = Checks::new();
        check_terms(&terms, &mut checks);
        check_internal_details(&internal, &mut checks);
        if email.is_none() && before.is_some_and(|before| !before.email.is_empty()) {
            return Err(Rejection::at(
                Code::InvalidValue,
                "/email",
                detail!("an email address can be changed, but not removed"),
            ));
        }
        if email.is_none() && phone.is_none() {
            return Err(Rejection::at(
                Code::InvalidValue,
                "/email",
                detail!("a customer needs an email address or a phone number"),
            ));
        }
        let may_lack_email = email.is_none();
        let own = CustomerInput { email: email.unwrap_or_default(), name, phone, addresses, details };
        Ok(Private(Personal {
            terms,
            internal,
            ..own.personal(before, may_lack_email, checks)?.into_inner()
        }))
    }
}

/// A customer as the API shows it. An erased customer has no personal data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CustomerView {
    pub id: CustomerId,
    /// The client that created the customer.
    pub client_id: Option<ClientId>,
    /// Null if the customer has only a phone number, or was erased.
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub name: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub phone: Option<Private<String>>,
    #[schema(value_type = Vec<Address>)]
    pub addresses: Private<Vec<Address>>,
    /// Postal codes that do not match their country or state. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub address_warnings: Vec<AddressWarning>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub erased_at: Option<Timestamp>,
    pub revision: u64,
    #[schema(value_type = BuyerDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: Private<BuyerDetails>,
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub terms: CustomerTerms,
    #[schema(value_type = InternalDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub internal: Private<InternalDetails>,
    /// Present only in a list with `purchases=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purchases: Option<Purchases>,
}

impl CustomerView {
    /// The view for staff, which has the internal details.
    pub fn for_staff(id: CustomerId, customer: &Customer) -> Self {
        let internal = customer.personal.as_ref().map(|personal| personal.reveal().internal.clone());
        Self { internal: Private(internal.unwrap_or_default()), ..Self::of(id, customer) }
    }

    /// The view that the customer may see.
    pub fn of(id: CustomerId, customer: &Customer) -> Self {
        let personal = customer.personal.as_ref().map(Private::reveal);
        let wrapped = |text: Option<&String>| text.cloned().map(Private);
        Self {
            id,
            client_id: customer.owner,
            email: wrapped(personal.and_then(Personal::email_address)),
            name: wrapped(personal.and_then(|personal| personal.name.as_ref())),
            phone: wrapped(personal.and_then(|personal| personal.phone.as_ref())),
            addresses: Private(personal.map_or_else(Vec::new, |personal| personal.addresses.clone())),
            address_warnings: personal.map(AddressWarning::of_customer).unwrap_or_default(),
            created_at: customer.created_at,
            updated_at: customer.updated_at,
            erased_at: customer.erased_at,
            revision: customer.revision,
            details: Private(personal.map(|personal| personal.details.clone()).unwrap_or_default()),
            terms: personal.map(|personal| personal.terms.clone()).unwrap_or_default(),
            internal: Private::default(),
            purchases: None,
        }
    }
}

/// The query of `GET /admin/v1/customers`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct CustomersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Only customers with this email address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
    /// Only customers that this client created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_id: Option<ClientId>,
    /// Words to search for: a name, a company, an email address, a phone number, a postal code or an id.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub q: Option<Private<String>>,
    /// The country of the default address, such as `DE`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    /// Created at this time or later.
    #[serde(rename = "created_at[gte]", skip_serializing_if = "Option::is_none")]
    pub created_from: Option<Timestamp>,
    /// Created before this time.
    #[serde(rename = "created_at[lt]", skip_serializing_if = "Option::is_none")]
    pub created_before: Option<Timestamp>,
    /// Last changed at this time or later.
    #[serde(rename = "updated_at[gte]", skip_serializing_if = "Option::is_none")]
    pub updated_from: Option<Timestamp>,
    /// Last changed before this time.
    #[serde(rename = "updated_at[lt]", skip_serializing_if = "Option::is_none")]
    pub updated_before: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub sort: Option<CustomerSort>,
    /// Whether to return the number of matches as `count`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<bool>,
    /// Whether to return what each customer has bought. Requires the scope `orders:view`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub purchases: Option<bool>,
}

/// The sort order of customers. A leading `-` means descending.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum CustomerSort {
    #[serde(rename = "created_at")]
    OldestFirst,
    #[default]
    #[serde(rename = "-created_at")]
    NewestFirst,
    #[serde(rename = "updated_at")]
    LeastRecentlyUpdated,
    #[serde(rename = "-updated_at")]
    MostRecentlyUpdated,
}

impl CustomerSort {
    pub fn is_descending(self) -> bool {
        matches!(self, Self::NewestFirst | Self::MostRecentlyUpdated)
    }

    pub fn is_by_update(self) -> bool {
        matches!(self, Self::LeastRecentlyUpdated | Self::MostRecentlyUpdated)
    }
}

impl CustomersQuery {
    /// Returns whether the query asks for more than the indexes of the state can answer.
    pub fn needs_read_model(&self) -> bool {
        let Self { limit, cursor, email, client_id, sort, purchases, .. } = self.clone();
        let sort = sort.filter(|sort| !sort.is_by_update());
        *self != Self { limit, cursor, email, client_id, sort, purchases, ..Self::default() }
    }

    /// Returns the arguments of [`shop::user::customers`]: filter, `after`, limit.
    pub fn read(&self) -> Result<(Filter, Option<CustomerId>, usize), Rejection> {
        let email = self.email.as_ref().map(|email| normalize_email(email.reveal())).transpose();
        let filter = Filter {
            email: email
                .map_err(|error| Rejection::new(Code::InvalidParameter, format!("email: {error}")))?,
            owner: self.client_id,
            newest_first: self.sort.unwrap_or_default().is_descending(),
        };
        let after = self.cursor.as_ref().map(Cursor::key).transpose()?;
        Ok((filter, after, self.limit.unwrap_or_default().get()))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::ids::CustomerId;
    use shop::private::Private;
    use shop::testing::Harness;
    use shop::user::fixtures::create_customer;
    use shop::user::{Address, Customer, Personal, customer};

    use super::{CustomerInput, CustomerView, patch_customer};
    use crate::from_value;

    #[test]
    fn an_address_is_normalised() {
        let input: CustomerInput = from_value(json!({"email": " Ada@Example.com "})).unwrap();
        let command = input.command(None).unwrap();
        assert_eq!(command.personal.reveal().email, "ada@example.com");
        let input: CustomerInput = from_value(json!({"email": "ada", "name": "", "addresses": []})).unwrap();
        let pointers: Vec<String> =
            input.command(None).unwrap_err().errors.into_iter().map(|at| at.pointer).collect();
        assert_eq!(pointers, ["/email", "/name"]);
    }

    #[test]
    fn a_patch_keeps_the_rest() {
        let mut harness = Harness::new();
        let id: CustomerId = create_customer(&mut harness, None, "ada@example.com");
        let before = customer(&harness.view(), id, None).unwrap().unwrap();
        let command =
            patch_customer(id, &before, None, json!({"phone": "+49 30 901820", "name": null})).unwrap();
        let personal = command.personal.reveal();
        assert_eq!((personal.email.as_str(), personal.name.as_deref()), ("ada@example.com", None));
        harness.ok(command);
        let view = CustomerView::of(id, &customer(&harness.view(), id, None).unwrap().unwrap());
        assert!(!format!("{view:?}").contains("+49"));
        assert_eq!(serde_json::to_value(&view).unwrap()["phone"], "+49 30 901820");
    }

    /// Programs before this one took any text for a country and for a number.
    #[test]
    fn what_is_stored_stays_and_only_what_is_new_is_read() {
        let stored = Address {
            name: "Ada  L".into(),
            line1: "1 Main St".into(),
            line2: None,
            city: "Berlin".into(),
            region: None,
            postal_code: None,
            country: "ZZ".into(),
            phone: Some("none".into()),
            company: None,
            district: None,
        };
        let personal = Personal {
            email: "ada@example.com".into(),
            name: Some(" Ada".into()),
            phone: Some("12".into()),
            addresses: vec![stored.clone()],
            details: Default::default(),
            internal: Default::default(),
            terms: Default::default(),
        };
        let mut harness = Harness::new();
        let id = create_customer(&mut harness, None, "ada@example.com");
        let before = customer(&harness.view(), id, None).unwrap().unwrap();
        let before = Customer { personal: Some(Private(personal.clone())), ..before };
        let patch = |patch| patch_customer(id, &before, None, patch);
        let patched = patch(json!({"email": "Ada <new@example.com>"})).unwrap();
        assert!(patched.personal.reveal() == &Personal { email: "new@example.com".into(), ..personal });
        let mut moved = serde_json::to_value(&stored).unwrap();
        moved["city"] = json!("Paris");
        let refused = patch(json!({"phone": "13", "addresses": [stored, moved]})).unwrap_err();
        let pointers: Vec<&str> = refused.errors.iter().map(|at| at.pointer.as_str()).collect();
        assert_eq!(pointers, ["/addresses/1/country", "/phone"]);
    }
}
