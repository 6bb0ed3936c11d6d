//! How pages explain a problem.

use axum::response::Response;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use shop::Code;
use shopnode_gateway::{App, Problem, Reader};

use crate::response::{rendered, see_other, shop_name, with_banner};
use crate::storefront::AccountFrame;

/// Names the text for a problem: `t.problem[code]`, or `t.problem[group]` if the code has no text of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Explained {
    code: &'static str,
    group: &'static str,
}

impl Explained {
    pub fn of(code: Code) -> Self {
        let group = match code.status() {
            ..500 => "refused",
            500 => "internal",
            _ => "unavailable",
        };
        Self { code: code.as_str(), group }
    }
}

/// The content of `error.html`.
#[derive(Serialize)]
struct ErrorPage<'a> {
    problem: Explained,
    /// The request's id.
    request: &'a str,
    /// Where the reader can go on.
    back: &'a str,
}

/// Makes the page for an error on the way to a page. A reader who has to sign in first is sent there.
pub fn error_page(app: &App, reader: &Reader, problem: &Problem, request: &str) -> Option<Response> {
    let (home, sign_in) =
        if is_for_staff(app, reader) { ("/console", "/console/login") } else { ("/", "/login") };
    let may_help_again = matches!(problem.status().as_u16(), 408 | 429 | 500..);
    let next = utf8_percent_encode(&reader.target, NON_ALPHANUMERIC);
    let is_sign_in = reader.target.split('?').next() == Some(sign_in);
    let back = match problem.code() {
        Code::Unauthenticated if reader.is_safe && !is_sign_in => {
            return Some(see_other(&format!("{sign_in}?next={next}")));
        }
        Code::RecentSignInNeeded if reader.is_safe => {
            return Some(see_other(&format!("{sign_in}?again&next={next}")));
        }
        Code::Unauthenticated => sign_in,
        // The form is at the same address, and leads to a new sign-in.
        Code::RecentSignInNeeded => reader.target.as_str(),
        _ if reader.is_safe && may_help_again => reader.target.as_str(),
        _ => home,
    };
    problem_page(app, reader, problem, request, back)
}

/// Makes the page for an error. Returns `None` if it cannot be rendered. `back` is the page's link.
fn problem_page(
    app: &App,
    reader: &Reader,
    problem: &Problem,
    request: &str,
    back: &str,
) -> Option<Response> {
    // The state may be what fails.
    let shop = shop_name(app).unwrap_or_else(|_| "Shop".to_owned());
    let content = ErrorPage { problem: Explained::of(problem.code()), request, back };
    let texts = reader.wishes.texts(app);
    let frame = if is_for_staff(app, reader) { None } else { AccountFrame::read(app, &texts).ok().flatten() };
    rendered(problem.status(), "error.html", &texts, &shop, frame.as_ref(), &with_banner(app, content)).ok()
}

fn is_for_staff(app: &App, reader: &Reader) -> bool {
    reader.target.starts_with("/console") || reader.is_on_console_host(app)
}
