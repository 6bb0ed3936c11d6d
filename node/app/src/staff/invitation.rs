//! Staff invitations: creating the link, looking it up and accepting it.
//!
//! The secret is in the link's fragment. Browsers do not send fragments, so it appears in no log, and an email scanner
//! that opens the link does not consume the invitation. An invitation is accepted with a password and an authenticator
//! app, with a passkey, or through the company's identity provider.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};
use shop::Code;
use shop::ids::StaffId;
use shop::passkey::Owner;
use shop::private::Private;
use shop::staff::{AcceptInvitation, AcceptWithoutPassword, FirstWay, Member, by_invitation};
use shopnode_api_types::Checks;
use shopnode_api_types::passkey::{NewCredential, PasskeyCreationOptions, PasskeyInput};
use shopnode_api_types::staff::{TotpView, TypedCode, check_password, read_code};
use shopnode_auth::totp;
use shopnode_gateway::{Call, ClientAddress, Problem};
use shopnode_telemetry::Redacted;
use zeroize::Zeroizing;

use super::account::{new_recovery_codes, shop_name, totp_view};
use super::identity_provider::Intent;
use super::sign_in::SignedIn;
use super::{busy, encryption_failed, no_randomness, require_enabled, require_passwords};
use crate::passkeys::{Person, creation_options, verify_registration};
use crate::request::user_agent;

/// The page that accepts invitations.
pub const PAGE: &str = "/console/invitation";

/// The secret of a new invitation.
pub struct Secret(Zeroizing<[u8; 32]>);

impl Secret {
    /// Makes the secret of a request: a repeated one gets the same.
    ///
    /// # Errors
    /// When there is no randomness.
    pub(super) fn new(call: &Call, fingerprint: [u8; 32]) -> Result<Self, Problem> {
        call.app.keys.derived_secrets.secret(&call.dedupe(fingerprint)).map(Self).map_err(no_randomness)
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
    pub async fn find(call: &Call, address: ClientAddress, input: &str) -> Result<Self, Problem> {
        let code = input.trim().rsplit("#c=").next().unwrap_or_default();
        let secret = URL_SAFE_NO_PAD.decode(code.as_bytes()).map(Zeroizing::new).unwrap_or_default();
        Self::of_secret(call, address, Sha256::digest(secret.as_slice()).into()).await
    }

    /// Finds the invitation whose secret has this SHA-256.
    ///
    /// # Errors
    /// As [`Invitation::find`].
    pub(super) async fn of_secret(
        call: &Call,
        address: ClientAddress,
        secret_sha256: [u8; 32],
    ) -> Result<Self, Problem> {
        require_enabled(call)?;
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
        require_passwords(call)?;
        let (checked, step) = check_new(call, password, code, self.email(), self.totp.as_slice())?;
        let password_hash = call.app.keys.passwords.hash(checked).await.map_err(busy)?;
        let (codes, recovery_codes) = new_recovery_codes(call, self.id, fingerprint)?;
        let command = AcceptInvitation {
            secret_sha256: self.secret_sha256,
            password_hash,
            sealed_totp: call.app.keys.staff.seal_totp(&self.totp).map_err(encryption_failed)?,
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
        let email = Private(personal.email.clone());
        let display_name = Private(display_name);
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
        let method = FirstWay::Passkey(verify_registration(call, &self.person(call), input)?);
        self.accept_with(call, method, fingerprint).await
    }

    /// Joins the staff without a password. Returns the session and the recovery codes.
    ///
    /// # Errors
    /// `invitation_invalid`, and as [`Call::submit`].
    pub(super) async fn accept_with(
        self,
        call: &Call,
        method: FirstWay,
        fingerprint: [u8; 32],
    ) -> Result<(SignedIn, Vec<String>), Problem> {
        let (codes, recovery_codes) = new_recovery_codes(call, self.id, fingerprint)?;
        let command = AcceptWithoutPassword {
            secret_sha256: self.secret_sha256,
            way: method,
            sealed_totp: call.app.keys.staff.seal_totp(&self.totp).map_err(encryption_failed)?,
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
    let shop = shop_name(call)?;
    let mut checks = Checks::new();
    check_password(&mut checks, "/password", password, email, &shop);
    let code = read_code(&mut checks, "/code", code);
    checks.finish()?;
    let step = verify_first_totp(call, code.as_ref(), secret)?;
    Ok((Redacted::new(password.to_owned()), step))
}

/// Returns the time step of a code that an app shows for a new secret.
///
/// # Errors
/// `sign_in_failed` when it is another code.
pub(crate) fn verify_first_totp(
    call: &Call,
    code: Option<&TypedCode>,
    secret: &[u8],
) -> Result<u64, Problem> {
    let now_s = call.app.clock.now_ms() / 1_000;
    let step = match code {
        Some(TypedCode::Totp(code)) => totp::step_of(secret, *code, now_s),
        _ => None,
    };
    let wrong = "the code is incorrect: scan the QR code again, and check the phone's clock";
    step.ok_or_else(|| Problem::at(Code::SignInFailed, "/code", wrong))
}
