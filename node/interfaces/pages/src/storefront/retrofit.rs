//! The only code that edits rendered HTML. Anything new belongs into a template instead.
//!
//! A theme may replace any template. Its own may lack a required notice, have no block for the consent banner, and write
//! its links by hand. So the shop has to find the place in the finished page.

use serde::Serialize;
use shop::settings::Hidden;
use shopnode_gateway::Problem;
use shopnode_gateway::visit::{DESIGN_TOKEN, stays_in_preview, with_design_token};
use shopnode_theme::Theme;
use shopnode_theme::format::Escaped;

use super::draft_preview::DraftPreview;
use super::tags::Report;
use super::visit::Visit;
use super::{guarantee, wholesale};

/// The end of the built-in checkout's first column, which a copy of it still has, and then the end of any page.
const GUARANTEE_PLACES: [&str; 3] = ["</div>\n<div class=\"summary\">", "</main>", "</body>"];

/// Adds the notices that a merchant's theme has left out, and what a preview needs.
pub fn complete(
    visit: &Visit,
    template: &str,
    values: &impl Serialize,
    mut page: String,
) -> Result<String, Problem> {
    if visit.theme.number != 0 {
        match template {
            "pages/checkout.html" => add_guarantee(visit, values, &mut page),
            "pages/home.html" | "pages/product.html" | "pages/collection.html" | "pages/search.html" => {
                add_sign_in_prompt(visit, &mut page)?;
            }
            _ => {}
        }
        add_withdrawal_link(visit, &mut page);
    }
    Ok(visit.draft.as_ref().map(|draft| draft.complete(visit, &page)).unwrap_or(page))
}

pub fn add_services(page: &mut String, report: Option<&Report>, banner: &str) {
    let end = page.rfind("</body>").unwrap_or(page.len());
    page.insert_str(end, banner);
    if let Some(report) = report {
        // The cart's report goes into the element that the drawer shows, so it follows every change.
        let main = page.find("<main").filter(|_| report.kind == "cart");
        let in_cart = main.and_then(|main| Some(main + after_tag(&page[main..], " data-cart-content")?));
        page.insert_str(in_cart.unwrap_or(end), &report.html());
    }
}

fn add_guarantee(visit: &Visit, values: &impl Serialize, page: &mut String) {
    if visit.frame.has_guarantee_notice
        && !page.contains("id=\"legal-guarantee\"")
        && let Some(at) = GUARANTEE_PLACES.iter().find_map(|place| page.rfind(place))
        && let Ok(notice) = Theme::built_in().render(guarantee::PART, &visit.frame, values)
    {
        page.insert_str(at, &notice);
    }
}

fn add_withdrawal_link(visit: &Visit, page: &mut String) {
    if visit.frame.has_withdrawal
        && visit.path != "/password"
        && !page.contains(&format!("\"{}/withdrawal\"", visit.frame.root))
        && let Some(end) = page.rfind("</body>")
        && let Ok(link) = Theme::built_in().render("parts/withdraw.html", &visit.frame, &())
    {
        page.insert_str(end, &link);
    }
}

fn add_sign_in_prompt(visit: &Visit, page: &mut String) -> Result<(), Problem> {
    if visit.frame.hidden != Hidden::Nothing
        && !page.contains("data-members-only")
        && let Some(at) = after_tag(page, "<main").or_else(|| after_tag(page, "<body"))
    {
        let prompt = wholesale::prompt(visit, &visit.frame.link(&visit.path))?;
        page.insert_str(at, &format!("<div class=\"wide\">{prompt}</div>"));
    }
    Ok(())
}

/// Returns the position after the first tag that contains `mark`.
fn after_tag(page: &str, mark: &str) -> Option<usize> {
    let start = page.find(mark)?;
    Some(start + page[start..].find('>')? + 1)
}

impl DraftPreview {
    /// Makes the links and forms of a page stay in the preview. A page in a tab of its own says that it is a preview.
    fn complete(&self, visit: &Visit, page: &str) -> String {
        let mut done = String::with_capacity(page.len());
        for piece in page.split_inclusive('>') {
            let (text, tag) = piece.split_at(piece.rfind('<').unwrap_or(piece.len()));
            done += text;
            match tag.split([' ', '\t', '\r', '\n', '>']).next().unwrap_or_default() {
                "<a" => done += &self.with_token(visit, tag, "href=\""),
                "<form" if tag.contains("method=\"post\"") => {
                    done += &self.with_token(visit, tag, "action=\"")
                }
                "<form" => {
                    done +=
                        &format!(r#"{tag}<input type="hidden" name="{DESIGN_TOKEN}" value="{}">"#, self.token)
                }
                "</head" => {
                    let assets = visit.theme.assets_path(&visit.frame);
                    done += &format!(
                        r#"<meta name="robots" content="noindex"><script type="module" src="{assets}/preview.js"></script>{tag}"#
                    );
                }
                "<body" if !self.is_framed => {
                    let [title, end] = ["preview", "end_preview"]
                        .map(|name| Escaped(&visit.text("frame", name)).to_string());
                    done += &format!(
                        r#"{tag}<aside class="preview" aria-label="{title}">{title} · <a href="/preview/end">{end}</a></aside>"#
                    );
                }
                _ => done += tag,
            }
        }
        done
    }

    /// What leaves the preview cannot be framed, so it opens in a new tab.
    fn with_token(&self, visit: &Visit, tag: &str, attribute: &str) -> String {
        let parts = tag.split_once(attribute).and_then(|(start, rest)| Some((start, rest.split_once('"')?)));
        let Some((start, (url, end))) = parts else { return tag.to_owned() };
        let path = url.strip_prefix(&visit.frame.base).filter(|path| path.starts_with('/')).unwrap_or(url);
        // Scripts append to the action of the checkout's form, so it must have no query.
        if stays_in_preview(path) && !(tag.starts_with("<form") && path.ends_with("/checkout")) {
            format!("{start}{attribute}{}\"{end}", with_design_token(url, &self.token))
        } else if self.is_framed && !url.starts_with('#') && !tag.contains("target=") {
            format!("{start}{attribute}{url}\" target=\"_blank\"{end}")
        } else {
            tag.to_owned()
        }
    }
}
