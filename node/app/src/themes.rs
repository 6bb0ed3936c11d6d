//! Pushes, previews and publishes themes.
//!
//! The storefront shares its origin with the console, so a theme's script can act as any staff member who opens the shop.
//! Only a caller with the scope `*` can bring a script before browsers that is neither built in nor live.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest, Sha256};
use shop::catalog::ImageType;
use shop::storefront::{
    self, AddTheme, AddThemeFile, FileHash, PublishTheme, RollBackTheme, live_theme, themes,
};
use shop::user::Scopes;
use shop::{Code, Timestamp};
use shopnode_api_types::member;
use shopnode_api_types::theme::{FileContent, ThemeFilesView, ThemeInput, ThemePreview, ThemeView};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, unexpected};
use shopnode_images::without_metadata;
use shopnode_theme::files::{BUILT_IN, EXAMPLES, Kind, starter};
use shopnode_theme::{Theme, Themes};
use storage::View;

/// In a preview link, stands for whichever theme is the newest when a page is opened.
pub const NEWEST: u32 = u32::MAX;
const PREVIEW_MILLIS: u64 = 7 * 24 * 3_600 * 1_000;
const PERMIT_TIMEOUT: Duration = Duration::from_secs(2);

type Hashes = BTreeMap<String, FileHash>;

/// Returns all themes, newest first. The last is the built-in one.
///
/// # Errors
/// As [`Call::read`].
pub async fn list(call: &Call) -> Result<ReadResult<Vec<ThemeView>>, Problem> {
    let all = call.read(|view| {
        let numbers = themes(view)?.into_iter().rev().map(|(number, _)| number);
        numbers.chain([0]).map(|number| describe(view, number)).collect()
    });
    all.await
}

/// # Errors
/// `not_found`.
pub async fn files(call: &Call, number: u32) -> Result<ReadResult<ThemeFilesView>, Problem> {
    let found = call.read(move |view| {
        let contents = |files: &[(&str, &[u8])]| {
            files.iter().map(|(path, bytes)| ((*path).to_owned(), FileContent(bytes.to_vec()))).collect()
        };
        if number == 0 {
            let files = starter().into_iter().map(|(path, bytes)| (path, FileContent(bytes))).collect();
            return Ok(ThemeFilesView { number, files, examples: contents(EXAMPLES) });
        }
        let own = Themes::files(view, number)?.ok_or_else(|| not_found(number))?;
        let files = own.into_iter().map(|(path, bytes)| (path, FileContent(bytes))).collect();
        Ok(ThemeFilesView { number, files, examples: BTreeMap::new() })
    });
    found.await
}

/// Checks a theme, and stores it without publishing it.
///
/// # Errors
/// `invalid_value` with the file and line, `forbidden` for a new script, and `overloaded`.
pub async fn push(
    call: &Call,
    input: ThemeInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ThemeView), Problem> {
    let mut own: BTreeMap<_, _> = input.files.into_iter().map(|(path, content)| (path, content.0)).collect();
    let starter = starter();
    own.retain(|path, bytes| starter.get(path) != Some(bytes));
    let hashes: Hashes = own.iter().map(|(path, bytes)| (path.clone(), hash(bytes))).collect();
    let scopes = call.principal.scopes();
    let files = hashes.clone();
    let stored = call.read(move |view| {
        check_scripts(view, scopes, &files)?;
        Ok(themes(view)?
            .into_iter()
            .flat_map(|(_, theme)| theme.files.into_values())
            .collect::<BTreeSet<_>>())
    });
    let mut stored = stored.await?.value;
    try_theme(call, own.clone()).await?;
    check_images(&own)?;
    for bytes in own.into_values() {
        let hash = hash(&bytes);
        if stored.insert(hash) {
            call.execute_further(AddThemeFile { hash, bytes }).await?;
        }
    }
    let paths = hashes.keys().cloned().collect();
    let done = call.execute(AddTheme { files: hashes }, fingerprint).await?;
    let shop::Outcome::Storefront(storefront::Outcome::Theme { number }) = done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    let view = ThemeView { number, live: false, paths, created_at: Some(done.at) };
    Ok((done, view))
}

/// Makes a theme live, and returns the live theme.
///
/// # Errors
/// `not_found`, and `forbidden` for a new script.
pub async fn publish(call: &Call, number: u32) -> Result<(CommandResult, ThemeView), Problem> {
    call.read_records(|view| check_scripts(view, call.principal.scopes(), &hashes(view, number)?)).await?;
    let done = call
        .execute(PublishTheme { number: Some(number).filter(|number| *number > 0) }, call.no_body())
        .await?;
    with_live(call, done).await
}

/// Undoes the publication of the live theme, which has this number. Returns the theme that is then live.
///
/// # Errors
/// `conflict` if another theme is live or none was before, and `forbidden` for a new script.
pub async fn roll_back(call: &Call, number: u32) -> Result<(CommandResult, ThemeView), Problem> {
    let command = RollBackTheme { from: Some(number).filter(|number| *number > 0) };
    if !call.is_repeated(command.clone()).await? {
        let checked = call.read_records(|view| {
            let live = live_theme(view)?;
            if live.number != command.from {
                let detail = format!("theme {number} is not live: only the live theme can be rolled back");
                return Err(Problem::new(Code::Conflict, detail));
            }
            let earlier = live.earlier.last().copied().flatten().unwrap_or(0);
            check_scripts(view, call.principal.scopes(), &hashes(view, earlier)?)
        });
        checked.await?;
    }
    with_live(call, call.execute(command, call.no_body()).await?).await
}

