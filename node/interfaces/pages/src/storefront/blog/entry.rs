//! An article in the visitor's language.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::json;
use shop::Timestamp;
use shop::catalog::Slug;
use shop::storefront::{Article, ArticleKey, article};
use shopnode_api_types::catalog::html_text;
use shopnode_theme::Image;
use shopnode_theme::format::{encoded, script_safe};
use storage::{Fault, View};

use super::{article_path, blog_path};
use crate::storefront::content::summary;
use crate::storefront::visit::Visit;

#[derive(Serialize)]
pub struct Entry {
    pub title: String,
    pub url: String,
    pub summary: Option<String>,
    pub image: Option<Image>,
    pub author: Option<String>,
    pub tags: Vec<Tag>,
    pub published_at: Timestamp,
    pub updated_at: Timestamp,
    #[serde(skip)]
    pub body: String,
    #[serde(skip)]
    pub seo_title: Option<String>,
    #[serde(skip)]
    pub seo_description: Option<String>,
}

#[derive(Clone, Serialize)]
pub struct Tag {
    pub title: String,
    pub url: String,
    pub is_current: bool,
    /// Without the language.
    #[serde(skip)]
    pub path: String,
}

impl Tag {
    /// Returns one tag for each slug among `names`.
    pub fn all<'a>(
        visit: &Visit,
        blog: &Slug,
        names: impl Iterator<Item = &'a String>,
        current: Option<&str>,
    ) -> Vec<Tag> {
        let mut seen = BTreeSet::new();
        let current = current.and_then(Slug::derive);
        let tag = |name: &String| {
            let slug = Slug::derive(name).filter(|slug| seen.insert(slug.clone()))?;
            let path = format!("{}/tagged/{}", blog_path(blog), encoded(slug.as_str()));
            let title = visit.frame.translate(name);
            let url = visit.frame.link(&path);
            Some(Tag { title, url, is_current: current == Some(slug), path })
        };
        names.filter_map(tag).collect()
    }
}

impl Entry {
    pub fn all<'a>(
        visit: &Visit,
        view: &View<'_>,
        keys: impl Iterator<Item = &'a ArticleKey>,
    ) -> Result<Vec<Entry>, Fault> {
        let read = |key| article(view, key)?.map(|found| Entry::of(visit, view, key, found)).transpose();
        keys.map(read).filter_map(Result::transpose).collect()
    }

    pub fn of(visit: &Visit, view: &View<'_>, key: &ArticleKey, article: Article) -> Result<Entry, Fault> {
        let published_at = article.time();
        let mut content = article.content;
        if let Some(mut own) = visit.frame.translation(&content.translations).cloned() {
            content.summary =
                own.texts.remove("summary").or(content.summary.filter(|_| own.description.is_none()));
            content.title = own.title.unwrap_or(content.title);
            content.body = own.description.unwrap_or(content.body);
            content.seo_title = own.seo_title;
            content.seo_description = own.seo_description;
        }
        Ok(Entry {
            title: content.title,
            url: visit.frame.link(&article_path(key)),
            summary: content.summary.or_else(|| summary(&html_text(&content.body))),
            image: content.image.map(|url| Image::read(view, &url, "")).transpose()?,
            author: content.author,
            tags: Tag::all(visit, &key.0, content.tags.iter(), None),
            published_at,
            updated_at: article.updated_at.max(published_at),
            body: content.body,
            seo_title: content.seo_title,
            seo_description: content.seo_description,
        })
    }

    /// Returns the JSON-LD of schema.org's `BlogPosting`.
    pub fn structured(&self, visit: &Visit) -> String {
        let shop = json!({"@type": "Organization", "name": visit.frame.name, "url": visit.absolute("/")});
        let author = self.author.as_ref().map(|name| json!({"@type": "Person", "name": name}));
        let mut data = json!({
            "@context": "https://schema.org", "@type": "BlogPosting", "headline": self.title,
            "mainEntityOfPage": visit.absolute(&self.url), "datePublished": self.published_at,
            "dateModified": self.updated_at, "author": author.as_ref().unwrap_or(&shop), "publisher": shop,
        });
        if let Some(image) = &self.image {
            data["image"] = visit.absolute(&image.url).into();
        }
        script_safe(&data.to_string())
    }
}
