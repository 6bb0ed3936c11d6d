//! `shopctl explain CODE`: prints the page of an error code, without asking a server.

use serde_json::json;
use shop::Code;
use shopnode_api_types::explain::{
    BACKUP_CODES, FAULT_CODES, FINDING_CODES, JOIN_CODES, LocalCode, START_CODES,
};

use crate::failure::Failure;
use crate::output::Output;
use crate::table::{Cell, Table};

/// The lowest Jaro-Winkler similarity of a suggestion. Below it, suggestions mislead more than they help.
const SIMILAR_ENOUGH: f64 = 0.75;

/// Explain an error code, or list all of them
#[derive(Debug, clap::Args)]
pub struct Explain {
    /// Error code, e.g. out_of_stock (default: list all codes)
    code: Option<String>,
}

impl Explain {
    pub fn run(self, output: &Output) -> Result<(), Failure> {
        let Some(name) = self.code else { return list(output) };
        // A code may have one page for responses and one for the log.
        let pages: Vec<Page> = Page::all().filter(|page| page.code == name).collect();
        let Some(page) = pages.first() else {
            let known: Vec<&str> = Page::all().map(|page| page.code).collect();
            output.say(&format!("known codes: {}", known.join(", ")));
            let hint = nearest(&name).map_or(String::new(), |code| format!("; did you mean `{code}`?"));
            return Err(Failure::Usage(format!("unknown code `{name}`{hint}")));
        };
        if output.is_json() {
            return output.line(&page.object().to_string());
        }
        let texts: Vec<String> = pages.iter().map(|page| page.text()).collect();
        output.line(&texts.join("\n\n"))
    }
}

/// The place where a code appears.
#[derive(Debug, Clone, Copy)]
enum Source {
    /// In a response of the HTTP API, with this status.
    Http(u16),
    /// On the terminal of `shopnode join`.
    Joining,
    /// In a node's log.
    InLog,
    /// In the list of `shopctl doctor`.
    Found,
}

impl Source {
    fn status(self) -> Option<u16> {
        match self {
            Source::Http(status) => Some(status),
            Source::Joining | Source::InLog | Source::Found => None,
        }
    }
}

/// The page of one code.
#[derive(Debug, Clone, Copy)]
struct Page {
    code: &'static str,
    source: Source,
    title: &'static str,
    advice: &'static str,
}

impl Page {
    fn all() -> impl Iterator<Item = Page> {
        let of_api = |code: &Code| Page {
            code: code.as_str(),
            source: Source::Http(code.status()),
            title: code.title(),
            advice: code.advice(),
        };
        let local = |source: Source| {
            move |LocalCode { code, title, advice }: &LocalCode| Page { code, source, title, advice }
        };
        let of_nodes = [START_CODES, FAULT_CODES, BACKUP_CODES].into_iter().flatten();
        let of_nodes =
            JOIN_CODES.iter().map(local(Source::Joining)).chain(of_nodes.map(local(Source::InLog)));
        let found = FINDING_CODES.iter().map(local(Source::Found));
        Code::ALL.iter().map(of_api).chain(of_nodes).chain(found)
    }

    fn text(self) -> String {
        let Page { code, title, advice, .. } = self;
        let said_by = match self.source {
            Source::Http(status) => format!("HTTP {status}"),
            Source::Joining => "`shopnode join`".to_owned(),
            Source::InLog => "a node's log".to_owned(),
            Source::Found => "`shopctl doctor`".to_owned(),
        };
        format!("{code} ({said_by})\n\n{title}.\n\nWhat to do: {advice}")
    }

    fn object(self) -> serde_json::Value {
        json!({"code": self.code, "status": self.source.status(), "title": self.title, "advice": self.advice})
    }
}

fn list(output: &Output) -> Result<(), Failure> {
    if output.is_json() {
        let all: Vec<_> = Page::all().map(Page::object).collect();
        return output.line(&serde_json::Value::from(all).to_string());
    }
    let mut table = Table::new(&["CODE", "HTTP", "WHAT HAPPENED"]);
    for page in Page::all() {
        let status = Cell::maybe(page.source.status().map(|status| status.to_string()));
        table.row(vec![Cell::text(page.code), status, Cell::text(page.title)]);
    }
    output.tables(&[table])
}

/// Returns the code that is most similar to the typed one, if it is similar enough.
fn nearest(name: &str) -> Option<&'static str> {
    let similarity = |code: &&str| strsim::jaro_winkler(name, code);
    Page::all()
        .map(|page| page.code)
        .max_by(|left, right| similarity(left).total_cmp(&similarity(right)))
        .filter(|code| similarity(code) >= SIMILAR_ENOUGH)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistyped_code_finds_its_neighbour() {
        assert_eq!(nearest("out_of_stok"), Some("out_of_stock"));
        assert_eq!(nearest("idempotency_key_resued"), Some("idempotency_key_reused"));
        assert_eq!(nearest("zzz"), None);
    }

    #[test]
    fn every_code_has_a_page() {
        for page in Page::all() {
            let text = page.text();
            assert!(text.starts_with(page.code) && text.contains("What to do: "), "{text}");
        }
    }
}
