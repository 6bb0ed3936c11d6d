//! Applications for a business account.

use serde::{Deserialize, Serialize};
use shop::catalog::Slug;
use shop::ids::CustomerId;
use shop::input::line;
use shop::pricing::tax::VatCheck;
use shop::user::Personal;
use shop::user::application::{Application, ApplicationStatus, Business};
use shop::{Private, Rejection, Timestamp, detail};
use utoipa::{IntoParams, ToSchema};

use super::{read_phone, read_vat_id};
use crate::{Checks, Cursor, Limit};

const MAX_TEXT_CHARS: usize = 2_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ApplicationInput {
    #[schema(value_type = String, min_length = 1, max_length = 200)]
    pub company: Private<String>,
    /// The VAT id with its country prefix, such as `FR40303265045`.
    #[schema(value_type = Option<String>)]
    pub vat_id: Option<Private<String>>,
    #[schema(value_type = Option<String>, max_length = 32)]
    pub phone: Option<Private<String>>,
    #[schema(value_type = Option<String>, max_length = 2000)]
    pub message: Option<Private<String>>,
    /// The language of the email with the decision, such as `de`. Defaults to the customer's.
    pub language: Option<String>,
}

impl ApplicationInput {
    pub fn read(&self, customer: &Personal) -> Result<Private<Business>, Rejection> {
        let mut checks = Checks::new();
        let company = line(self.company.reveal());
        checks.line("/company", &company, 1..=200);
        let vat_id = read_vat_id(&mut checks, "/vat_id", filled(self.vat_id.as_ref()));
        let country = customer.addresses.first().map(|address| address.country.as_str());
        let phone =
            filled(self.phone.as_ref()).map(|typed| read_phone(&mut checks, "/phone", typed, country));
        let message = read_text(&mut checks, "/message", self.message.as_ref());
        if let Some(tag) = &self.language {
            checks.language("/language", tag);
        }
        checks.finish().map(|()| Private(Business { company, vat_id, phone, message }))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ApproveApplicationInput {
    /// The customer's new group.
    pub group: Slug,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeclineApplicationInput {
    /// The applicant sees it in their account and in the email.
    #[schema(value_type = Option<String>, max_length = 2000)]
    pub reason: Option<Private<String>>,
}

impl DeclineApplicationInput {
    pub fn read(&self) -> Result<Option<Private<String>>, Rejection> {
        let mut checks = Checks::new();
        let reason = read_text(&mut checks, "/reason", self.reason.as_ref());
        checks.finish().map(|()| reason.map(Private))
    }
}

fn filled(typed: Option<&Private<String>>) -> Option<&str> {
    Some(typed?.reveal().trim()).filter(|text| !text.is_empty())
}

fn read_text(checks: &mut Checks, pointer: &str, typed: Option<&Private<String>>) -> Option<String> {
    // A browser counts a line break as one character, and sends two.
    let text = filled(typed)?.replace("\r\n", "\n");
    checks.length(pointer, text.chars().count(), 1..=MAX_TEXT_CHARS, detail!("characters"));
    checks.prose(pointer, &text, 4 * MAX_TEXT_CHARS);
    Some(text)
}

/// A customer's latest application for a business account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApplicationView {
    pub customer_id: CustomerId,
    pub status: ApplicationStatus,
    /// The customer's current address.
    #[schema(value_type = String)]
    pub email: Private<String>,
    #[schema(value_type = String)]
    pub company: Private<String>,
    #[schema(value_type = Option<String>)]
    pub vat_id: Option<Private<String>>,
    /// Null unless the shop is in the EU, and the id is of another member state. Each order checks its id again.
    pub vat_check: Option<VatCheck>,
    #[schema(value_type = Option<String>)]
    pub phone: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub message: Option<Private<String>>,
    pub created_at: Timestamp,
    pub decided_at: Option<Timestamp>,
    /// The group that was granted. The customer's current one is in their `terms`.
    pub group: Option<Slug>,
    /// Why the application was declined.
    #[schema(value_type = Option<String>)]
    pub reason: Option<Private<String>>,
}

impl ApplicationView {
    pub fn of(customer_id: CustomerId, customer: Personal, application: Application) -> Self {
        let status = application.status();
        let Application { business: Private(business), vat_check, created_at, decision, .. } = application;
        let (decided_at, group, reason) =
            decision.map(|it| (Some(it.at), it.group, it.reason)).unwrap_or_default();
        Self {
            customer_id,
            status,
            email: Private(customer.email),
            company: Private(business.company),
            vat_id: business.vat_id.map(Private),
            vat_check,
            phone: business.phone.map(Private),
            message: business.message.map(Private),
            created_at,
            decided_at,
            group,
            reason,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ApplicationsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Defaults to `pending`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<ApplicationStatus>,
}
