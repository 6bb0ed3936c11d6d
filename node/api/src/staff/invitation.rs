//! Staff invitations: creating the link, looking it up and accepting it.
//!
//! The secret is in the link's fragment. Browsers do not send fragments, so it appears in no log, and an email scanner
//! that opens the link does not consume the invitation. An invitation is accepted with a password and an authenticator
//! app, with a passkey, or through the company's identity provider.

use axum::extract::Extension;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::StatusCode;
use sha2::{Digest, Sha256};
use shop::Code;
use shop::ids::StaffId;
use shop::passkey::Owner;
use shop::private::Private;
use shop::staff::{AcceptInvitation, AcceptWithoutPassword, FirstWay, Member, by_invitation};
use shopnode_api_types::Checks;
use shopnode_api_types::passkey::{NewCredential, PasskeyCreationOptions, PasskeyInput};
use shopnode_api_types::staff::{
    AcceptInput, AcceptWithPasskeyInput, InvitationInput, InvitationView, JoinedView, TotpView, TypedCode,
    check_password, read_code,
};
use shopnode_auth::totp;
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{Call, ClientAddress, Json, Policy, Problem, Routes, json};
use shopnode_telemetry::Redacted;
use utoipa_axum::routes;
use zeroize::Zeroizing;

use super::me::{new_recovery_codes, totp_view};
use super::outside::Intent;
use super::sign_in::SignedIn;
use super::{busy, check_is_on, check_passwords, not_made, not_sealed};
use crate::passkeys::{Person, creation_options, verified_new};
use crate::users::session::user_agent;

/// The page that accepts invitations.
pub const PAGE: &str = "/console/invitation";

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(show), Policy::open().linearizable())
        .add(routes!(accept), Policy::open().linearizable())
        .add(routes!(accept_passkey), Policy::open().linearizable())
}

/// The secret of a new invitation.
pub struct Secret(Zeroizing<[u8; 32]>);

impl Secret {
    /// Makes the secret of a request: a repeated one gets the same.
    ///
    /// # Errors
    /// When there is no randomness.
    pub fn new(call: &Call, fingerprint: [u8; 32]) -> Result<Self, Problem> {
        call.app.keys.derived_secrets.secret(&call.dedupe(fingerprint)).map(Self).map_err(not_made)
    }

    pub fn sha256(&self) -> [u8; 32] {
        Sha256::digest(self.0.as_slice()).into()
    }

    /// Returns the secret as the link and the page have it.
    pub fn text(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.0.as_slice())
    }

    /// Returns the link for a person. `base` is the shop's address.
    pub fn link(&self, base: &str) -> String {
        format!("{base}{PAGE}#c={}", self.text())
    }
}

impl From<[u8; 32]> for Secret {
    fn from(random: [u8; 32]) -> Self {
        Self(Zeroizing::new(random))
    }
}

/// An open invitation.
pub struct Invitation {
    pub id: StaffId,
    pub member: Member,
    secret_sha256: [u8; 32],
    /// The secret for the authenticator app of whoever accepts it.
    totp: Zeroizing<[u8; totp::SECRET_BYTES]>,
}

impl Invitation {
    /// Finds the invitation of a code, or of the whole link.
    ///
    /// # Errors
    /// `invitation_invalid`, `rate_limited`, `sign_in_off`, and as [`Call::read`].
    pub async fn find(call: &Call, address: ClientAddress, typed: &str) -> Result<Self, Problem> {
        let code = typed.trim().rsplit("#c=").next().unwrap_or_default();
        let secret = URL_SAFE_NO_PAD.decode(code.as_bytes()).map(Zeroizing::new).unwrap_or_default();
        Self::of_secret(call, address, Sha256::digest(secret.as_slice()).into()).await
    }

    /// Finds the invitation whose secret has this SHA-256.
    ///
    /// # Errors
    /// As [`Invitation::find`].
    pub async fn of_secret(
        call: &Call,
        address: ClientAddress,
        secret_sha256: [u8; 32],
    ) -> Result<Self, Problem> {
        check_is_on(call)?;
        let now = call.app.clock.now();
        let found = call.read_records(|view| Ok(by_invitation(view, secret_sha256, now)?)).await?.value;
        let Some((id, member)) = found else {
            call.app.rate_limits.charge_failure(address)?;
            return Err(Problem::at(
                Code::InvitationInvalid,
                "/invitation",
                "no pending invitation has this code",
            ));
        };
        let totp = call.app.keys.staff.next_totp(&secret_sha256);
        Ok(Self { id, member, secret_sha256, totp })
    }

