use serde::{Deserialize, Serialize};
use shop::catalog::{ImageSize, ImageType, image_in, image_url};
use shop::{Detail, detail};
use storage::BlobHash;
use utoipa::{IntoParams, ToSchema};

/// The largest file that can be uploaded as an image.
pub const MAX_IMAGE_BYTES: usize = 25 << 20;

/// Returns the format of a file that is uploaded as an image.
///
/// # Errors
/// A sentence that starts with `name`, and says why the shop does not accept the file.
pub fn upload_format(name: &str, file: &[u8]) -> Result<ImageType, Detail> {
    // The major brands of HEIF files (ISO/IEC 23008-12). An AVIF file can have the last one too.
    let is_heic = matches!(file.get(4..12), Some(b"ftypheic" | b"ftypheix" | b"ftypmif1"));
    match ImageType::of(file) {
        Some(_) if file.len() > MAX_IMAGE_BYTES => Err(detail!(
            "{name} is larger than {most} MiB: upload a smaller image",
            name,
            most = MAX_IMAGE_BYTES >> 20
        )),
        Some(format) => Ok(format),
        None if is_heic => {
            Err(detail!("{name} is a HEIC photo, which most browsers cannot show: export it as JPEG", name))
        }
        None => Err(detail!("{name} is not a PNG, JPEG, WebP, GIF or AVIF image", name)),
    }
}

/// The raw bytes of an image.
#[derive(Debug, ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct ImageBytes(pub Vec<u8>);

/// An image that the shop stores.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImageView {
    /// The SHA-256 hash of the file as uploaded. For a file over 5 MiB, `hash`, `content_type` and `bytes` describe
    /// the smaller copy that the shop stores instead.
    #[schema(pattern = "^[0-9a-f]{64}$")]
    pub hash: String,
    /// The image's URL, valid on every node of this shop. Use it in a product's `images`. The hash in the URL
    /// can differ from `hash`, because photos are served without their metadata.
    pub url: String,
    #[schema(example = "image/png")]
    pub content_type: String,
    pub bytes: u64,
    /// Null if the file's header cannot be read.
    #[serde(default)]
    pub size: Option<ImageSize>,
}

impl ImageView {
    pub fn of(hash: BlobHash, format: ImageType, bytes: u64) -> Self {
        let content_type = format.as_str().to_owned();
        Self { hash: hash.to_string(), url: image_url(hash), content_type, bytes, size: None }
    }
}

/// Returns whether a text is the URL of an uploaded image, or an absolute URL.
pub(crate) fn is_image_url(url: &str) -> bool {
    let is_absolute = url.starts_with("https://") || url.starts_with("http://");
    image_in(url).map_or(is_absolute, |hash| hash.is_ok())
        && url.len() <= 2_048
        && !url.contains(char::is_control)
}

/// The query of `GET /store/v1/images/{hash}`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ImageQuery {
    /// The width in pixels. If set, the image is rotated upright and its metadata is removed. Images are
    /// never enlarged.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub width: Option<ImageWidth>,
}

/// The supported image widths. The set is small, so that resized copies cannot fill the disks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum ImageWidth {
    #[serde(rename = "160")]
    Px160,
    #[serde(rename = "320")]
    Px320,
    #[serde(rename = "640")]
    Px640,
    #[serde(rename = "960")]
    Px960,
    #[serde(rename = "1280")]
    Px1280,
    #[serde(rename = "1920")]
    Px1920,
}

impl ImageWidth {
    pub const ALL: [Self; 6] =
        [Self::Px160, Self::Px320, Self::Px640, Self::Px960, Self::Px1280, Self::Px1920];

    pub const fn pixels(self) -> u32 {
        match self {
            Self::Px160 => 160,
            Self::Px320 => 320,
            Self::Px640 => 640,
            Self::Px960 => 960,
            Self::Px1280 => 1_280,
            Self::Px1920 => 1_920,
        }
    }
}

/// Returns the value of `srcset` (HTML, section 4.8.4.2.1) for an image of this shop; an empty text for other URLs.
pub fn image_srcset(url: &str) -> String {
    if !matches!(image_in(url), Some(Ok(_))) {
        return String::new();
    }
    let sources = ImageWidth::ALL.map(|width| format!("{url}?width={0} {0}w", width.pixels()));
    sources.join(", ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::catalog::image_url;
    use storage::BlobHash;

    use super::{ImageWidth, image_srcset};

    #[test]
    fn browsers_choose_among_all_widths() {
        let url = image_url(BlobHash([0xab; 32]));
        let srcset = image_srcset(&url);
        assert!(srcset.starts_with(&format!("{url}?width=160 160w, {url}?width=320 320w, ")), "{srcset}");
        assert_eq!(srcset.split(", ").count(), ImageWidth::ALL.len());
        assert_eq!(image_srcset("https://x.example/1.jpg"), "");
        // The query has the number that the URL promises.
        for width in ImageWidth::ALL {
            assert_eq!(json!(width), json!(width.pixels().to_string()));
        }
    }
}
