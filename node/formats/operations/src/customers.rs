//! Customers: their accounts and sign-in, and what staff do with them.

use shop::ids::{ClientId, CustomerId, OrderId, PasskeyId, SessionId};
use shop::user::Address;
use shop::user::Scope::{CustomersRead, CustomersWrite};
use shopnode_api_types::Problem;
use shopnode_api_types::oauth::GrantedAppView;
use shopnode_api_types::order::{
    ClaimInput, MyOrdersQuery, OrderView, UnclaimedOrderView, UnclaimedOrdersQuery,
};
use shopnode_api_types::passkey::{
    PasskeyAddedView, PasskeyCreationOptions, PasskeyInput, PasskeyNameInput, PasskeyRequestOptions,
    PasskeySignInInput, PasskeyView,
};
use shopnode_api_types::user::{
    ApplicationInput, ApplicationView, ApplicationsQuery, ApproveApplicationInput, ChangeEmailInput,
    CustomerExport, CustomerInput, CustomerPatch, CustomerView, CustomersQuery, DeclineApplicationInput,
    Erasure, ExportQuery, GuestView, GuestsQuery, NewEmailInput, NewEmailView, PrivacyExport, PrivacyRequest,
    SessionView, SignInCodeInput, SignInCodeView, SignInInput, SignedInView, UndoEmailInput,
};

use crate::declare::operations;
use crate::headers::INVOICES_KEPT_UNTIL;
use crate::input::{Id, Json, MaybeJson, Named, Patch, Query};
use crate::policy::PASSKEY_BYTES;
use crate::schema::{CountedList, List, MERGE_PATCH, PROBLEM};
use crate::{Field, Media, Policy};

