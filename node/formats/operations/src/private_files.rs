//! Private files, which buyers download.

use shop::catalog::{FILE_PIECE_BYTES, Slug};
use shop::ids::UploadId;
use shop::user::Scope::{CatalogRead, CatalogWrite};
use shopnode_api_types::PageQuery;
use shopnode_api_types::private_file::{
    DeleteFileQuery, PrivateFileBytes, PrivateFileView, PutFileQuery, UploadCompletion, UploadInput,
    UploadView,
};

use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Query, Unread};
use crate::schema::{BYTES, List};
use crate::{Media, Policy};

operations! {
    "catalog":

    /// Lists the private files.
    ListFiles: GET "/admin/v1/files", Policy::only(CatalogRead),
        (Query<PageQuery>) -> 200 "Files": List<PrivateFileView>;

    /// Returns a private file's details, and the variants that have it.
    GetFile: GET "/admin/v1/files/{key}", Policy::only(CatalogRead),
        (Id<Slug, String>) -> 200 "The file": PrivateFileView;

    /// Uploads a private file in one request, or replaces it for all its buyers.
    ///
    /// The request needs `Content-Length`, and may take ten minutes. Upload a larger file in parts.
    PutFile: PUT "/admin/v1/files/{key}", Policy::only(CatalogWrite).reads(Media::Any, Some(256 << 20)),
        (Id<Slug, String>, Query<PutFileQuery>, Unread<PrivateFileBytes> as BYTES = "At most 256 MiB")
        -> 200 "The file, which a majority of the nodes has stored": PrivateFileView;

    /// Deletes a private file from all nodes.
    ///
    /// No variant may have it. While buyers can download it, the request needs `revoke_access`.
    DeleteFile: DELETE "/admin/v1/files/{key}", Policy::only(CatalogWrite),
        (Id<Slug, String>, Query<DeleteFileQuery>) -> 204 "The file was deleted";

    /// Downloads a private file.
    ///
    /// It needs the right to write, because a client that only shows the catalogue must not get paid files.
    DownloadFile: GET "/admin/v1/files/{key}/content", Policy::only(CatalogWrite).download(),
        (Id<Slug, String>)
        -> 200 "The file": PrivateFileBytes as BYTES, 206 "The byte range requested with `Range`", 304 "Not modified",
        416 "The range begins after the end of the file";

    /// Begins to upload a private file in parts.
    ///
    /// It ends an unfinished upload with the same key. An upload expires an hour after its last part.
    CreateFileUpload: POST "/admin/v1/file-uploads", Policy::only(CatalogWrite),
        (Json<UploadInput>) -> 201 "The upload": UploadView;

    /// Uploads one part of a file. Parts can be sent to any node, in any order, and again.
    ///
    /// The request needs `Content-Length`.
    PutFileUploadPart: PUT "/admin/v1/file-uploads/{id}/parts/{number}",
        Policy::only(CatalogWrite).reads(Media::Any, Some(FILE_PIECE_BYTES as usize)),
        (Id<UploadId>, Id<u32> = "The first part is 1", Unread<PrivateFileBytes> as BYTES = "`part_bytes` bytes, or the rest")
        -> 204 "A majority of the nodes has stored the part";

    /// Completes an upload. From then on, buyers get the new file.
    CompleteFileUpload: POST "/admin/v1/file-uploads/{id}/complete", Policy::only(CatalogWrite),
        (Id<UploadId>, MaybeJson<UploadCompletion>) -> 200 "The file": PrivateFileView;

    /// Cancels an upload, and removes its parts.
    CancelFileUpload: DELETE "/admin/v1/file-uploads/{id}", Policy::only(CatalogWrite),
        (Id<UploadId>) -> 204 "The upload was canceled";
}
