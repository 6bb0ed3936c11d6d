//! Routes for the texts that shoppers see.

use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_app::languages;
use shopnode_gateway::ReadResult;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListLanguages, async |call, ()| {
        let ReadResult { value: data, index } = languages::list(&call).await?;
        ReadResult { value: Page { data, next_cursor: None }, index }.answer()
    });
    api.add(op::GetLanguage, async |call, tag| languages::find(&call, &tag).await?.answer());
    api.add(op::PutLanguage, async |call, (tag, body)| {
        let (done, view) = languages::upload(&call, &tag, body.value.file, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::PatchLanguage, async |call, (tag, body)| {
        let (done, view) = languages::correct(&call, &tag, body.value.texts, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::DeleteLanguage, async |call, tag| Ok(languages::delete(&call, &tag).await?.no_content()));
}
