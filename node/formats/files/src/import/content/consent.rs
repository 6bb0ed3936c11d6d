//! The columns in which shops and mail tools state a consent to marketing emails. A file can have several, and a no in any of
//! them wins.

use csv::StringRecord;
use shop::subscriber::Status;

use crate::import::qualifiers::is_among;
use crate::import::truth;

/// Columns in which a yes is a consent.
const ANSWERS: &str = "status emailstatus *marketing* *newsletter* *subscription* *consent subscribed *optin";
/// Columns in which any value but a no is a refusal.
const OBJECTIONS: &str = "unsub unsubscribe unsubscribed* unsubscribedate *optout optedout donotemail donotmail donotcontact \
    nomarketing suppressed *suppressions bounced complained blocked blocklisted blacklisted abgemeldet";
/// These are about something else.
const OTHERS: &str = "*sms* *whatsapp* *phone* *push* doubleoptin *count *subscriptions";

/// The place and the name of each such column, and whether it is among [`OBJECTIONS`].
#[derive(Debug, Default)]
pub(super) struct ConsentColumns(Vec<(usize, String, bool)>);

impl ConsentColumns {
    pub fn of(header: &[String]) -> Self {
        let mut found = Vec::new();
        for (at, name) in header.iter().enumerate().filter(|(_, name)| !is_among(name, OTHERS)) {
            let is_objection = is_among(name, OBJECTIONS);
            if is_objection || is_among(name, ANSWERS) {
                found.push((at, name.clone(), is_objection));
            }
        }
        Self(found)
    }

    pub fn places(&self) -> impl Iterator<Item = usize> {
        self.0.iter().map(|(at, ..)| *at)
    }

    /// Returns the first column in which a row says this.
    pub fn find(&self, record: &StringRecord, wanted: Status) -> Option<&str> {
        let found = self.0.iter().find(|(at, _, is_objection)| {
            let text = record.get(*at).unwrap_or_default().trim();
            let said = match *is_objection {
                true if ["", "[]"].contains(&text) || truth(text) == Some(false) => Some(Status::Subscribed),
                true => Some(Status::Unsubscribed),
                false => status(text),
            };
            said == Some(wanted)
        });
        found.map(|(_, name, _)| name.as_str())
    }
}

/// Reads a consent as shops and mail tools write it.
pub(super) fn status(text: &str) -> Option<Status> {
    match (text.to_lowercase().replace(['_', '-', ' '], "").as_str(), truth(text)) {
        ("subscribed" | "active", _) | (_, Some(true)) => Some(Status::Subscribed),
        ("unsubscribed" | "suppressed" | "cleaned" | "bounced" | "complained", _) | (_, Some(false)) => {
            Some(Status::Unsubscribed)
        }
        (
            "pending" | "unconfirmed" | "notsubscribed" | "nonsubscribed" | "neversubscribed" | "invalid"
            | "redacted",
            _,
        ) => Some(Status::Pending),
        _ => None,
    }
}
