use shop::Timestamp;
use shop::catalog::{FileUpload, PrivateFile};
use shop::ids::UploadId;

use crate::{check, value};

#[test]
fn private_files() {
    let name = "Guide.pdf";
    let key = "guide".parse().unwrap();
    let at = Timestamp::from_millis(5);
    let file = PrivateFile {
        name: name.into(),
        bytes: 9,
        pieces: vec![[7; 32]],
        upload: UploadId([1; 16]),
        updated_at: at,
        created_at: None,
    };
    let upload =
        FileUpload { key, name: name.into(), bytes: 9, pieces: [(1, [7; 32])].into(), expires_at: at };
    let dated = PrivateFile { created_at: Some(at), ..file.clone() };
    check(
        "private_files",
        vec![value("PrivateFile", &file), value("FileUpload", &upload), value("PrivateFile created", &dated)],
    );
}