    pub fn email(&self) -> &str {
        &self.member.personal.reveal().email
    }

    /// Returns the secret for the authenticator app.
    ///
    /// # Errors
    /// When the shop's name cannot be read.
    pub fn totp(&self, call: &Call) -> Result<TotpView, Problem> {
        totp_view(call, self.totp.as_slice(), self.email())
    }

    /// Joins the staff with a password and the code that the authenticator app shows. Returns the session and the recovery codes.
    ///
    /// # Errors
    /// `invalid_value` and `sign_in_failed` at the field, `invitation_invalid`, and as [`Call::submit`].
    pub async fn accept(
        self,
        call: &Call,
        password: &str,
        code: &str,
        fingerprint: [u8; 32],
    ) -> Result<(SignedIn, Vec<String>), Problem> {
        check_passwords(call)?;
        let (checked, step) = check_new(call, password, code, self.email(), self.totp.as_slice())?;
        let password_hash = call.app.keys.passwords.hash(checked).await.map_err(busy)?;
        let (codes, recovery_codes) = new_recovery_codes(call, self.id, fingerprint)?;
        let command = AcceptInvitation {
            secret_sha256: self.secret_sha256,
            password_hash,
            sealed_totp: call.app.keys.staff.seal_totp(&self.totp).map_err(not_sealed)?,
            step,
            recovery_codes,
            user_agent: Private(user_agent(&call.headers)),
        };
        let done = call.execute(command, fingerprint).await?;
        Ok((SignedIn::of(call, done, self.email().to_owned(), None)?, codes))
    }

    /// Returns the intent with which the person joins at the company's provider.
    pub fn intent(&self) -> Intent {
        Intent::Join(self.secret_sha256)
    }

    /// Returns the options for a passkey with which the person joins, or `None` in a shop that cannot have passkeys.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub async fn passkey_options(&self, call: &Call) -> Result<Option<PasskeyCreationOptions>, Problem> {
        let personal = self.member.personal.reveal();
        let display_name = personal.name.clone().unwrap_or_else(|| personal.email.clone());
        let (email, display_name) = (Private(personal.email.clone()), Private(display_name));
        match creation_options(call, &self.person(call), email, display_name).await {
            Err(problem) if problem.code() == Code::SignInOff => Ok(None),
            options => options.map(Some),
        }
    }

    /// Joins the staff with a passkey that an authenticator has made. Returns the session and the recovery codes.
    ///
    /// # Errors
    /// `passkey_refused`, `invitation_invalid`, and as [`Call::submit`].
    pub async fn accept_passkey(
        self,
        call: &Call,
        credential: NewCredential,
        fingerprint: [u8; 32],
    ) -> Result<(SignedIn, Vec<String>), Problem> {
        let input = PasskeyInput { name: None, credential };
        let way = FirstWay::Passkey(verified_new(call, &self.person(call), input)?);
        self.accept_with(call, way, fingerprint).await
    }

    /// Joins the staff without a password. Returns the session and the recovery codes.
    ///
    /// # Errors
    /// `invitation_invalid`, and as [`Call::submit`].
    pub async fn accept_with(
        self,
        call: &Call,
        way: FirstWay,
        fingerprint: [u8; 32],
    ) -> Result<(SignedIn, Vec<String>), Problem> {
        let (codes, recovery_codes) = new_recovery_codes(call, self.id, fingerprint)?;
        let command = AcceptWithoutPassword {
            secret_sha256: self.secret_sha256,
            way,
            sealed_totp: call.app.keys.staff.seal_totp(&self.totp).map_err(not_sealed)?,
            recovery_codes,
            user_agent: Private(user_agent(&call.headers)),
        };
        let done = call.execute(command, fingerprint).await?;
        Ok((SignedIn::of(call, done, self.email().to_owned(), None)?, codes))
    }

    /// Returns the invited person as the owner of a passkey. The invitation takes the place of the session.
    fn person(&self, call: &Call) -> Person {
        let mut session = [0; 16];
        session.copy_from_slice(&self.secret_sha256[..16]);
        Person { owner: Owner::Staff(self.id), session, signed_in_at: call.app.clock.now() }
    }
}

