//! Serves the manual of this release, so that help needs no other site. Its files keep their paths, and so their links work.

use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html};
use serde_json::json;
use shop::Code;
use shopnode_gateway::{Policy, Problem, Routes};

use crate::kit::{ConsoleRoutes, Page};

/// The pages of `docs/` and the guide's images, listed by `build.rs`.
static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/manual/{file}", show, Policy::any_staff())
        .get("/console/manual/guide/{file}", show, Policy::any_staff())
        .get("/console/manual/guide/images/{file}", show, Policy::any_staff())
}

pub fn file(name: &str) -> Option<&'static [u8]> {
    FILES.iter().find(|(known, _)| *known == name).map(|(_, bytes)| *bytes)
}

async fn show(page: Page) -> Result<Response, Problem> {
    let name = page.call.path.trim_start_matches("/console/manual/");
    let bytes = file(name).ok_or_else(|| Problem::new(Code::NotFound, "the manual has no such page"))?;
    if name.ends_with(".jpg") {
        return Ok(
            ([(CONTENT_TYPE, "image/jpeg"), (CACHE_CONTROL, "private, max-age=3600")], bytes).into_response()
        );
    }
    let source = String::from_utf8_lossy(bytes);
    let (title, text) =
        source.split_once("# ").and_then(|(_, rest)| rest.split_once('\n')).unwrap_or_default();
    let content = json!({"heading": title.replace('`', ""), "text": render(name, text)});
    Ok(page.show("manual.html", content).into_response())
}

fn render(name: &str, markdown: &str) -> String {
    let mut events = Vec::new();
    let mut is_linked = false;
    for (mut event, range) in Parser::new_ext(markdown, Options::ENABLE_TABLES).into_offset_iter() {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => *id = Some(anchor(&markdown[range]).into()),
            Event::Start(Tag::Link { dest_url, .. }) => is_linked = is_reachable(name, dest_url),
            _ => {}
        }
        match event {
            Event::Start(Tag::Link { .. }) | Event::End(TagEnd::Link) if !is_linked => {}
            Event::Start(Tag::Table(_)) => {
                events.extend([Event::Html(r#"<div class="scroll" tabindex="0">"#.into()), event])
            }
            // On a phone, a screenshot is legible only on its own.
            Event::Start(Tag::Image { ref dest_url, .. }) => {
                events.push(Event::InlineHtml(format!(r#"<a href="{dest_url}">"#).into()));
                events.push(event);
            }
            Event::End(TagEnd::Image) => events.extend([event, Event::InlineHtml("</a>".into())]),
            Event::End(TagEnd::Table) => events.extend([event, Event::Html("</div>".into())]),
            _ => events.push(event),
        }
    }
    let mut text = String::new();
    html::push_html(&mut text, events.into_iter());
    text
}

/// Returns the name that GitHub gives a heading, which the manual's links use.
fn anchor(heading: &str) -> String {
    let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    words.replace(|sign: char| !sign.is_ascii_alphanumeric() && sign != '-' && sign != '_', "")
}

/// A link into the source code would lead nowhere, so only its text is shown.
fn is_reachable(page: &str, url: &str) -> bool {
    let target = url.split('#').next().unwrap_or_default();
    let path = match (page.split_once('/'), target.strip_prefix("../")) {
        (Some(_), Some(above)) => above.to_owned(),
        (Some((folder, _)), None) => format!("{folder}/{target}"),
        (None, _) => target.to_owned(),
    };
    target.is_empty() || target.contains(':') || file(&path).is_some()
}
