//! `shopctl redirect`: lists, sets and deletes the storefront's redirects.

use serde_json::json;
use shopnode_api_types::storefront::{RedirectChanges, RedirectView, RedirectsQuery, read_redirect};
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

use super::product::ImportContent;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

/// Send visitors from old URLs to new ones
#[derive(Debug, clap::Subcommand)]
pub enum Redirect {
    /// List redirects by their old path
    List {
        /// Only redirects whose old path or target contains this text
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    Get(Lookup),
    /// Create a redirect
    Create {
        /// Old path or URL, e.g. /about-us.html
        from: String,
        /// New path or URL, e.g. /pages/about
        to: String,
    },
    /// Create or replace a redirect. It applies if the storefront has no page at the old path
    Set {
        /// Old path or URL, e.g. /about-us.html
        from: String,
        /// New path or URL, e.g. /pages/about
        to: String,
    },
    /// Delete a redirect
    Delete {
        /// Old path or URL
        from: String,
    },
    /// Import redirects from a file with the columns `Redirect from` and `Redirect to`, as Shopify exports it
    Import(ImportContent),
}

impl Redirect {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let patch = match self {
            Self::Import(verb) => return verb.run(context, ContentKind::Redirects).await,
            Self::Get(lookup) => return lookup.run(context, &op::ListRedirects.at([])).await,
            Self::List { search, paging } => {
                return paging::list(
                    context,
                    &op::ListRedirects.at([]),
                    paging,
                    |limit, cursor| RedirectsQuery { limit, cursor, q: search.clone() },
                    list,
                )
                .await;
            }
            Self::Create { from, to } => {
                let (path, _) =
                    read_redirect(&from, &to).map_err(|rejection| Failure::Usage(rejection.detail.into()))?;
                let stored: Vec<RedirectView> =
                    super::pricing::search(context, &op::ListRedirects.at([]), Some(&path)).await?;
                if stored.iter().any(|redirect| redirect.from == path) {
                    return Err(Failure::exists("redirect", path));
                }
                json!({ from: to })
            }
            Self::Set { from, to } => json!({ from: to }),
            Self::Delete { from } => json!({ from: null }),
        };
        let answer =
            context.client.change_if(&op::PatchRedirects.at([]), Payload::json(&patch)?, None).await?;
        context.changed(&answer, |changes: &RedirectChanges| {
            let sentence = match (changes.set.first(), changes.deleted.first()) {
                (Some(RedirectView { from, to }), _) => format!("{from} redirects to {to}"),
                (_, Some(from)) => format!("deleted the redirect from {from}"),
                (None, None) => "warning: there is no redirect from this path".to_owned(),
            };
            (sentence, Vec::new())
        })
    }
}

fn list(redirects: &[RedirectView]) -> Table {
    let mut table = Table::new(&["FROM", "TO"]);
    for redirect in redirects {
        table.row(vec![Cell::text(&redirect.from), Cell::text(&redirect.to)]);
    }
    table
}