/// Checks a new password and the first code of an authenticator app. Returns the password, and the time step of the code.
fn check_new(
    call: &Call,
    password: &str,
    code: &str,
    email: &str,
    secret: &[u8],
) -> Result<(Redacted<String>, u64), Problem> {
    let shop = super::me::shop_name(call)?;
    let mut checks = Checks::new();
    check_password(&mut checks, "/password", password, email, &shop);
    let code = read_code(&mut checks, "/code", code);
    checks.finish()?;
    let step = prove_app(call, code.as_ref(), secret)?;
    Ok((Redacted::new(password.to_owned()), step))
}

/// Returns the time step of a code that an app shows for a new secret.
///
/// # Errors
/// `sign_in_failed` when it is another code.
pub(super) fn prove_app(call: &Call, code: Option<&TypedCode>, secret: &[u8]) -> Result<u64, Problem> {
    let now_s = call.app.clock.now_ms() / 1_000;
    let step = match code {
        Some(TypedCode::Totp(code)) => totp::step_of(secret, *code, now_s),
        _ => None,
    };
    let wrong = "the code is incorrect: scan the QR code again, and check the phone's clock";
    step.ok_or_else(|| Problem::at(Code::SignInFailed, "/code", wrong))
}

/// Returns a pending invitation and the secret for the authenticator app.
///
/// The request does not consume the invitation.
#[utoipa::path(
    post, path = "/admin/v1/staff/invitation", tag = "staff", operation_id = "show_invitation",
    request_body = InvitationInput,
    responses((status = 200, description = "The invitation", body = InvitationView))
)]
async fn show(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<InvitationInput>,
) -> Result<Response, Problem> {
    let found = Invitation::find(&call, address, body.value.invitation.reveal()).await?;
    let email = Private(found.email().to_owned());
    let view = InvitationView {
        email,
        role: found.member.role.clone(),
        totp: found.totp(&call)?,
        passkey: found.passkey_options(&call).await?,
    };
    json(StatusCode::OK, &view, None)
}

/// Accepts an invitation with a password and a code from the authenticator app.
///
/// The recovery codes are returned only in this response.
#[utoipa::path(
    put, path = "/admin/v1/staff/invitation", tag = "staff", operation_id = "accept_invitation",
    request_body = AcceptInput,
    responses(
        (status = 201, description = "The recovery codes and the first session", body = JoinedView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn accept(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<AcceptInput>,
) -> Result<Response, Problem> {
    let input = &body.value;
    if !input.wants_token {
        refuse_cross_site(&call.app.http, &call.headers)?;
    }
    let found = Invitation::find(&call, address, input.invitation.reveal()).await?;
    let joined = found.accept(&call, input.password.reveal(), input.code.reveal(), body.fingerprint).await?;
    let (signed_in, codes) = joined;
    let view = JoinedView { recovery_codes: Private(codes), session: signed_in.view(input.wants_token) };
    signed_in.created(input.wants_token, &view)
}

/// Accepts an invitation with only a passkey.
///
/// The body contains the result of `navigator.credentials.create()` for the options from
/// `POST /admin/v1/staff/invitation`. The recovery codes are returned only in this response.
#[utoipa::path(
    put, path = "/admin/v1/staff/invitation/passkey", tag = "staff", operation_id = "accept_invitation_with_passkey",
    request_body = AcceptWithPasskeyInput,
    responses(
        (status = 201, description = "The recovery codes and the first session, as a cookie", body = JoinedView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn accept_passkey(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<AcceptWithPasskeyInput>,
) -> Result<Response, Problem> {
    refuse_cross_site(&call.app.http, &call.headers)?;
    let AcceptWithPasskeyInput { invitation, credential } = body.value;
    let found = Invitation::find(&call, address, invitation.reveal()).await?;
    let (signed_in, codes) = found.accept_passkey(&call, credential, body.fingerprint).await?;
    let view = JoinedView { recovery_codes: Private(codes), session: signed_in.view(false) };
    signed_in.created(false, &view)
}
