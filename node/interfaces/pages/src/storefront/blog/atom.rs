//! The feed of a blog (RFC 4287).

use axum::response::Response;
use http::StatusCode;

use super::entry::Entry;
use crate::response::html;
use crate::storefront::sitemap::{DECLARATION, Xml};
use crate::storefront::visit::{Visit, with_media};

pub fn feed(visit: &Visit, title: &str, url: &str, articles: &[Entry]) -> Response {
    let url = visit.absolute(url);
    let url = Xml(&url);
    let title = Xml(title);
    let shop = Xml(&visit.frame.name);
    let language = visit.frame.language;
    let updated = articles.iter().map(|article| article.updated_at).max().unwrap_or(visit.now);
    let entries: String = articles.iter().map(|article| entry(visit, article)).collect();
    let text = format!(
        r#"{DECLARATION}<feed xmlns="http://www.w3.org/2005/Atom" xml:lang="{language}">
<id>{url}.atom</id><title>{shop}: {title}</title><updated>{updated}</updated><author><name>{shop}</name></author>
<link rel="self" type="application/atom+xml" href="{url}.atom"/><link rel="alternate" type="text/html" href="{url}"/>
{entries}</feed>
"#
    );
    with_media(html(StatusCode::OK, text), "application/atom+xml; charset=utf-8")
}

fn entry(visit: &Visit, article: &Entry) -> String {
    let url = visit.absolute(&article.url);
    let Entry { published_at, updated_at, .. } = article;
    let url = Xml(&url);
    let title = Xml(&article.title);
    let body = Xml(&article.body);
    let author = article.author.iter().map(|name| format!("<author><name>{}</name></author>", Xml(name)));
    let summary = article.summary.iter().map(|text| format!("<summary>{}</summary>", Xml(text)));
    let tags = article.tags.iter().map(|tag| format!(r#"<category term="{}"/>"#, Xml(&tag.title)));
    let optional: String = author.chain(summary).chain(tags).collect();
    // `xml:base` resolves the body's relative links and images.
    format!(
        r#"<entry><id>{url}</id><title>{title}</title><link rel="alternate" type="text/html" href="{url}"/>
<published>{published_at}</published><updated>{updated_at}</updated>{optional}
<content type="html" xml:base="{url}">{body}</content></entry>
"#
    )
}
