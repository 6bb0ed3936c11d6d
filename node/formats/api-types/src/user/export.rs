//! The exports of all data about a customer or an email address.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::catalog::LineFieldValues;
use shop::order::Recipient;
use shop::{Private, Timestamp};
use utoipa::{IntoParams, ToSchema};

use super::{ApplicationView, CustomerView, SessionView};
use crate::invoice::InvoiceView;
use crate::meta::MetaPurchaseExport;
use crate::oauth::GrantedAppView;
use crate::order::{DraftView, OrderView, UnclaimedOrderView};
use crate::passkey::PasskeyView;
use crate::returns::ReturnView;
use crate::withdrawal::WithdrawalView;
use crate::{Cursor, Limit, Page};

/// The query of `GET /admin/v1/customers/{id}/export`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ExportQuery {
    /// The number of orders on a page.
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

/// All data that the shop stores about a customer.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CustomerExport {
    pub customer: CustomerView,
    pub business_application: Option<ApplicationView>,
    /// One page of the customer's orders.
    pub orders: Page<OrderView>,
    /// The returns of those orders.
    #[serde(default)]
    pub returns: Vec<ReturnView>,
    /// The invoices and credit notes of these orders. They outlast an erasure until their `keep_until`.
    pub invoices: Vec<InvoiceView>,
    /// The withdrawals from the orders on this page.
    #[serde(default)]
    pub withdrawals: Vec<WithdrawalView>,
    /// What is kept for reporting these orders to Meta.
    #[serde(default)]
    pub meta_purchases: Vec<MetaPurchaseExport>,
    /// The devices on which the customer is signed in.
    pub sessions: Vec<SessionView>,
    pub passkeys: Vec<PasskeyView>,
    pub outside_accounts: Vec<OutsideAccountExport>,
    /// The apps that may use the customer's account.
    pub apps: Vec<GrantedAppView>,
    /// The email addresses that the customer had within the last 7 days.
    pub earlier_emails: Vec<EarlierEmail>,
    /// The guest orders that were placed with the customer's email address. They are not assigned
    /// to any customer, so erasing the customer does not erase them.
    pub unclaimed_orders: Vec<UnclaimedOrderView>,
    /// The orders that were imported from another system.
    #[serde(default)]
    pub past_orders: Vec<shop::past_order::PastOrder>,
    #[serde(default)]
    pub subscription: crate::subscriber::SubscriptionExport,
}

/// An identity provider account that the customer signs in with.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OutsideAccountExport {
    #[schema(example = "https://accounts.example.com")]
    pub issuer: String,
    pub linked_at: Timestamp,
}

/// A previous email address of the customer.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct EarlierEmail {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    pub changed_at: Timestamp,
}

/// All data that the shop stores under an email address.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct PrivacyExport {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    /// The customers with this address, each with all their orders. Every API client can have one.
    pub customers: Vec<CustomerExport>,
    /// The orders with this address that belong to none of `customers`.
    pub guest_orders: Vec<OrderView>,
    /// The returns of those orders.
    #[serde(default)]
    pub guest_returns: Vec<ReturnView>,
    /// The invoices and credit notes of `guest_orders`.
    pub guest_invoices: Vec<InvoiceView>,
    /// What is kept for reporting `guest_orders` to Meta.
    #[serde(default)]
    pub guest_meta_purchases: Vec<MetaPurchaseExport>,
    pub drafts: Vec<DraftView>,
    /// What was typed into the storefront's checkout and is kept with a cart, by the name of each field.
    #[serde(default)]
    #[schema(value_type = Vec<BTreeMap<String, String>>)]
    pub checkouts: Vec<Private<BTreeMap<String, String>>>,
    /// The values of line fields for each item in the person's carts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cart_fields: Vec<LineFieldValues>,
    /// The messages for the recipients of gift cards in the person's carts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub cart_gift_messages: Vec<Private<String>>,
    /// The withdrawals from `guest_orders`, and others that were declared with this address.
    #[serde(default)]
    pub withdrawals: Vec<WithdrawalView>,
    /// What staff have noted on these orders and, with the scope `payments:view`, on the customers' gift cards.
    pub notes: Vec<StaffNote>,
    /// What buyers have entered about the person as the recipient of a gift card, in orders, drafts and carts.
    #[serde(default)]
    #[schema(value_type = Vec<Recipient>)]
    pub gift_card_recipients: Vec<Private<Recipient>>,
    #[serde(default)]
    pub subscription: crate::subscriber::SubscriptionExport,
}

#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StaffNote {
    /// The id of an order or a gift card.
    pub about: String,
    #[schema(value_type = String)]
    pub text: Private<String>,
}
