//! Forms of pages: what the reader typed, and the errors at its fields.
//!
//! A handler takes a [`Form`], and its route has `Policy::form`. If a check or a command refuses what was typed, the
//! handler answers with the same page and `form.refused(&problem)`. `templates/form.html` shows the fields.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use axum::extract::{FromRequest, Request};
use http::Uri;
use serde::Serialize;
use sha2::{Digest, Sha256};
use shop::Code;
use shopnode_api_types::Checks;
use shopnode_api_types::user::check_email_domain;
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{App, Call, Problem, Raw, form_pairs};

use super::problem::Explained;

/// A form. Templates get it as `form`.
#[derive(Clone, Default, Serialize)]
pub struct Form {
    /// The value of each field.
    values: BTreeMap<String, String>,
    /// For each wrong field the name of the text in `[wrong]` that describes the error.
    errors: BTreeMap<String, String>,
    /// Why the form was refused.
    problem: Option<Explained>,
    #[serde(skip)]
    fingerprint: [u8; 32],
}

impl Form {
    /// Makes a form with these values. The last value of a name counts.
    pub fn of<N: Into<String>, V: Into<String>>(values: impl IntoIterator<Item = (N, V)>) -> Self {
        let values = values.into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        Self { values, ..Self::default() }
    }

    /// Returns the form with another value of a field.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<String>) -> Self {
        self.values.insert(name.to_owned(), value.into());
        self
    }

    /// Returns the SHA-256 of the body.
    pub fn fingerprint(&self) -> [u8; 32] {
        self.fingerprint
    }

    /// Returns the value of the field `nonce`, or a new random one.
    ///
    /// # Errors
    /// As [`App::fresh_request`].
    pub fn nonce(&self, call: &Call) -> Result<String, Problem> {
        Ok(self.optional("nonce").map_or(call.app.fresh_request()?.to_string(), str::to_owned))
    }

    /// Returns a call that is carried out once, however often this very form is sent. The form needs the field `nonce`.
    pub fn keyed(&self, call: &Call) -> Call {
        call.with_key(self.fingerprint.iter().map(|byte| format!("{byte:02x}")).collect())
    }

    /// Returns the value of a field without spaces around it. It is empty if the field is missing.
    pub fn text(&self, name: &str) -> &str {
        self.values.get(name).map_or("", |value| value.trim())
    }

    /// Returns the value of a field as it was sent. A password may begin with a space.
    pub fn exact(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }

    /// Returns the value of a field, or `None` if the field is empty.
    pub fn optional(&self, name: &str) -> Option<&str> {
        Some(self.text(name)).filter(|value| !value.is_empty())
    }

    pub fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.values.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns whether the browser sent a field: a box was checked, or a button with this name was pressed.
    pub fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// Parses the value of a field.
    ///
    /// # Errors
    /// `invalid_value` at the field.
    pub fn parse<T>(&self, name: &str) -> Result<T, Problem>
    where
        T: FromStr,
        T::Err: fmt::Display,
    {
        let wrong = |error: T::Err| Problem::at(Code::InvalidValue, format!("/{name}"), error.to_string());
        self.text(name).parse().map_err(wrong)
    }

    /// Refuses an email address such as `ada@gmail`. The API accepts it, because programs and stored records may have one.
    ///
    /// # Errors
    /// `invalid_value` at the field.
    pub fn check_email_domain(&self, name: &str) -> Result<(), Problem> {
        let mut checks = Checks::new();
        check_email_domain(&mut checks, &format!("/{name}"), self.text(name));
        Ok(checks.finish()?)
    }

    /// Returns the form with the errors of a problem. The last member of each pointer names the field: `/addresses/0/city` is
    /// an error at `city`.
    #[must_use]
    pub fn refused(mut self, problem: &Problem) -> Self {
        for error in problem.errors() {
            let field = error.pointer.rsplit('/').next().unwrap_or_default().to_owned();
            let text = if error.code == Code::InvalidValue { field.clone() } else { error.code.to_string() };
            self.errors.entry(field).or_insert(text);
        }
        self.problem = Some(Explained::of(problem.code()));
        self
    }
}

/// The values are personal, and some are secret.
impl fmt::Debug for Form {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Form").field("fields", &self.values.keys()).finish_non_exhaustive()
    }
}

impl FromRequest<App> for Form {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        refuse_cross_site(&app.http, request.headers())?;
        let Raw(body) = Raw::from_request(request, app).await?;
        let text = std::str::from_utf8(&body)
            .map_err(|_| Problem::new(Code::MalformedBody, "the form is not UTF-8"))?;
        let fingerprint = Sha256::digest(&body).into();
        Ok(Self { fingerprint, ..Self::of(form_pairs(text)) })
    }
}

/// Returns a parameter of the query.
pub fn parameter(uri: &Uri, name: &str) -> Option<String> {
    let pairs = form_pairs(uri.query().unwrap_or_default());
    pairs.into_iter().find(|(found, _)| found == name).map(|(_, value)| value)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::Code;
    use shopnode_api_types::Checks;
    use shopnode_gateway::Problem;

    use super::Form;

    #[test]
    fn fields_are_read_as_they_were_typed() {
        let form = Form::of([("city", " Berlin "), ("place", "x"), ("place", "2"), ("line2", " ")]);
        assert_eq!((form.text("city"), form.text("country")), ("Berlin", ""));
        assert_eq!((form.optional("line2"), form.optional("city")), (None, Some("Berlin")));
        assert_eq!((form.has("line2"), form.has("country")), (true, false));
        assert_eq!(form.parse::<u8>("place").unwrap(), 2);
        let wrong = form.parse::<u8>("city").unwrap_err();
        assert_eq!((wrong.code(), wrong.errors()[0].pointer.as_str()), (Code::InvalidValue, "/city"));
        assert!(!format!("{form:?}").contains("Berlin"));
    }

    #[test]
    fn a_refused_form_keeps_its_values_and_has_the_errors() {
        let mut checks = Checks::new();
        checks.fail("/addresses/3/country", "no such country");
        checks.fail("/addresses/3/country", "too long");
        let problem = Problem::from(checks.finish().unwrap_err());
        let refused = Form::of([("country", "XX")]).refused(&problem);
        let expected = json!({
            "values": {"country": "XX"}, "errors": {"country": "country"},
            "problem": {"code": "invalid_value", "group": "refused"},
        });
        assert_eq!(serde_json::to_value(&refused).unwrap(), expected);

        let problem = Problem::at(Code::SignInCodeInvalid, "/code", "2 tries are left");
        let refused = serde_json::to_value(Form::default().refused(&problem)).unwrap();
        assert_eq!(refused["errors"], json!({"code": "sign_in_code_invalid"}));
    }
}