/// Makes a link that shows the shop with a theme.
///
/// A link to [`NEWEST`] also shows themes that are pushed later. It needs no further scope, because each of their scripts was
/// pushed with `*`.
///
/// # Errors
/// `not_found`, `forbidden` for a new script, and `conflict` with `edge.upstream`.
pub async fn preview(call: &Call, number: u32) -> Result<ReadResult<ThemePreview>, Problem> {
    let expires_at = preview_expiry(call)?;
    let keys = &call.app.keys.storefront;
    let token =
        call.read_records(|view| Ok(keys.preview(view, number, &call.principal, expires_at)?)).await?.value;
    let url = format!("{}/?preview={token}", call.app.public_base.trim_end_matches('/'));
    let scopes = call.principal.scopes();
    let link = call.read(move |view| {
        let shown =
            if number == NEWEST { themes(view)?.last().map_or(0, |(newest, _)| *newest) } else { number };
        check_scripts(view, scopes, &hashes(view, shown)?)?;
        Ok(ThemePreview { url, expires_at })
    });
    link.await
}

/// Returns when a new preview link expires, if the shop serves its own pages.
pub(crate) fn preview_expiry(call: &Call) -> Result<Timestamp, Problem> {
    if call.app.storefront.is_some() {
        let detail = "edge.upstream serves this shop's pages, so a theme cannot be previewed: remove that setting first";
        return Err(Problem::new(Code::Conflict, detail));
    }
    Ok(call.app.clock.now().plus_millis(PREVIEW_MILLIS))
}

/// Returns an asset as visitors get it: an image loses its metadata. `None` if it is too damaged for that.
pub fn public_asset(media: &str, bytes: Vec<u8>) -> Option<Vec<u8>> {
    if ImageType::parse(media).is_some() { without_metadata(&bytes) } else { Some(bytes) }
}

fn check_images(files: &BTreeMap<String, Vec<u8>>) -> Result<(), Problem> {
    for (path, bytes) in files {
        if let Ok(Kind::Asset(media)) = Kind::of(path)
            && public_asset(media, bytes.clone()).is_none()
        {
            let detail = format!(
                "{path}: the image is damaged or in another format, so the place where it was made cannot be \
                 removed: export it again"
            );
            return Err(Problem::at(Code::InvalidValue, member("/files", path), detail));
        }
    }
    Ok(())
}

/// Compiles a theme and renders the examples with it.
async fn try_theme(call: &Call, files: BTreeMap<String, Vec<u8>>) -> Result<(), Problem> {
    let permit =
        tokio::time::timeout(PERMIT_TIMEOUT, Arc::clone(&call.app.theme_checks).acquire_owned()).await;
    let busy = || Problem::new(Code::Overloaded, "another theme is being checked").retry_after(1);
    let permit = permit.ok().and_then(Result::ok).ok_or_else(busy)?;
    let tried = tokio::task::spawn_blocking(move || {
        // The thread holds the permit, because it goes on when the request is canceled.
        let _permit = permit;
        Theme::compile(NEWEST, files)?.try_examples()
    });
    let tried = tried.await.map_err(|_| Problem::new(Code::Internal, "the theme could not be checked"))?;
    tried.map_err(|error| Problem::at(Code::InvalidValue, member("/files", &error.file), error.to_string()))
}

fn check_scripts(view: &View<'_>, scopes: Scopes, files: &Hashes) -> Result<(), Problem> {
    if scopes.covers(Scopes::EVERY) {
        return Ok(());
    }
    let live = hashes(view, live_theme(view)?.number.unwrap_or(0))?;
    for (path, content) in files {
        let is_known =
            live.get(path) == Some(content) || built_in(path).is_some_and(|bytes| hash(bytes) == *content);
        if Kind::of(path).is_ok_and(Kind::is_script) && !is_known {
            let detail = format!(
                "{path}: a new or changed script requires the scope *, because it can act as any staff member"
            );
            return Err(Problem::new(Code::Forbidden, detail));
        }
    }
    Ok(())
}

async fn with_live(call: &Call, done: CommandResult) -> Result<(CommandResult, ThemeView), Problem> {
    let live = call.read_after(done.index, |view| describe(view, live_theme(view)?.number.unwrap_or(0)));
    let live = live.await?.value;
    Ok((done, live))
}

fn describe(view: &View<'_>, number: u32) -> Result<ThemeView, Problem> {
    let theme = storefront::theme(view, number)?;
    Ok(ThemeView {
        number,
        live: live_theme(view)?.number.unwrap_or(0) == number,
        created_at: theme.as_ref().map(|theme| theme.created_at),
        paths: theme.into_iter().flat_map(|theme| theme.files.into_keys()).collect(),
    })
}

/// Returns the hashes of a theme's own files.
fn hashes(view: &View<'_>, number: u32) -> Result<Hashes, Problem> {
    match number {
        0 => Ok(Hashes::new()),
        _ => Ok(storefront::theme(view, number)?.ok_or_else(|| not_found(number))?.files),
    }
}

fn built_in(path: &str) -> Option<&'static [u8]> {
    BUILT_IN.iter().find(|(known, _)| *known == path).map(|(_, bytes)| *bytes)
}

fn hash(bytes: &[u8]) -> FileHash {
    Sha256::digest(bytes).into()
}

fn not_found(number: u32) -> Problem {
    Problem::new(Code::NotFound, format!("there is no theme {number}"))
}
