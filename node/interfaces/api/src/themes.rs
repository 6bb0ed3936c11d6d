//! Routes for the storefront's themes.

use http::StatusCode;
use shop::Code;
use shopnode_api_types::Page;
use shopnode_app::themes;
use shopnode_gateway::{Problem, ReadResult};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListThemes, async |call, ()| {
        let ReadResult { value: data, index } = themes::list(&call).await?;
        ReadResult { value: Page { data, next_cursor: None }, index }.answer()
    });
    api.add(op::PushTheme, async |call, body| {
        let (done, view) = themes::push(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/themes/{}", view.number), &view)
    });
    api.add(op::GetTheme, async |call, number| themes::files(&call, number).await?.answer());
    api.add(op::PublishTheme, async |call, (number, _)| {
        let (done, view) = themes::publish(&call, number).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::RollBackTheme, async |call, (number, _)| {
        let (done, view) = themes::roll_back(&call, number).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::PreviewTheme, async |call, (name, _)| {
        let number = if name == "newest" { Some(themes::NEWEST) } else { name.parse().ok() };
        let number =
            number.ok_or_else(|| Problem::new(Code::NotFound, "expected a theme's number, or `newest`"))?;
        themes::preview(&call, number).await?.answer()
    });
}
