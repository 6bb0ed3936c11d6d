//! The theme editor, and the themes that developers have pushed.
//!
//! The editor is one form, whose fields are named by their JSON Pointers in the design. Its script sends that form after each
//! change, so the editor does the same with and without JavaScript.

mod part;
mod save;
mod screen;

use axum::response::Response;
use shopnode_api_types::media::MAX_VIDEO_BYTES;
use shopnode_app::themes;
use shopnode_gateway::{Call, Media, PathId, Problem, Routes};
use shopnode_operations::{self as op, Operation};
use shopnode_pages::see_other;

use crate::kit::{ConsoleRoutes, Form, Page, done};

const PATH: &str = "/console/theme";

pub fn routes(routes: Routes) -> Routes {
    let with_files = op::PutDesignDraft.rights().reads(Media::Any, Some(MAX_VIDEO_BYTES + (4 << 20)));
    routes
        .get(PATH, screen::show, op::GetDesignDraft)
        .post(PATH, save::submit, with_files)
        .get("/console/theme/{number}/preview", preview_theme, op::PreviewTheme)
        .post("/console/theme/{number}/publish", publish_theme, op::PublishTheme)
}

async fn preview_theme(call: Call, PathId(number): PathId<u32>) -> Result<Response, Problem> {
    Ok(see_other(&themes::preview(&call, number).await?.value.url))
}

async fn publish_theme(page: Page, PathId(number): PathId<u32>, form: Form) -> Response {
    let published = async { themes::publish(&form.call, number).await.map(|_| done(PATH, "theme")) };
    screen::with_frame(&page, form.submit(published, screen::screen(&page, None)).await)
}
