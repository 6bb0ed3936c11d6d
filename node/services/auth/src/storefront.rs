//! The password of a storefront that is not open yet, and passes with which a browser sees it or previews a theme.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::Timestamp;
use shop::authority::Credential;
use shop::ids::StaffSessionId;
use shop::storefront::storefront;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};
use storage::{Fault, ReadBytes};

use crate::Principal;

#[derive(Debug, Clone)]
pub struct StorefrontKeys {
    hashes: DerivedKey,
    passes: DerivedKey,
}

impl StorefrontKeys {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: &SealKey) -> Result<Self, SealError> {
        Ok(Self { hashes: seal.derive(Purpose::Storefront)?, passes: seal.derive(Purpose::StorefrontPass)? })
    }

    /// Returns the hash that the state stores. Without the seal key, nobody can try passwords against it.
    pub fn hash(&self, password: &str) -> [u8; 32] {
        self.hashes.sign(format!("password {}", password.trim()).as_bytes())
    }

    /// Returns what stands for a visitor in the traffic counters.
    pub fn visitor(&self, network: u128, user_agent: &[u8]) -> u64 {
        let tag = self.hashes.sign(&[b"visitor ".as_slice(), &network.to_be_bytes(), user_agent].concat());
        u64::from_be_bytes(tag.first_chunk().copied().unwrap_or_default())
    }

    /// In constant time.
    pub fn is_password(&self, hash: &[u8; 32], typed: &str) -> bool {
        self.hashes.verify(format!("password {}", typed.trim()).as_bytes(), hash)
    }

    /// Returns the pass of a browser that knows the password. A new password makes it invalid.
    pub fn pass(&self, hash: &[u8; 32]) -> String {
        self.sign(&format!("pass {}", URL_SAFE_NO_PAD.encode(hash)))
    }

    pub fn is_pass(&self, hash: &[u8; 32], pass: &str) -> bool {
        self.verify(&format!("pass {}", URL_SAFE_NO_PAD.encode(hash)), pass)
    }

    /// Returns the pass of a staff member whose session is on the console's own host. It opens only the storefront.
    pub fn staff_pass(&self, session: StaffSessionId) -> String {
        format!("{session}.{}", self.sign(&format!("staff {session}")))
    }

    /// Returns the session of such a pass. It may have ended.
    pub fn staff_session(&self, pass: &str) -> Option<StaffSessionId> {
        let (session, tag) = pass.split_once('.')?;
        session.parse().ok().filter(|_| self.verify(&format!("staff {session}"), tag))
    }

    /// Returns a token that shows the storefront in a theme, even if the storefront is not open. It ends early with a new
    /// password, or when its issuer loses access.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn preview(
        &self,
        read: &dyn ReadBytes,
        theme: u32,
        issuer: &Principal,
        expires_at: Timestamp,
    ) -> Result<String, Fault> {
        Ok(format!("{theme}.{}", self.link(read, &format!("theme {theme}"), issuer, expires_at)?))
    }

    /// Returns the theme of a valid token.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn previewed(&self, read: &dyn ReadBytes, token: &str, now: Timestamp) -> Result<Option<u32>, Fault> {
        let Some((theme, link)) = token.split_once('.') else { return Ok(None) };
        let is_valid = self.is_link(read, &format!("theme {theme}"), link, now)?;
        Ok(theme.parse().ok().filter(|_| is_valid))
    }

    /// As [`StorefrontKeys::preview`], for the draft of the design.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn design_preview(
        &self,
        read: &dyn ReadBytes,
        issuer: &Principal,
        expires_at: Timestamp,
    ) -> Result<String, Fault> {
        self.link(read, "design", issuer, expires_at)
    }

    /// # Errors
    /// When the state cannot be read.
    pub fn is_design_preview(
        &self,
        read: &dyn ReadBytes,
        token: &str,
        now: Timestamp,
    ) -> Result<bool, Fault> {
        self.is_link(read, "design", token, now)
    }

    fn link(
        &self,
        read: &dyn ReadBytes,
        subject: &str,
        issuer: &Principal,
        expires_at: Timestamp,
    ) -> Result<String, Fault> {
        // A member's link outlives the session in which it was made.
        let issuer = match issuer {
            Principal::Staff { id, .. } => id.to_string(),
            Principal::ApiKey { id, .. } => id.to_string(),
            Principal::Client { id, .. } => id.to_string(),
            Principal::Guest | Principal::Customer { .. } | Principal::CustomerApp { .. } => String::new(),
        };
        let claim = format!("{}.{issuer}", expires_at.millis());
        Ok(format!("{claim}.{}", self.sign(&link_text(read, subject, &claim)?)))
    }

    fn is_link(
        &self,
        read: &dyn ReadBytes,
        subject: &str,
        link: &str,
        now: Timestamp,
    ) -> Result<bool, Fault> {
        let Some((claim, tag)) = link.rsplit_once('.') else { return Ok(false) };
        let Some((expires_at, issuer)) = claim.split_once('.') else { return Ok(false) };
        Ok(expires_at.parse().is_ok_and(|end: u64| now.millis() < end)
            && self.verify(&link_text(read, subject, claim)?, tag)
            && has_access(read, issuer)?)
    }

    fn sign(&self, text: &str) -> String {
        URL_SAFE_NO_PAD.encode(self.passes.sign(text.as_bytes()))
    }

    fn verify(&self, text: &str, tag: &str) -> bool {
        URL_SAFE_NO_PAD.decode(tag).is_ok_and(|tag| self.passes.verify(text.as_bytes(), &tag))
    }
}

/// Returns what the tag of a preview link signs.
fn link_text(read: &dyn ReadBytes, subject: &str, claim: &str) -> Result<String, Fault> {
    let password = storefront(read)?.password.unwrap_or_default();
    Ok(format!("preview of {subject} {claim} {}", URL_SAFE_NO_PAD.encode(password)))
}

/// Returns whether the member, key or client with this id can still use the shop.
fn has_access(read: &dyn ReadBytes, issuer: &str) -> Result<bool, Fault> {
    if let Ok(member) = issuer.parse() {
        return Ok(shop::staff::rights(read, member)?.is_some());
    }
    match issuer.parse().map(Credential::ApiKey).or_else(|_| issuer.parse().map(Credential::Client)) {
        Ok(credential) => Ok(credential.scopes(read)?.is_some()),
        Err(_) => Ok(false),
    }
}