operations! {
    "customers":

    /// Lists or searches customers.
    ListCustomers: GET "/admin/v1/customers", Policy::staff(CustomersRead),
        (Query<CustomersQuery>) -> 200 "Customers": CountedList<CustomerView>;

    /// Returns a customer.
    GetAnyCustomer: GET "/admin/v1/customers/{id}", Policy::staff(CustomersRead),
        (Named<CustomerId>) -> 200 "The customer": CustomerView, 304 "Not modified";

    /// Exports all data that the shop stores about a customer, for a data subject access request.
    ///
    /// The export includes the internal details of the customer and the orders. Also requires the scope `orders:view`.
    ExportCustomer: GET "/admin/v1/customers/{id}/export", Policy::staff(CustomersRead),
        (Named<CustomerId>, Query<ExportQuery>) -> 200 "The customer and one page of their orders": CustomerExport;

    /// Erases the personal data of a customer, including in their orders.
    EraseCustomer: POST "/admin/v1/customers/{id}/erase", Policy::staff(CustomersWrite),
        (Named<CustomerId>) -> 204 "The personal data was erased" [INVOICES_KEPT_UNTIL];

    /// Updates a customer with a JSON merge patch (RFC 7396).
    PatchAnyCustomer: PATCH "/admin/v1/customers/{id}", Policy::staff(CustomersWrite).conditional(),
        (Named<CustomerId>, Patch<CustomerPatch>) -> 204 "The customer was updated";

    /// Creates a customer who can sign in to the shop.
    AddCustomer: POST "/admin/v1/customers", Policy::staff(CustomersWrite),
        (Json<CustomerPatch>) -> 201 "The customer": CustomerView;

    /// Lists applications for a business account, oldest first.
    ListBusinessApplications: GET "/admin/v1/business-applications", Policy::staff(CustomersRead),
        (Query<ApplicationsQuery>) -> 200 "Applications": List<ApplicationView>;

    /// Returns a customer's application for a business account.
    GetBusinessApplication: GET "/admin/v1/customers/{id}/business-application", Policy::staff(CustomersRead),
        (Named<CustomerId>) -> 200 "The application": ApplicationView;

    /// Approves a pending application, and puts the customer into a group.
    ///
    /// The company and the VAT id are copied to the customer, and the phone number if they have none. It grants no tax
    /// exemption.
    ApproveBusinessApplication: POST "/admin/v1/customers/{id}/business-application/approve",
        Policy::staff(CustomersWrite),
        (Named<CustomerId>, Json<ApproveApplicationInput>) -> 204 "The application was approved";

    /// Declines a pending application.
    ///
    /// The customer can apply again.
    DeclineBusinessApplication: POST "/admin/v1/customers/{id}/business-application/decline",
        Policy::staff(CustomersWrite),
        (Named<CustomerId>, MaybeJson<DeclineApplicationInput>) -> 204 "The application was declined";

    /// Lists or searches buyers without an account.
    ///
    /// Returns up to 20 guests of the latest 500 orders that match. Also requires the scope `orders:view`.
    ListGuests: GET "/admin/v1/guests", Policy::staff(CustomersRead).whole_list(),
        (Query<GuestsQuery>) -> 200 "Guests, in one page": List<GuestView>;

    /// Exports all data under an email address: customers, their orders, orders placed as a guest, and drafts.
    ///
    /// Also requires the scope `orders:view`.
    ExportPerson: GET "/admin/v1/privacy/export", Policy::staff(CustomersRead),
        (Query<PrivacyRequest>) -> 200 "The data": PrivacyExport;

    /// Erases all personal data under an email address: customers, their orders, orders placed as a guest, and drafts.
    ///
    /// It also removes the person from other people's records, for example as the recipient of a gift card.
    /// The orders are retained without it. The request is safe to repeat, and then counts only what was left.
    ErasePerson: POST "/admin/v1/privacy/erase", Policy::staff(CustomersWrite),
        (Json<PrivacyRequest>) -> 200 "What was erased": Erasure;

    "store":

    /// Lists the apps that may use the customer's account, in one page.
    ListMyApps: GET "/store/v1/me/apps", Policy::customer().whole_list(),
        () -> 200 "Apps": List<GrantedAppView>;

    /// Revokes an app's access to the customer's account, on all devices.
    ForgetMyApp: DELETE "/store/v1/me/apps/{id}", Policy::customer(),
        (Id<ClientId>) -> 204 "The app's access was revoked";

    /// Creates a customer.
    ///
    /// A shopper gets the same response if an account with this email address already exists.
    /// That account is not changed.
    CreateCustomer: POST "/store/v1/customers", Policy::guest_or(CustomersWrite),
        (Json<CustomerInput>) -> 201 "The customer": CustomerView;

    /// Returns a customer.
    GetCustomer: GET "/store/v1/customers/{id}", Policy::only(CustomersRead),
        (Id<CustomerId>) -> 200 "The customer": CustomerView, 304 "Not modified";

    /// Updates a customer with a JSON merge patch (RFC 7396).
    PatchCustomer: PATCH "/store/v1/customers/{id}", Policy::only(CustomersWrite),
        (Id<CustomerId>, Patch<CustomerInput> = "The fields to update; null removes a field")
        -> 200 "The updated customer": CustomerView;

    /// Erases the personal data of a customer, including in their orders.
    EraseOwnCustomer: DELETE "/store/v1/customers/{id}", Policy::only(CustomersWrite),
        (Id<CustomerId>) -> 204 "The personal data was erased" [INVOICES_KEPT_UNTIL];

    /// Sends a verification code to a new email address.
    ///
    /// Requires a sign-in within the last 10 minutes.
    RequestNewEmailCode: POST "/store/v1/me/email/code", Policy::customer(),
        (Json<NewEmailInput>) -> 202 "A code is emailed, unless the address has reached its rate limit": NewEmailView;

    /// Changes the customer's email address, and revokes their other sessions.
    ///
    /// Requires the code that was sent to the new address. The owner of the old address can undo the change for seven days.
    ChangeMyEmail: PUT "/store/v1/me/email", Policy::customer(),
        (Json<ChangeEmailInput>) -> 200 "The updated customer": CustomerView;

    /// Reverts an email address change, and revokes all sessions of the account.
    ///
    /// The token is in the link that was sent to the old address.
    UndoEmailChange: POST "/store/v1/email/undo", Policy::open(),
        (Json<UndoEmailInput>) -> 204 "The previous email address was restored";

    /// Returns the signed-in customer.
    GetMe: GET "/store/v1/me", Policy::account(),
        () -> 200 "The customer": CustomerView, 304 "Not modified";

    /// Updates the signed-in customer with a JSON merge patch (RFC 7396).
    ///
    /// The email address is used to sign in, so it can only be changed with `PUT /store/v1/me/email`.
    PatchMe: PATCH "/store/v1/me", Policy::account().looks_at(&[Field::Revision]),
        (Patch<CustomerInput> = "The fields to update, except `email`; null removes a field")
        -> 200 "The updated customer": CustomerView;

    /// Erases the customer's personal data, including in their orders, and revokes all sessions.
    EraseMe: DELETE "/store/v1/me", Policy::customer(),
        ()
        -> 204 "The personal data was erased" [INVOICES_KEPT_UNTIL],
           409 "An order has not been shipped yet": Problem as PROBLEM;

    /// Returns the customer's application for a business account.
    GetMyBusinessApplication: GET "/store/v1/me/business-application", Policy::account(),
        () -> 200 "The application": ApplicationView, 404 "The customer has not applied": Problem as PROBLEM;

    /// Applies for a business account.
    ///
    /// Requires the storefront's setting `forms.business_account`. A pending application cannot be changed, and sending
    /// it again has no effect.
    SubmitBusinessApplication: POST "/store/v1/me/business-application", Policy::account(),
        (Json<ApplicationInput>)
        -> 204 "The application was submitted",
           409 "The setting is off, or another application is pending or approved": Problem as PROBLEM;

    /// Lists the customer's addresses in one page, the default address first.
    ListMyAddresses: GET "/store/v1/me/addresses", Policy::account().whole_list(),
        () -> 200 "Addresses": List<Address>;

    /// Adds an address at the end of the list.
    AddMyAddress: POST "/store/v1/me/addresses", Policy::account().looks_at(&[Field::Revision]),
        (Json<Address>) -> 201 "The updated list of addresses": List<Address>;

    /// Replaces the address at a zero-based position in the list.
    ReplaceMyAddress: PUT "/store/v1/me/addresses/{position}", Policy::account().conditional(),
        (Id<u8> = "The zero-based position in the list", Json<Address>)
        -> 200 "The updated list of addresses": List<Address>;

    /// Removes the address at a zero-based position in the list.
    ///
    /// The following addresses move up.
    RemoveMyAddress: DELETE "/store/v1/me/addresses/{position}", Policy::account().conditional(),
        (Id<u8> = "The zero-based position in the list") -> 200 "The updated list of addresses": List<Address>;

    /// Lists the customer's own orders: those placed while signed in, and those claimed later.
    ListMyOrders: GET "/store/v1/me/orders", Policy::account(),
        (Query<MyOrdersQuery>) -> 200 "Orders": List<OrderView>;

    /// Assigns a guest order to the customer.
    ///
    /// Requires the order's token, unless the order has the customer's email address and no postal code.
    ClaimOrder: POST "/store/v1/me/orders/{id}", Policy::account().looks_at(&[Field::OrderToken]),
        (Id<OrderId>) -> 200 "The updated order": OrderView;

    /// Lists guest orders that were placed with the customer's email address, newest first.
    ///
    /// Only their number and date are shown until the customer claims them.
    ListMyUnclaimedOrders: GET "/store/v1/me/orders/unclaimed", Policy::account(),
        (Query<UnclaimedOrdersQuery>) -> 200 "Orders": List<UnclaimedOrderView>;

    /// Claims guest orders that were placed with the customer's email address.
    ///
    /// Requires the postal code of the order.
    ClaimOrders: POST "/store/v1/me/orders/unclaimed", Policy::account(),
        (Json<ClaimInput>) -> 200 "The claimed orders": List<UnclaimedOrderView>;

    /// Lists the customer's active sessions in one page, oldest first.
    ListMySessions: GET "/store/v1/me/sessions", Policy::customer().whole_list(),
        () -> 200 "Sessions": List<SessionView>;

    /// Revokes all of the customer's sessions except the current one.
    EndMyOtherSessions: DELETE "/store/v1/me/sessions", Policy::customer(),
        () -> 204 "All other sessions were revoked";

    /// Revokes one session, which signs out its device.
    EndMySession: DELETE "/store/v1/me/sessions/{id}", Policy::customer(),
        (Id<SessionId>) -> 204 "The session was revoked or had already ended";

    /// Returns the options for `navigator.credentials.get()`.
    ///
    /// The options are valid for 10 minutes, in this browser only.
    RequestPasskeyOptions: POST "/store/v1/session/passkey/options", Policy::open(),
        ()
        -> 200 "The options; a cookie binds them to the browser": PasskeyRequestOptions,
           403 "The request is cross-site: it did not come from the shop's own pages": Problem as PROBLEM;

    /// Signs in with a passkey.
    ///
    /// The body contains the result of `navigator.credentials.get()`. A repeated request returns the same session.
    SignInWithPasskey: POST "/store/v1/session/passkey", Policy::open().reads(Media::Json, Some(PASSKEY_BYTES)),
        (Json<PasskeySignInInput>)
        -> 201 "The session, as a cookie": SignedInView,
           403 "The request is cross-site: it did not come from the shop's own pages": Problem as PROBLEM;

    /// Lists the customer's passkeys in one page, oldest first.
    ListMyPasskeys: GET "/store/v1/me/passkeys", Policy::customer().whole_list(),
        () -> 200 "Passkeys": List<PasskeyView>;

    /// Returns the options for `navigator.credentials.create()`.
    ///
    /// Requires a sign-in within the last 10 minutes.
    CreatePasskeyOptions: POST "/store/v1/me/passkeys/options", Policy::customer(),
        () -> 200 "The options, valid for 10 minutes in this session": PasskeyCreationOptions;

    /// Adds a passkey.
    ///
    /// The body contains the result of `navigator.credentials.create()`. Requires a sign-in within the last 10 minutes.
    AddMyPasskey: POST "/store/v1/me/passkeys", Policy::customer().reads(Media::Json, Some(PASSKEY_BYTES)),
        (Json<PasskeyInput>) -> 201 "The passkey": PasskeyAddedView;

    /// Renames a passkey.
    RenameMyPasskey: PATCH "/store/v1/me/passkeys/{id}", Policy::customer(),
        (Id<PasskeyId>, Json<PasskeyNameInput> as MERGE_PATCH) -> 204 "The passkey was renamed";

    /// Removes a passkey.
    ///
    /// Sessions that were created with it remain valid.
    RemoveMyPasskey: DELETE "/store/v1/me/passkeys/{id}", Policy::customer(),
        (Id<PasskeyId>) -> 204 "The passkey was removed, by this or an earlier request";

    /// Emails a code for signing in or signing up.
    ///
    /// The response is the same whether or not a customer has this email address.
    RequestSignInCode: POST "/store/v1/session/code", Policy::open(),
        (Json<SignInCodeInput>)
        -> 202 "A code is emailed, unless the address has reached its rate limit": SignInCodeView,
           403 "The request is cross-site: it did not come from the shop's own pages": Problem as PROBLEM;

    /// Signs in with the emailed code, on the device that requested it.
    ///
    /// The first sign-in creates the customer.
    SignIn: POST "/store/v1/session", Policy::open(),
        (Json<SignInInput>)
        -> 201 "The session: a cookie, or a token for an app that sent its `device_token`": SignedInView,
           403 "The request is cross-site: it did not come from the shop's own pages": Problem as PROBLEM;

    /// Signs out, which revokes the session on every node.
    ///
    /// A request without a session also succeeds.
    SignOut: DELETE "/store/v1/session", Policy::open(),
        ()
        -> 204 "Signed out",
           403 "The request is cross-site: it did not come from the shop's own pages": Problem as PROBLEM;
}
