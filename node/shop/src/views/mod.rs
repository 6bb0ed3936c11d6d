//! Saved views: the named filters of the console's lists, and saved SQL queries. All staff share them.

mod delete;
mod save;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::table;

crate::commands! {
    "view":
    "save" => save::SaveView { adds_data: true, audited: true, restore: Discard, since: 9, summary: "changed the saved views" },
    "delete" => delete::DeleteView { adds_data: false, audited: true, restore: Discard, since: 9, summary: "changed the saved views" },
}

/// The most views of one list.
pub const MAX_VIEWS: usize = 50;

table!(
    /// Views by list and name.
    Views: (String, String) => ViewQuery,
    audit: Named(|(list, _)| format!("views/{list}")), secrets: None, files: None, personal: OfAddress;
);

/// The query of a list's URL, or the text of an SQL query.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ViewQuery(pub String);

storage::versioned!(ViewQuery, 1);

/// Returns the name and the query of each view of a list, by name.
pub fn views(read: &dyn ReadBytes, list: &str) -> Result<Vec<(String, String)>, Fault> {
    let views = read.scan(Span::<Views>::prefix(&list.to_owned())).take(MAX_VIEWS);
    views.map(|entry| entry.map(|((_, name), query)| (name, query.0))).collect()
}

#[cfg(test)]
mod tests {
    use super::{DeleteView, MAX_VIEWS, SaveView, views};
    use crate::Code;
    use crate::testing::Harness;

    #[test]
    fn a_list_has_its_own_views_up_to_a_limit() {
        let mut harness = Harness::new();
        harness.active_version = crate::VERSIONS.most;
        let save = |list: &str, name: usize, query: &str| SaveView {
            list: list.into(),
            name: name.to_string(),
            query: query.into(),
        };
        for name in 0..MAX_VIEWS {
            harness.ok(save("orders", name, "country=DE"));
        }
        assert_eq!(harness.refused(save("orders", MAX_VIEWS, "")).code, Code::LimitReached);
        harness.ok(save("orders", 0, "country=FR"));
        harness.ok(save("sql", 0, "SELECT 1"));
        let delete = || DeleteView { list: "sql".into(), name: "0".into() };
        harness.ok(delete());
        assert_eq!(harness.refused(delete()).code, Code::NotFound);
        assert_eq!(views(&harness.view(), "orders").unwrap()[0], ("0".to_owned(), "country=FR".to_owned()));
    }
}
