//! A point in time, as a date and an optional time of day in the shop's zone.
//!
//! They are two controls, because a browser sends a `datetime-local` without its time as if it were empty.

use std::collections::BTreeMap;

use jiff::ZonedDateTime;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use shop::{Detail, Timestamp, detail};
use shopnode_api_types::pricing::{Bound, ShopZone};

/// Returns the day that starts or ends at exactly this time.
pub(in crate::kit) fn whole_day(time: &ZonedDateTime, bound: Bound) -> Option<Date> {
    let day = time.start_of_day().ok().filter(|start| start == time)?.date();
    match bound {
        Bound::Start => Some(day),
        Bound::End => day.yesterday().ok(),
    }
}

/// Adds the control `NAME:time` to the field `NAME`, unless that has a time of its own.
pub(super) fn gather(values: &mut BTreeMap<String, String>, name: &str) {
    let Some(time) = values.remove(&format!("{name}:time")).filter(|time| !time.is_empty()) else { return };
    let date = values.entry(name.to_owned()).or_default();
    if !date.contains('T') {
        date.extend(["T", &time]);
    }
}

pub(super) fn read(text: &str, bound: Bound, zone: &TimeZone) -> Result<Timestamp, Detail> {
    if text.starts_with('T') {
        return Err(detail!("enter a date for this time").into());
    }
    if let Ok(day) = text.parse::<shop::calendar::Date>() {
        return Ok(ShopZone::from(zone.clone()).bound_of(day, bound));
    }
    let clock = text.parse::<DateTime>();
    let time = clock.and_then(|clock| zone.to_timestamp(clock)).ok();
    let millis = time.and_then(|time| u64::try_from(time.as_millisecond()).ok());
    Ok(Timestamp::from_millis(millis.ok_or(detail!("enter a complete date, from 1970 on"))?))
}

pub(super) fn write(stored: &str, bound: Bound, zone: &TimeZone) -> String {
    let Ok(time) = stored.parse::<jiff::Timestamp>() else { return String::new() };
    let time = time.to_zoned_datetime(zone.clone());
    whole_day(&time, bound).map_or_else(|| time.strftime("%Y-%m-%dT%H:%M").to_string(), |day| day.to_string())
}
