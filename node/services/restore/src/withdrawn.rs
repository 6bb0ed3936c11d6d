//! Keeps products, pages and articles from the public if they were hidden or deleted later.

use std::collections::BTreeMap;

use shop::catalog::{Products, Status, UpdateProduct};
use shop::storefront::{ArticleContent, Articles, POLICIES, PageContent, Pages, PutArticle, PutPage};
use shop::{Command, Timestamp};
use storage::{Fault, Read, Span, Table, View};

use super::access::Lineage;
use super::later::Later;
use super::report::Section;

/// By the kind and the name of a record, the command that hides it. A policy has none.
pub type Withdrawn = BTreeMap<(&'static str, String), Option<Command>>;

impl Later {
    pub fn compare_published(
        &mut self,
        then: &View<'_>,
        end: &View<'_>,
        lineage: Lineage,
    ) -> Result<(), Fault> {
        let products = withdrawn::<Products>(then, end, lineage, |product| {
            (product.status == Status::Published, product.updated_at)
        })?;
        for (id, product) in products {
            let mut content = product.content();
            content.status = Status::Draft;
            let hide = UpdateProduct { id, if_revision: product.revision, content };
            self.withdrawn.insert(("product", product.slug.to_string()), Some(hide.into()));
        }
        let pages = withdrawn::<Pages>(then, end, lineage, |page| (!page.content.hidden, page.updated_at))?;
        for (slug, page) in pages {
            let name = slug.to_string();
            let can_hide = !POLICIES.contains(&name.as_str());
            let content = PageContent { hidden: true, ..page.content };
            let hide = Command::from(PutPage { slug, if_revision: None, content });
            self.withdrawn.insert(("page", name), can_hide.then_some(hide));
        }
        let articles = withdrawn::<Articles>(then, end, lineage, |article| {
            (!article.content.hidden, article.updated_at)
        })?;
        for (key, article) in articles {
            let name = format!("{}/{}", key.0, key.1);
            let content = ArticleContent { hidden: true, ..article.content };
            let hide = PutArticle { key, if_revision: None, content };
            self.withdrawn.insert(("article", name), Some(hide.into()));
        }
        Ok(())
    }

    /// Hides what was withdrawn, unless the operator `republishes` it because the restore is to undo just that.
    pub fn settle_withdrawn(&mut self, republishes: bool) {
        for ((kind, name), hide) in std::mem::take(&mut self.withdrawn) {
            match hide.filter(|_| !republishes) {
                Some(hide) => {
                    self.report.add(Section::Hidden, name, kind);
                    self.add(hide);
                }
                None => self.report.add(Section::Republished, name, kind),
            }
        }
    }
}

type Records<T> = Vec<(<T as Table>::Key, <T as Table>::Value)>;

/// Returns the restored records that are public, but no longer so at the `end`. `state` returns whether a record is public,
/// and the time of its last change.
fn withdrawn<T: Table>(
    then: &View<'_>,
    end: &View<'_>,
    lineage: Lineage,
    state: fn(&T::Value) -> (bool, Timestamp),
) -> Result<Records<T>, Fault> {
    let mut found = Vec::new();
    for record in then.scan::<T>(Span::all()) {
        let (key, first) = record?;
        let (was_public, changed_at) = state(&first);
        if !was_public {
            continue;
        }
        // Another timeline may never have had the record, or may have it from before it was published.
        let is_withdrawn = match end.get::<T>(&key)?.as_ref().map(state) {
            Some((is_public, at)) => !is_public && (lineage == Lineage::Same || at > changed_at),
            None => lineage == Lineage::Same,
        };
        if is_withdrawn {
            found.push((key, first));
        }
    }
    Ok(found)
}
