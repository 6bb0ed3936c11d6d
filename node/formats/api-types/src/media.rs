//! Uploaded videos and fonts: their formats, their limits and their URLs.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use shop::catalog::ImageType;
use shop::{Detail, detail};
use storage::BlobHash;
use utoipa::ToSchema;

pub const MAX_VIDEO_BYTES: usize = 50 << 20;
const MAX_FONT_BYTES: usize = 5 << 20;
const MAX_LINK_BYTES: usize = 2_048;
/// A [`MediaName`] follows.
const URL: &str = "/store/v1/media/";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MediaKind {
    Video,
    Font,
}

/// A format, by its media type. The subtype is also the file's extension.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MediaFormat(&'static str);

impl MediaFormat {
    const TYPES: &[&str] = &["video/mp4", "video/webm", "font/woff2", "font/woff", "font/ttf", "font/otf"];

    /// Recognises a file by its first bytes. The signatures of fonts are those of RFC 8081, section 4.4.
    fn of(file: &[u8]) -> Option<Self> {
        // Photos, sound and QuickTime films have the same container as MP4, under other brands.
        let is_mp4 = file.get(4..8) == Some(b"ftyp")
            && matches!(file.get(8..11), Some(b"iso" | b"mp4" | b"avc" | b"M4V" | b"das" | b"MSN" | b"XAV"))
            && ImageType::of(file).is_none();
        Some(Self(match file.first_chunk::<4>()? {
            _ if is_mp4 => "video/mp4",
            b"\x1a\x45\xdf\xa3" if file.windows(4).take(64).any(|name| name == b"webm") => "video/webm",
            b"wOF2" => "font/woff2",
            b"wOFF" => "font/woff",
            b"\0\x01\0\0" => "font/ttf",
            b"OTTO" => "font/otf",
            _ => return None,
        }))
    }

    pub const fn as_str(self) -> &'static str {
        self.0
    }

    fn extension(self) -> &'static str {
        self.0.rsplit('/').next().unwrap_or_default()
    }

    pub fn kind(self) -> MediaKind {
        if self.0.starts_with("video/") { MediaKind::Video } else { MediaKind::Font }
    }
}

/// Returns the format of an uploaded file, which must be of the kind `wanted` if there is one.
///
/// # Errors
/// A sentence that starts with `name`, and says why the shop does not accept the file.
pub fn media_format(name: &str, file: &[u8], wanted: Option<MediaKind>) -> Result<MediaFormat, Detail> {
    let format = MediaFormat::of(file).filter(|format| wanted.is_none_or(|kind| kind == format.kind()));
    let format = format.ok_or_else(|| match wanted {
        Some(MediaKind::Font) => detail!("{name} is not a WOFF2, WOFF, TTF or OTF font", name),
        Some(MediaKind::Video) => detail!("{name} is not an MP4 or WebM video: export it as MP4", name),
        // The brand of Apple's QuickTime File Format, in which iPhones record.
        None if file.get(4..12) == Some(b"ftypqt  ") => {
            detail!("{name} is not an MP4 or WebM video: export it as MP4", name)
        }
        None => format!("{name} is neither an MP4 or WebM video nor a WOFF2, WOFF, TTF or OTF font").into(),
    })?;
    let most = if format.kind() == MediaKind::Video { MAX_VIDEO_BYTES } else { MAX_FONT_BYTES };
    if file.len() > most {
        return Err(detail!(
            "{name} is larger than {most} MiB: upload a smaller file",
            name,
            most = most >> 20
        ));
    }
    Ok(format)
}

/// The last segment of an uploaded file's URL: a hash and an extension.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MediaName {
    pub hash: BlobHash,
    pub format: MediaFormat,
}

impl MediaName {
    pub fn in_url(url: &str) -> Option<Self> {
        url.strip_prefix(URL)?.parse().ok()
    }

    pub fn url(self) -> String {
        format!("{URL}{self}")
    }
}

impl fmt::Display for MediaName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.hash, self.format.extension())
    }
}

impl FromStr for MediaName {
    type Err = ();

    fn from_str(name: &str) -> Result<Self, ()> {
        let (hash, extension) = name.split_once('.').ok_or(())?;
        let mut formats = MediaFormat::TYPES.iter().copied().map(MediaFormat);
        let format = formats.find(|format| format.extension() == extension).ok_or(())?;
        Ok(Self { hash: hash.parse().map_err(drop)?, format })
    }
}

fn uploaded(typed: &str, kind: MediaKind) -> Option<String> {
    MediaName::in_url(typed.trim()).filter(|name| name.format.kind() == kind).map(MediaName::url)
}

/// Returns the value to store for a video: the path of an uploaded one, or an `https` link to another site.
///
/// # Errors
/// When it is neither.
pub fn read_video(typed: &str) -> Result<String, Detail> {
    let link = || {
        let typed = typed.trim();
        let rest = match typed.split_once("://") {
            Some((scheme, rest)) => scheme.eq_ignore_ascii_case("https").then_some(rest)?,
            // As a browser's address bar shows it. Without a slash, it is more likely a file's name.
            None => typed.contains('/').then_some(typed)?,
        };
        let host = rest.split(['/', '?', '#']).next()?;
        let is_label =
            |label: &str| !label.is_empty() && label.chars().all(|c| c.is_alphanumeric() || c == '-');
        let is_plain = !rest.contains(|c: char| c.is_whitespace() || c.is_control() || "\"<>\\`".contains(c));
        (host.contains('.') && host.split('.').all(is_label) && is_plain && rest.len() <= MAX_LINK_BYTES)
            .then(|| format!("https://{rest}"))
    };
    uploaded(typed, MediaKind::Video)
        .or_else(link)
        .ok_or_else(|| detail!("upload a video, or enter a link that starts with https://").into())
}

/// Returns the path of an uploaded font.
///
/// # Errors
/// When it is none.
pub fn read_font(typed: &str) -> Result<String, Detail> {
    uploaded(typed, MediaKind::Font).ok_or_else(|| detail!("expected the URL of an uploaded font").into())
}

/// The raw bytes of a video or a font.
#[derive(Debug, ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct MediaBytes(pub Vec<u8>);

/// A video or a font that the shop stores.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MediaView {
    /// The file's URL, valid on every node of this shop.
    pub url: String,
    #[schema(example = "video/mp4")]
    pub content_type: String,
    pub bytes: u64,
}
