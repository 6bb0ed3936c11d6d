//! Decides which scheduled backups are kept.

use std::collections::BTreeSet;

use shop::Timestamp;
use shopnode_base::config::Backup as Settings;

use super::Point;

const DAY_MILLIS: u64 = 86_400_000;
/// The newest backup and the one before it stay under any schedule.
const MIN_KEPT: usize = 2;

/// What is no longer needed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Expired {
    pub backups: Vec<Point>,
    /// The log up to this index.
    pub log: u64,
}

/// `backups` are in ascending order. The newest is always kept.
pub(super) fn expired(backups: &[Point], settings: &Settings, now: Timestamp) -> Expired {
    // A restore of the oldest moment starts from the backup before it.
    let start = backups.iter().rposition(|backup| is_beyond_days(backup.at, settings, now));
    let Some(start) = start else { return Expired::default() };
    let dated = without_misdated(backups);
    let mut kept = first_of_each(&dated, week, settings.keep_weeks, now);
    kept.extend(first_of_each(&dated, month, settings.keep_months, now));
    let older = backups[..start].iter().copied();
    Expired { backups: older.filter(|backup| !kept.contains(backup)).collect(), log: backups[start].index }
}

/// Leaves out the backups after which the shop's time was set back by more than a day. Each would be kept as the first
/// of a month that has not begun.
fn without_misdated(backups: &[Point]) -> Vec<Point> {
    let mut dated = Vec::<Point>::new();
    for backup in backups {
        dated.retain(|earlier| earlier.at <= backup.at.plus_millis(DAY_MILLIS));
        dated.push(*backup);
    }
    dated
}

/// Returns the time by which backups expire. It lags behind `now` while that would leave fewer of the newest `backups`
/// than the schedule makes in `keep_days`, so a leap of the clock or a long stop removes nothing at once.
pub(super) fn expiry_time(backups: &[Point], settings: &Settings, now: Timestamp) -> Timestamp {
    let scheduled = (settings.keep_days * 24).checked_div(settings.every_hours).unwrap_or(0);
    let count = (scheduled as usize).max(MIN_KEPT);
    let Some(oldest) = backups.get(backups.len().saturating_sub(count)) else { return now };
    now.min(oldest.at.plus_millis(u64::from(settings.keep_days) * DAY_MILLIS))
}

/// Returns whether a moment lies before the days of which everything is kept.
pub(super) fn is_beyond_days(at: Timestamp, settings: &Settings, now: Timestamp) -> bool {
    settings.keep_days > 0 && at <= now.minus_millis(u64::from(settings.keep_days) * DAY_MILLIS)
}

/// Returns whether no rule keeps anything from this moment or before.
pub(super) fn has_expired(at: Timestamp, settings: &Settings, now: Timestamp) -> bool {
    is_beyond_days(at, settings, now)
        && !is_within(at, week, settings.keep_weeks, now)
        && !is_within(at, month, settings.keep_months, now)
}

/// Returns an age at which every moment has expired; `None` if none ever does.
pub(super) fn longest_millis(settings: &Settings) -> Option<u64> {
    // The current period counts too.
    let days_of = |count: u32, days: u64| if count == 0 { 0 } else { (u64::from(count) + 1) * days };
    let periods = days_of(settings.keep_weeks, 7).max(days_of(settings.keep_months, 31));
    let days = periods.max(u64::from(settings.keep_days));
    (settings.keep_days > 0).then_some(days.saturating_mul(DAY_MILLIS))
}

/// Returns whether a moment is in the current period, or in one of the `count` periods before it.
fn is_within(at: Timestamp, period: fn(Timestamp) -> u64, count: u32, now: Timestamp) -> bool {
    count > 0 && period(at) + u64::from(count) >= period(now)
}

