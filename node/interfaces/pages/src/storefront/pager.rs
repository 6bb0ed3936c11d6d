//! The links between the numbered pages of a list, for `parts/pager.html`.

use serde::Serialize;

#[derive(Serialize)]
pub struct Pager {
    /// The first page, the last one, and those around the current one. Empty if there is only one.
    pub pages: Vec<PageLink>,
    pub previous: Option<String>,
    pub next: Option<String>,
}

#[derive(Serialize)]
pub struct PageLink {
    number: u32,
    url: String,
    is_current: bool,
    /// Whether pages are left out before this one.
    follows_gap: bool,
}

impl Pager {
    /// Pages count from 1.
    pub fn of(current: u32, last: u32, url: impl Fn(u32) -> String) -> Pager {
        let existing = |number: u32| (1..=last).contains(&number).then(|| url(number));
        let is_shown = |number: u32| number <= 1 || number == last || number.abs_diff(current) <= 1;
        let link = |number: u32| PageLink {
            number,
            url: url(number),
            is_current: number == current,
            follows_gap: !is_shown(number - 1),
        };
        Pager {
            pages: (1..=last).filter(|number| last > 1 && is_shown(*number)).map(link).collect(),
            previous: existing(current - 1),
            next: existing(current + 1),
        }
    }
}
