//! Tickets of the waiting room. A ticket says when its visitor is admitted, with a MAC. No node stores it, and every node
//! reads it.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::HeaderName;
use shop::Timestamp;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

/// The header with a visitor's ticket.
pub const TICKET: HeaderName = HeaderName::from_static("shopnode-ticket");

/// Issues and reads tickets.
#[derive(Debug, Clone)]
pub struct Tickets(DerivedKey);

impl Tickets {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: &SealKey) -> Result<Self, SealError> {
        Ok(Self(seal.derive(Purpose::Ticket)?))
    }

    /// Returns the ticket of a visitor who is admitted at this time.
    pub fn issue(&self, admitted_at: Timestamp) -> String {
        let time = admitted_at.millis().to_be_bytes();
        URL_SAFE_NO_PAD.encode([time.as_slice(), self.0.sign(&time).as_slice()].concat())
    }

    /// Returns when the visitor is admitted, or `None` if no node of this cluster has issued the ticket.
    pub fn read(&self, ticket: &str) -> Option<Timestamp> {
        let bytes = URL_SAFE_NO_PAD.decode(ticket).ok()?;
        let (time, tag) = bytes.split_first_chunk::<8>()?;
        self.0.verify(time, tag).then(|| Timestamp::from_millis(u64::from_be_bytes(*time)))
    }
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shopnode_base::secrets::SealKey;

    use super::Tickets;

    #[test]
    fn a_ticket_cannot_be_made_up_or_changed() {
        let [one, other] = [(); 2].map(|()| {
            let directory = tempfile::tempdir().unwrap();
            Tickets::new(&SealKey::create(directory.path()).unwrap()).unwrap()
        });
        let ticket = one.issue(Timestamp::from_millis(70_000));
        assert_eq!(one.read(&ticket), Some(Timestamp::from_millis(70_000)));
        assert_eq!(other.read(&ticket), None);
        let earlier = format!("A{}", &other.issue(Timestamp::from_millis(1))[1..]);
        for wrong in ["", "AAAA", &ticket[..50], &earlier] {
            assert_eq!(one.read(wrong), None, "{wrong}");
        }
    }
}