/// Returns the first backup of the current period, and of each of the `count` periods before it.
fn first_of_each(
    backups: &[Point],
    period: fn(Timestamp) -> u64,
    count: u32,
    now: Timestamp,
) -> BTreeSet<Point> {
    let periods = backups.chunk_by(|one, next| period(one.at) == period(next.at));
    let is_recent = |first: &Point| is_within(first.at, period, count, now);
    periods.map(|backups| backups[0]).filter(is_recent).collect()
}

/// Weeks begin on Monday, in UTC. The epoch was a Thursday.
fn week(at: Timestamp) -> u64 {
    (at.millis() / DAY_MILLIS + 3) / 7
}

fn month(at: Timestamp) -> u64 {
    let text = at.to_string();
    let mut numbers = text.split('-').map(|number| number.parse::<u64>().unwrap_or(0));
    numbers.next().unwrap_or(0) * 12 + numbers.next().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::{DAY_MILLIS, Expired, Point, Settings, Timestamp, expired, expiry_time};

    /// Backs up and prunes every day, from 1 January to 20 June. Returns the days that are left.
    fn kept(settings: &Settings) -> Vec<String> {
        let start: Timestamp = "2027-01-01T03:00:00Z".parse().unwrap();
        let mut backups = Vec::new();
        for day in 0..171 {
            let at = start.plus_millis(day * DAY_MILLIS);
            backups.push(Point { index: day, at });
            let time = expiry_time(&backups, settings, at.plus_millis(1));
            let Expired { backups: old, log } = expired(&backups, settings, time);
            assert!(log == 0 || log == day - u64::from(settings.keep_days));
            backups.retain(|backup| !old.contains(backup));
        }
        backups.iter().map(|backup| backup.at.to_string()[5..10].to_owned()).collect()
    }

    #[test]
    fn days_weeks_and_months_are_kept() {
        let days = (13..=20).map(|day| format!("06-{day}")).collect::<Vec<_>>();
        let older =
            ["03-01", "04-01", "05-01", "05-17", "05-24", "05-31", "06-01", "06-07"].map(String::from);
        assert_eq!(kept(&Settings::default()), [&older[..], &days].concat());
        assert_eq!(kept(&Settings { keep_weeks: 0, keep_months: 0, ..Settings::default() }), days);
        assert_eq!(kept(&Settings { keep_days: 0, ..Settings::default() }).len(), 171);
    }

    #[test]
    fn after_a_leap_backups_expire_only_as_new_ones_replace_them() {
        let settings = Settings { keep_weeks: 0, keep_months: 0, ..Settings::default() };
        let mut backups = Vec::new();
        for day in (100..110).chain(475..485) {
            let at = Timestamp::from_millis(day * DAY_MILLIS);
            backups.push(Point { index: day, at });
            let old = expired(&backups, &settings, expiry_time(&backups, &settings, at)).backups;
            backups.retain(|backup| !old.contains(backup));
            assert!(old.len() <= 2, "{day}: {old:?}");
            assert!(day < 106 || backups.len() >= 7, "{day}: {backups:?}");
        }
        assert_eq!(backups[0].index, 477);
    }

    #[test]
    fn a_backup_with_a_wrong_date_expires_with_those_around_it() {
        let backups = [(1, 4), (2, 300), (3, 5), (4, 6)]
            .map(|(index, day)| Point { index, at: Timestamp::from_millis(day * DAY_MILLIS) });
        let found = expired(&backups, &Settings::default(), Timestamp::from_millis(14 * DAY_MILLIS));
        assert_eq!(found.backups, [backups[1], backups[2]]);
    }

    #[test]
    fn the_last_backup_of_an_idle_shop_never_expires() {
        let backups = [1, 2].map(|index| Point { index, at: Timestamp::from_millis(index) });
        let found = expired(&backups, &Settings::default(), Timestamp::from_millis(1_000 * DAY_MILLIS));
        assert_eq!(found, Expired { backups: vec![backups[0]], log: 2 });
    }
}
