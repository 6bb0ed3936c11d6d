//! What pages, JSON-LD and the feed say of a product that is not released yet, or that is a pre-order.

use serde::Serialize;
use shop::Timestamp;
use shop::calendar::{Date, UtcOffsets};
use shop::guard::{PRE_QUEUE_MILLIS, guard};
use shopnode_api_types::settings::time_zone;
use shopnode_cluster::replica::changes::RELEASES;
use shopnode_theme::format::deadline;
use storage::Fault;

use super::offer::Offered;
use super::visit::{Dependencies, Visit};

/// Each field is defined only while its time is ahead.
#[derive(Debug, Default, Serialize)]
pub struct Release {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub available_from: Option<Timestamp>,
    /// The same in words, with the name of the shop's time zone.
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<String>,
    /// When the waiting room for the release opens, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    queue_opens: Option<String>,
    /// Takes the place of `queue_opens` from then on.
    #[serde(skip_serializing_if = "Option::is_none")]
    queue_url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ships_from: Option<Date>,
    #[serde(skip)]
    ships_at: Option<Timestamp>,
}

impl Release {
    /// Returns `None` for a product that is simply on sale.
    pub fn read(offered: &Offered<'_>, shows: &mut Dependencies) -> Result<Option<Release>, Fault> {
        let visit = offered.visit;
        let details = &offered.product.details;
        let mut release =
            Release { available_from: details.upcoming_release(visit.now), ..Release::default() };
        if let Some(date) = details.ships_from {
            let begins = UtcOffsets::read(offered.view)?.start_of(date);
            if release.available_from.unwrap_or(visit.now) < begins {
                release.ships_from = Some(date);
                release.ships_at = Some(begins);
            }
        }
        let Some(changes_at) = release.available_from.or(release.ships_at) else { return Ok(None) };
        shows.add(RELEASES);
        shows.end_at(Some(changes_at));
        if let Some(at) = release.available_from {
            let in_words = |time| deadline(time, visit.settings.time_zone.as_deref(), &visit.frame.texts);
            release.time = Some(in_words(at));
            // A queue that starts earlier would lead to a product that cannot be bought yet.
            let start =
                guard(offered.view)?.waiting_room.and_then(|room| room.start).filter(|start| at <= start.at);
            match start.map(|start| start.at.minus_millis(PRE_QUEUE_MILLIS)).filter(|opens| *opens < at) {
                Some(opens) if visit.now < opens => {
                    shows.end_at(Some(opens));
                    release.queue_opens = Some(in_words(opens));
                }
                Some(_) => release.queue_url = Some(crate::waiting_room::path(&offered.url())),
                None => {}
            }
        }
        Ok(Some(release))
    }
}

/// A variant's availability for search engines. Google's `preorder` promises that orders are accepted, so a product is out
/// of stock until its release.
#[derive(Clone, Copy)]
pub enum Availability {
    InStock,
    OutOfStock,
    PreOrder(Timestamp),
}

impl Availability {
    pub fn of(release: Option<&Release>, in_stock: bool) -> Self {
        match release {
            _ if !in_stock => Self::OutOfStock,
            None => Self::InStock,
            Some(Release { available_from: None, ships_at: Some(at), .. }) => Self::PreOrder(*at),
            Some(_) => Self::OutOfStock,
        }
    }

    pub fn in_schema(self) -> &'static str {
        match self {
            Self::InStock => "https://schema.org/InStock",
            Self::OutOfStock => "https://schema.org/OutOfStock",
            Self::PreOrder(_) => "https://schema.org/PreOrder",
        }
    }

    pub fn in_feed(self) -> &'static str {
        match self {
            Self::InStock => "in_stock",
            Self::OutOfStock => "out_of_stock",
            Self::PreOrder(_) => "preorder",
        }
    }

    /// Writes when a pre-order ships, in the shop's time zone.
    pub fn date(self, visit: &Visit, pattern: &str) -> Option<String> {
        let Self::PreOrder(at) = self else { return None };
        let at = jiff::Timestamp::from_millisecond(at.millis().cast_signed()).ok()?;
        Some(
            at.to_zoned_datetime(time_zone(visit.settings.time_zone.as_deref()))
                .strftime(pattern)
                .to_string(),
        )
    }
}
