//! The password of a storefront that is not open yet, and passes with which a browser sees it or previews a theme.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::Timestamp;
use shop::ids::StaffSessionId;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

#[derive(Debug, Clone)]
pub struct StorefrontKeys(DerivedKey);

impl StorefrontKeys {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: &SealKey) -> Result<Self, SealError> {
        seal.derive(Purpose::Storefront).map(Self)
    }

    /// Returns the hash that the state stores. Without the seal key, nobody can try passwords against it.
    pub fn hash(&self, password: &str) -> [u8; 32] {
        self.0.sign(format!("password {}", password.trim()).as_bytes())
    }

    /// Returns what stands for a visitor in the traffic counters.
    pub fn visitor(&self, network: u128, user_agent: &[u8]) -> u64 {
        let tag = self.0.sign(&[b"visitor ".as_slice(), &network.to_be_bytes(), user_agent].concat());
        u64::from_be_bytes(tag.first_chunk().copied().unwrap_or_default())
    }

    /// In constant time.
    pub fn is_password(&self, hash: &[u8; 32], typed: &str) -> bool {
        self.0.verify(format!("password {}", typed.trim()).as_bytes(), hash)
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

    /// Returns a token that shows the storefront in a theme, even if the storefront is not open.
    pub fn preview(&self, theme: u32, expires_at: Timestamp) -> String {
        let claim = format!("{theme}.{}", expires_at.millis());
        format!("{claim}.{}", self.sign(&format!("preview {claim}")))
    }

    /// Returns the theme of a valid token.
    pub fn previewed(&self, token: &str, now: Timestamp) -> Option<u32> {
        let (claim, tag) = token.rsplit_once('.')?;
        let (theme, expires_at) = claim.split_once('.')?;
        let is_valid =
            self.verify(&format!("preview {claim}"), tag) && now.millis() < expires_at.parse().ok()?;
        theme.parse().ok().filter(|_| is_valid)
    }

    /// Returns a token that shows the storefront with the draft of its design, even if the storefront is not open.
    pub fn design_preview(&self, expires_at: Timestamp) -> String {
        format!("{}.{}", expires_at.millis(), self.sign(&format!("design {}", expires_at.millis())))
    }

    pub fn is_design_preview(&self, token: &str, now: Timestamp) -> bool {
        token.split_once('.').is_some_and(|(expires_at, tag)| {
            self.verify(&format!("design {expires_at}"), tag)
                && expires_at.parse().is_ok_and(|end| now.millis() < end)
        })
    }

    fn sign(&self, text: &str) -> String {
        URL_SAFE_NO_PAD.encode(self.0.sign(text.as_bytes()))
    }

    fn verify(&self, text: &str, tag: &str) -> bool {
        URL_SAFE_NO_PAD.decode(tag).is_ok_and(|tag| self.0.verify(text.as_bytes(), &tag))
    }
}
