//! Drafts, previews and publishes the storefront's design.
//!
//! `expected` is the revision that a change is based on. `None` accepts any.

use shop::design::{Design, design_state, live_design};
use shop::storefront::{PublishDesign, RollBackDesign, SaveDesignDraft, page, storefront};
use shop::{Code, Command};
use shopnode_api_types::Checks;
pub use shopnode_api_types::design::Change;
use shopnode_api_types::design::{Declarations, DesignView};
use shopnode_api_types::storefront::read_url;
use shopnode_api_types::theme::ThemePreview;
use shopnode_gateway::visit::with_design_token;
use shopnode_gateway::{App, Call, CommandResult, Problem, ReadResult};
use storage::{Fault, View};

use crate::catalog::images::confirm_urls;
use crate::themes::preview_expiry;

type Changed = Result<(CommandResult, DesignView), Problem>;

#[derive(Clone, Copy, PartialEq)]
enum Version {
    Live,
    Draft,
}

/// Returns what the live theme declares.
///
/// # Errors
/// As [`Call::read`].
pub async fn declarations(call: &Call) -> Result<ReadResult<Declarations>, Problem> {
    call.read_records(|view| Ok(call.app.themes.live(view)?.declarations.clone())).await
}

/// # Errors
/// As [`Call::read`].
pub async fn live(call: &Call) -> Result<ReadResult<DesignView>, Problem> {
    call.read(describe(call.app.clone(), Version::Live)).await
}

/// Returns the draft, or the live design if there is none.
///
/// # Errors
/// As [`Call::read`].
pub async fn draft(call: &Call) -> Result<ReadResult<DesignView>, Problem> {
    call.read(describe(call.app.clone(), Version::Draft)).await
}

/// Returns what shoppers can see of the live design.
///
/// # Errors
/// As [`Call::read`].
pub async fn public(call: &Call) -> Result<ReadResult<Design>, Problem> {
    let app = call.app.clone();
    let seen = call.read(move |view| {
        let mut design = app.themes.live(view)?.declarations.shown(&published(view)?);
        for (slug, sections) in std::mem::take(&mut design.pages) {
            if page(view, &slug)?.is_some_and(|page| !page.content.hidden) {
                design.pages.insert(slug, sections);
            }
        }
        Ok(design)
    });
    seen.await
}

/// Returns the texts of the live design and of the draft, each after the JSON Pointer to its setting.
///
/// # Errors
/// When the state cannot be read.
pub fn texts(app: &App, view: &View<'_>) -> Result<Vec<(String, String)>, Fault> {
    let theme = app.themes.live(view)?;
    let designs = [Some(published(view)?), design_state(view)?.draft];
    let texts = designs.iter().flatten().flat_map(|design| theme.declarations.texts(design));
    Ok(texts.map(|(pointer, text)| (pointer, text.to_owned())).collect())
}

/// Changes the draft, and returns it.
///
/// # Errors
/// `invalid_value`, `precondition_failed`, and as [`Call::execute`].
pub async fn save_draft(
    call: &Call,
    change: Change,
    expected: Option<u64>,
    fingerprint: [u8; 32],
) -> Changed {
    let app = call.app.clone();
    let checked = call.read(move |view| {
        let theme = app.themes.live(view)?;
        let state = design_state(view)?;
        let current = state.draft.map_or_else(|| published(view), Ok)?;
        Ok((theme.declarations.change(&current, change)?, current, theme, state.revision))
    });
    let (draft, current, theme, revision) = checked.await?.value;
    let mut files = theme.declarations.files(&draft);
    let known = theme.declarations.files(&current);
    files.retain(|(_, url)| !known.iter().any(|(_, known)| known == url));
    confirm_urls(call, files).await?;
    let command = SaveDesignDraft { if_revision: expected.or(Some(revision)), draft: Some(draft) };
    execute(call, command.into(), fingerprint, Version::Draft).await
}

/// Discards the draft, and returns the live design.
///
/// # Errors
/// `precondition_failed`, and as [`Call::execute`].
pub async fn discard(call: &Call, expected: Option<u64>) -> Changed {
    execute(
        call,
        SaveDesignDraft { if_revision: expected, draft: None }.into(),
        call.no_body(),
        Version::Live,
    )
    .await
}

/// Shows the draft to shoppers, and returns the live design.
///
/// # Errors
/// `conflict` without a draft, and as [`discard`].
pub async fn publish(call: &Call, expected: Option<u64>) -> Changed {
    execute(call, PublishDesign { if_revision: expected }.into(), call.no_body(), Version::Live).await
}

/// Undoes the latest publication, and returns the live design.
///
/// # Errors
/// `conflict` without an earlier design or with a draft, and as [`discard`].
pub async fn roll_back(call: &Call, expected: Option<u64>) -> Changed {
    execute(call, RollBackDesign { if_revision: expected }.into(), call.no_body(), Version::Live).await
}

/// Makes a link that shows a page of the shop with whatever the draft is when the page is opened.
///
/// # Errors
/// `invalid_value`, and `conflict` with `edge.upstream`.
pub fn preview(call: &Call, path: &str) -> Result<ThemePreview, Problem> {
    let expires_at = preview_expiry(call)?;
    let base = call.app.public_base.trim_end_matches('/');
    let mut checks = Checks::new();
    let path = read_url(&mut checks, "/path", path.trim_prefix(base), &[]);
    if !checks.is_clean() {
        return Err(Problem::at(
            Code::InvalidValue,
            "/path",
            "expected a path of the storefront, such as /pages/about",
        ));
    }
    let keys = &call.app.keys.storefront;
    let token = call.app.read_now(|view| Ok(keys.design_preview(view, &call.principal, expires_at)?))?.value;
    Ok(ThemePreview { url: with_design_token(&format!("{base}{path}"), &token), expires_at })
}

async fn execute(call: &Call, command: Command, fingerprint: [u8; 32], returned: Version) -> Changed {
    let done = call.execute(command, fingerprint).await?;
    let seen = call.read_after(done.index, describe(call.app.clone(), returned)).await?;
    Ok((done, seen.value))
}

fn describe(app: App, version: Version) -> impl FnOnce(&View<'_>) -> Result<DesignView, Problem> {
    move |view| {
        let state = design_state(view)?;
        let has_draft = state.draft.is_some();
        let design = state.draft.filter(|_| version == Version::Draft).map_or_else(|| published(view), Ok)?;
        let warnings = app.themes.live(view)?.warnings(view, &design, app.customers_sign_in())?;
        Ok(DesignView {
            design,
            has_draft,
            rollbacks: state.earlier.len(),
            warnings,
            revision: state.revision,
        })
    }
}

fn published(view: &View<'_>) -> Result<Design, Fault> {
    live_design(view, &storefront(view)?.settings)
}
