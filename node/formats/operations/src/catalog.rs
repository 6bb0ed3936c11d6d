//! Products, categories, images and search.

use shop::catalog::{FieldDefinition, Slug};
use shop::ids::ProductId;
use shop::user::Scope::{CatalogRead, CatalogWrite, CustomersRead, OrdersView};
use shopnode_api_types::catalog::{
    CategoriesQuery, CategoryInput, CategoryPatch, CategoryView, ImageBytes, ImageQuery, ImageView,
    MAX_IMAGE_BYTES, ProductChanged, ProductChanges, ProductInput, ProductView, ProductsQuery, SearchQuery,
    SearchResults, VariantChanges, VariantInput,
};
use shopnode_api_types::find::{FindQuery, Matches};
use shopnode_api_types::media::{MAX_VIDEO_BYTES, MediaBytes, MediaName, MediaView};
use shopnode_api_types::metadata::MetadataQuery;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::user::CustomerView;
use storage::BlobHash;

use crate::declare::operations;
use crate::input::{Id, Json, Named, Patch, Query, RawQuery, Unread};
use crate::schema::{BYTES, CountedList, IMAGES, List, VIDEOS_AND_FONTS};
use crate::{Media, Policy};

operations! {
    "catalog":

    /// Lists the categories.
    ListCategories: GET "/admin/v1/categories", Policy::only(CatalogRead),
        (Query<CategoriesQuery>) -> 200 "Categories": List<CategoryView>;

    /// Creates a category.
    CreateCategory: POST "/admin/v1/categories", Policy::only(CatalogWrite),
        (Json<CategoryInput>) -> 201 "The category": CategoryView;

    /// Returns a category.
    GetCategory: GET "/admin/v1/categories/{slug}", Policy::only(CatalogRead),
        (Id<Slug, String>) -> 200 "The category": CategoryView, 304 "Not modified";

    /// Updates a category with a JSON merge patch (RFC 7396).
    PatchCategory: PATCH "/admin/v1/categories/{slug}", Policy::only(CatalogWrite).conditional(),
        (Id<Slug, String>, Patch<CategoryPatch>) -> 200 "The updated category": CategoryView;

    /// Deletes a category.
    ///
    /// No product may have it in `category` or `details.categories`. Its subcategories become top-level categories.
    DeleteCategory: DELETE "/admin/v1/categories/{slug}", Policy::only(CatalogWrite).conditional(),
        (Id<Slug, String>) -> 204 "The category was deleted";

    /// Lists all custom fields of products, in their order.
    ListProductFields: GET "/admin/v1/product-fields", Policy::only(CatalogRead).whole_list(),
        () -> 200 "Custom fields": List<FieldDefinition>;

    /// Defines a custom field. Products have its values in `details.fields`.
    CreateProductField: POST "/admin/v1/product-fields", Policy::only(CatalogWrite),
        (Json<FieldDefinition>) -> 201 "The custom field": FieldDefinition;

    /// Returns a custom field.
    GetProductField: GET "/admin/v1/product-fields/{key}", Policy::only(CatalogRead),
        (Id<Slug, String>) -> 200 "The custom field": FieldDefinition, 304 "Not modified";

    /// Updates a custom field with a JSON merge patch (RFC 7396).
    ///
    /// Products keep their values. Shoppers do not see those that do not fit a new type.
    PatchProductField: PATCH "/admin/v1/product-fields/{key}", Policy::only(CatalogWrite).conditional(),
        (Id<Slug, String>, Patch<FieldDefinition>) -> 200 "The updated custom field": FieldDefinition;

    /// Deletes a custom field.
    ///
    /// Products keep their values, which shoppers no longer see. A new field with the same key has them again.
    DeleteProductField: DELETE "/admin/v1/product-fields/{key}", Policy::only(CatalogWrite).conditional(),
        (Id<Slug, String>) -> 204 "The custom field was deleted";

    /// Changes the status, tags, categories or sale of up to 100 products.
    ///
    /// A product that is refused does not stop the others. The request is safe to repeat.
    ChangeProducts: POST "/admin/v1/product-changes", Policy::only(CatalogWrite),
        (Json<ProductChanges>) -> 200 "The result for each product": List<ProductChanged>;

    /// Changes prices and stock of the variants of any products.
    ///
    /// Either all changes are made, or none.
    ChangeVariants: POST "/admin/v1/variant-changes", Policy::only(CatalogWrite).key_required(),
        (Json<VariantChanges>) -> 204 "The changes were made";

    /// Uploads an image: PNG, JPEG, WebP, GIF or AVIF.
    ///
    /// The image is stored on a majority of the nodes before the response is sent. Metadata, such as the location of a
    /// photo, is stripped; pixels, colours and orientation are preserved. A file that is too damaged for that is rejected.
    /// The stripped image is served at `url`, and also under the `hash` of the original file. Of a file over 5 MiB, only a
    /// smaller copy is stored, so GIF and AVIF files and animations cannot be larger.
    UploadImage: POST "/admin/v1/images",
        Policy::only(CatalogWrite).stateless().reads(Media::Image, Some(MAX_IMAGE_BYTES)),
        (Unread<ImageBytes> as IMAGES = "At most 25 MiB, in the format specified by Content-Type")
        -> 201 "The image, even if it was already uploaded": ImageView;

    /// Deletes an image with its original and its scaled copies, or a video or a font.
    ///
    /// It is a `conflict` while a product, a collection, a page, an article or the live design shows the image. The same
    /// file can be uploaded again.
    DeleteImage: DELETE "/admin/v1/images/{hash}", Policy::only(CatalogWrite),
        (Id<BlobHash, String> = "The hash in the image's `url`, or the `hash` of its upload") -> 204 "The image was deleted";

    /// Uploads a video (MP4 or WebM) or a font (WOFF2, WOFF, TTF or OTF).
    ///
    /// The format is detected from the content. A video keeps only its picture and sound, so that it does not reveal where
    /// it was recorded. The file is stored on a majority of the nodes before the response is sent.
    UploadMedia: POST "/admin/v1/media",
        Policy::only(CatalogWrite).stateless().reads(Media::Any, Some(MAX_VIDEO_BYTES)),
        (Unread<MediaBytes> as BYTES = "A video of at most 50 MiB, or a font of at most 5 MiB")
        -> 201 "The file, even if it was already uploaded": MediaView;

    /// Lists or searches all products, including drafts.
    ListProducts: GET "/admin/v1/products", Policy::only(CatalogRead),
        (Query<ProductsQuery>) -> 200 "Products": CountedList<ProductView>;

    /// Creates a product with its variants.
    CreateProduct: POST "/admin/v1/products", Policy::only(CatalogWrite),
        (Json<ProductInput>) -> 201 "The product": ProductView;

    /// Returns a product.
    GetProduct: GET "/admin/v1/products/{id}", Policy::only(CatalogRead),
        (Named<ProductId>) -> 200 "The product": ProductView, 304 "Not modified";

    /// Updates a product with a JSON merge patch (RFC 7396).
    PatchProduct: PATCH "/admin/v1/products/{id}", Policy::only(CatalogWrite).conditional(),
        (Named<ProductId>, Patch<ProductInput> = "The fields to update; null removes a field")
        -> 200 "The updated product": ProductView;

    /// Updates one variant with a JSON merge patch (RFC 7396).
    ///
    /// `If-Match` names the product's revision. If the SKU changes, the variant's stock moves to the new one.
    PatchVariant: PATCH "/admin/v1/products/{id}/variants/{variant}", Policy::only(CatalogWrite).conditional(),
        (Named<ProductId>,
         Id<String> = "The variant's id or SKU",
         Patch<VariantInput> = "The fields to update; null removes a field")
        -> 200 "The updated product": ProductView;

    /// Deletes a product and its variants.
    DeleteProduct: DELETE "/admin/v1/products/{id}", Policy::only(CatalogWrite).conditional(),
        (Named<ProductId>) -> 204 "The product was deleted";

    /// Lists the products with this value in their metadata.
    FindProductsByMetadata: GET "/admin/v1/metadata/products", Policy::only(CatalogRead),
        (Query<MetadataQuery>) -> 200 "Products": List<ProductView>;

    "store":

    /// Returns an image by the SHA-256 hash of its content, which never changes.
    ///
    /// With `width`, JPEG, PNG and WebP images are scaled down, never up. Photos are returned as WebP if `Accept` lists
    /// `image/webp`, and otherwise as JPEG or PNG. Other formats and animations are not scaled. No image has metadata.
    GetStoreImage: GET "/store/v1/images/{hash}", Policy::open().stateless(),
        (Id<BlobHash, String> = "The SHA-256 hash from the upload response", Query<ImageQuery>)
        -> 200 "The image": ImageBytes as IMAGES, 206 "The byte range requested with `Range`", 304 "Not modified";

    /// Returns an uploaded video or font, which never changes.
    GetStoreMedia: GET "/store/v1/media/{name}", Policy::open().stateless().download(),
        (Id<MediaName, String> = "The last segment of the `url` in the upload response")
        -> 200 "The file": MediaBytes as VIDEOS_AND_FONTS, 206 "The byte range requested with `Range`", 304 "Not modified";

    /// Lists or searches the published products.
    ///
    /// A request is a search unless it has only `limit`, `cursor`, one `category` and a `sort` by `created_at`. A search returns
    /// `count`, puts sold-out products last, and is never cached.
    ListStoreProducts: GET "/store/v1/products", Policy::open().shows_products().same_for_all(),
        (RawQuery<SearchQuery>) -> 200 "Products": SearchResults, 304 "Not modified", 404 "There is no such collection";

    /// Returns a published product, by id or slug, and whether each variant is in stock.
    ///
    /// A slug that the product had before also finds it. Compare `slug` in the response to redirect the shopper.
    GetStoreProduct: GET "/store/v1/products/{id_or_slug}", Policy::open().shows_products().same_for_all(),
        (Id<String> = "The product's id or slug" [example "green-tea"])
        -> 200 "The product": ProductView, 304 "Not modified";

    /// Lists the public custom fields of products, in their order.
    ListStoreProductFields: GET "/store/v1/product-fields",
        Policy::open().shows_products().same_for_all().whole_list(),
        () -> 200 "Custom fields": List<FieldDefinition>, 304 "Not modified";

    /// Lists the categories.
    ListStoreCategories: GET "/store/v1/categories", Policy::open().shows_products().same_for_all(),
        (Query<CategoriesQuery>) -> 200 "Categories": List<CategoryView>, 304 "Not modified";

    "reports":

    /// Searches orders, customers, products, promotions and pages.
    ///
    /// It is restricted to the shop's staff. Each type is searched only if the caller has the scope that lists it.
    SearchEverything: GET "/admin/v1/search", Policy::any_staff(),
        (Query<FindQuery>) -> 200 "The matches": Matches;

    "orders":

    /// Lists the orders with this value in their metadata.
    FindOrdersByMetadata: GET "/admin/v1/metadata/orders", Policy::only(OrdersView),
        (Query<MetadataQuery>) -> 200 "Orders": List<OrderView>;

    "customers":

    /// Lists the customers with this value in their metadata.
    FindCustomersByMetadata: GET "/admin/v1/metadata/customers", Policy::staff(CustomersRead),
        (Query<MetadataQuery>) -> 200 "Customers": List<CustomerView>;
}
