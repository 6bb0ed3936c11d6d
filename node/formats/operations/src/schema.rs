//! The schemas and media types of bodies and parameters.

use std::marker::PhantomData;

use shopnode_api_types::{CountedPage, Page};
use utoipa::ToSchema;
use utoipa::openapi::schema::ArrayItems;
use utoipa::openapi::{Ref, RefOr, Schema};

/// The media types in which a body may come.
pub type MediaTypes = &'static [&'static str];

pub const JSON: MediaTypes = &["application/json"];
pub const MERGE_PATCH: MediaTypes = &["application/merge-patch+json"];
pub const FORM: MediaTypes = &["application/x-www-form-urlencoded"];
pub const IMAGES: MediaTypes = &["image/png", "image/jpeg", "image/webp", "image/gif", "image/avif"];
pub const BYTES: MediaTypes = &["application/octet-stream"];
/// Generators of clients skip a response that has no type they know.
pub const VIDEOS_AND_FONTS: MediaTypes = &["video/*", "font/*", BYTES[0]];
pub const PROBLEM: MediaTypes = &["application/problem+json"];
pub const JSON_LINES: MediaTypes = &["application/x-ndjson"];
pub const CSV: MediaTypes = &["text/csv"];
pub const HTML: MediaTypes = &["text/html"];
pub const TEXT: MediaTypes = &["text/plain"];
pub const PDF: MediaTypes = &["application/pdf"];
pub const XML: MediaTypes = &["application/xml"];
pub const ZIP: MediaTypes = &["application/zip"];
pub const SQLITE: MediaTypes = &["application/vnd.sqlite3"];

/// The named schemas of the document, with repetitions.
pub type Schemas = Vec<(String, RefOr<Schema>)>;

/// Adds the schemas that a type needs, and returns what stands for it in an operation.
pub type AddSchema = fn(&mut Schemas) -> RefOr<Schema>;

/// A type that the document can describe.
pub trait Described {
    /// See [`AddSchema`].
    fn add(schemas: &mut Schemas) -> RefOr<Schema>;
}

impl<T: ToSchema> Described for T {
    fn add(schemas: &mut Schemas) -> RefOr<Schema> {
        T::schemas(schemas);
        refer(schemas, T::name().into_owned(), T::schema())
    }
}

/// A [`Page`] of `T`.
pub struct List<T>(PhantomData<T>);

/// A [`CountedPage`] of `T`.
pub struct CountedList<T>(PhantomData<T>);

impl<T: ToSchema> Described for List<T> {
    fn add(schemas: &mut Schemas) -> RefOr<Schema> {
        T::add(schemas);
        page::<Page<String>>(schemas, &T::name(), T::schema())
    }
}

impl<T: ToSchema> Described for CountedList<T> {
    fn add(schemas: &mut Schemas) -> RefOr<Schema> {
        T::add(schemas);
        page::<CountedPage<String>>(schemas, &T::name(), T::schema())
    }
}

/// Adds the schema of the page `P` with `item` as its data, under a name like `Page_OrderView`.
fn page<P: ToSchema>(schemas: &mut Schemas, name: &str, item: RefOr<Schema>) -> RefOr<Schema> {
    let mut page = P::schema();
    if let RefOr::T(Schema::Object(page)) = &mut page
        && let Some(RefOr::T(Schema::Array(data))) = page.properties.get_mut("data")
    {
        data.items = ArrayItems::RefOrSchema(Box::new(item));
    }
    refer(schemas, format!("{}_{name}", P::name()), page)
}

fn refer(schemas: &mut Schemas, name: String, schema: RefOr<Schema>) -> RefOr<Schema> {
    if matches!(name.as_str(), "String" | "Value" | "u8" | "u32" | "u64") {
        return schema;
    }
    let reference = Ref::from_schema_name(&name).into();
    schemas.push((name, schema));
    reference
}
