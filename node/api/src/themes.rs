//! Routes for the storefront's themes.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::theme::{MAX_PUSH_BYTES, ThemeFilesView, ThemeInput, ThemePreview, ThemeView};
use shopnode_app::themes;
use shopnode_gateway::{
    Call, Empty, Json, MaybeJson, Media, PathId, Policy, Problem, ReadResult, Routes, routes,
};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::ThemesWrite);
    routes
        .add(routes!(list), policy)
        .add(routes!(push), policy.reads(Media::Json, Some(MAX_PUSH_BYTES)))
        .add(routes!(get), policy)
        .add(routes!(publish), policy)
        .add(routes!(roll_back), policy)
        .add(routes!(preview), policy)
}

/// Lists the themes, newest first. The last one is the built-in theme.
#[utoipa::path(
    get, path = "/admin/v1/themes", tag = "catalog", operation_id = "list_themes",
    responses((status = 200, description = "All themes", body = Page<ThemeView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    let ReadResult { value: data, index } = themes::list(&call).await?;
    ReadResult { value: Page { data, next_cursor: None }, index }.answer()
}

/// Checks and stores a theme, without publishing it.
///
/// A script that is neither built in nor live requires the scope `*`, here and to preview or publish its theme.
#[utoipa::path(
    post, path = "/admin/v1/themes", tag = "catalog", operation_id = "push_theme",
    request_body = ThemeInput,
    responses((status = 201, description = "The theme", body = ThemeView))
)]
async fn push(call: Call, body: Json<ThemeInput>) -> Result<Response, Problem> {
    let (done, view) = themes::push(&call, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/themes/{}", view.number), &view)
}

/// Returns the files of a theme.
#[utoipa::path(
    get, path = "/admin/v1/themes/{number}", tag = "catalog", operation_id = "get_theme",
    params(("number" = u32, Path, description = "0 is the built-in theme")),
    responses((status = 200, description = "The files", body = ThemeFilesView))
)]
async fn get(call: Call, PathId(number): PathId<u32>) -> Result<Response, Problem> {
    themes::files(&call, number).await?.answer()
}

/// Makes a theme the one that shoppers see.
#[utoipa::path(
    post, path = "/admin/v1/themes/{number}/publish", tag = "catalog", operation_id = "publish_theme",
    params(("number" = u32, Path, description = "0 is the built-in theme")),
    request_body = Option<Empty>,
    responses((status = 200, description = "The live theme", body = ThemeView))
)]
async fn publish(call: Call, PathId(number): PathId<u32>, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    let (done, view) = themes::publish(&call, number).await?;
    done.answer(StatusCode::OK, &view)
}

/// Replaces the live theme by the one that was live before it.
#[utoipa::path(
    post, path = "/admin/v1/themes/{number}/rollback", tag = "catalog", operation_id = "roll_back_theme",
    params(("number" = u32, Path, description = "The live theme")),
    request_body = Option<Empty>,
    responses((status = 200, description = "The theme that is now live", body = ThemeView))
)]
async fn roll_back(
    call: Call,
    PathId(number): PathId<u32>,
    _: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    let (done, view) = themes::roll_back(&call, number).await?;
    done.answer(StatusCode::OK, &view)
}

/// Creates a link that shows the shop with a theme, for 7 days.
#[utoipa::path(
    post, path = "/admin/v1/themes/{number}/preview", tag = "catalog", operation_id = "preview_theme",
    params(("number" = String, Path, description = "A theme's number, or `newest` for a link that follows each push")),
    request_body = Option<Empty>,
    responses((status = 200, description = "The link", body = ThemePreview))
)]
async fn preview(call: Call, PathId(name): PathId<String>, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    let number = if name == "newest" { Some(themes::NEWEST) } else { name.parse().ok() };
    let number =
        number.ok_or_else(|| Problem::new(Code::NotFound, "expected a theme's number, or `newest`"))?;
    themes::preview(&call, number).await?.answer()
}
