//! Customers, their sessions, and API clients in the HTTP API.

mod address;
mod client;
mod customer;
mod details;
mod email;
mod session;

pub(crate) use address::read_phone;
pub use address::{read_address, read_email};
pub use client::{
    ApiKeyCreated, ApiKeyInput, ApiKeyView, ClientCreated, ClientInput, ClientView, ClientsQuery,
    check_may_grant,
};
pub use customer::{CustomerInput, CustomerPatch, CustomerView, CustomersQuery, patch_customer};
pub(crate) use details::read_vat_id;
pub(crate) use details::{check_internal_details, read_buyer_details};
pub use email::{ChangeEmailInput, NewEmailInput, NewEmailView, UndoEmailInput};
pub use session::{SessionView, SignInCodeInput, SignInCodeView, SignInInput, SignedInView};
