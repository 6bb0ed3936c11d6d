//! Routes to create, list and verify this node's backups. A request specifies a backup by name, never by path.

use http::StatusCode;
use shop::Code;
use shopnode_app::backups::{
    last_restore, list_backups, list_spans, start_backup, start_test_restore, start_verification,
};
use shopnode_backup::Name;
use shopnode_gateway::{Problem, json, parse_id};
use shopnode_operations as op;

use crate::adapter::Api;
use crate::jobs::job_accepted;

pub fn routes(api: &mut Api) {
    api.add(op::ListBackups, async |call, query| {
        json(StatusCode::OK, &list_backups(&call, &query).await?, None)
    });
    api.add(op::ListBackupSpans, async |call, ()| json(StatusCode::OK, &list_spans(&call).await?, None));
    api.add(op::GetLastRestore, async |call, ()| {
        let none = || Problem::new(Code::NotFound, "the shop has no report of a restore");
        call.read(move |view| last_restore(view)?.ok_or_else(none)).await?.answer()
    });
    api.add(op::CreateBackup, async |call, body| job_accepted(start_backup(&call, body.fingerprint).await?));
    api.add(op::TestRestore, async |call, body| {
        job_accepted(start_test_restore(&call, body.fingerprint).await?)
    });
    api.add(op::VerifyBackup, async |call, (id, body)| {
        let name: Name = parse_id(Some(&id))?;
        job_accepted(start_verification(&call, name, body.fingerprint).await?)
    });
}
