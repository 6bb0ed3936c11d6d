//! Renders invoices and credit notes. The same record gives the same bytes on every node.

mod cii;
mod fallback;
mod flow;
mod font;
mod french;
mod join;
mod krilla_writer;
mod layout;
mod prices;
mod shaping;
mod taxes;
#[cfg(test)]
mod tests;
mod wording;
mod writer;
mod xmp;

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use shop::invoice::{Font, Fonts, Invoice, Rendering};
use shopnode_languages::Texts;
use storage::{Fault, ReadBytes};

pub use cii::Obstacle;
pub use fallback::{ReadPiece, check_font};
pub use join::{Joined, NotJoined};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// EN 16931 cannot express the record. Its PDF has no XML, and says so.
    #[error("the document has no Factur-X data: {0}")]
    NoXml(Obstacle),
    #[error("the PDF could not be written: {0}")]
    Pdf(String),
    #[error("no reachable node has the font {0}: add the same file again")]
    FontLost(String),
    #[error("the font {0} cannot be read now: {1}")]
    FontUnavailable(String, io::Error),
}

/// A record with the texts and the fonts that it names.
#[derive(Debug, Clone)]
pub struct Document {
    pub invoice: Invoice,
    texts: Arc<Texts>,
    fonts: Vec<Font>,
}

impl Document {
    pub fn read(read: &dyn ReadBytes, invoice: Invoice) -> Result<Self, Fault> {
        let stored = if invoice.fonts.is_empty() { Fonts::default() } else { Fonts::read(read)? };
        let fonts = invoice.fonts.iter().filter_map(|hash| stored.get(hash).cloned()).collect();
        Ok(Self { texts: Texts::of_invoice(read, &invoice)?, fonts, invoice })
    }
}

/// Returns the document as PDF/A-3, with [`xml`] embedded if there is one. Blocks while it computes.
pub fn pdf(document: &Document, read: &ReadPiece) -> Result<Vec<u8>, Error> {
    let fonts = font::Fonts::load()?;
    let xml = cii::write(document);
    let layout = layout::lay_out(document, &fonts, xml.as_ref().err().copied());
    if let Some(rendered) = with_fallbacks(document, &layout.missing, read)? {
        return Ok(rendered.pdf);
    }
    match document.invoice.rendering {
        Rendering::First => krilla_writer::write(document, &fonts, &layout, xml.ok()),
        Rendering::Second | Rendering::Third | Rendering::Fourth => {
            writer::write(document, &fonts, &layout, xml.as_deref().ok())
                .ok_or_else(|| Error::Pdf("a font is unreadable, or its time is invalid".into()))
        }
    }
}

/// Returns the document as a Cross Industry Invoice in the EN 16931 profile of Factur-X.
pub fn xml(document: &Document) -> Result<String, Error> {
    cii::write(document).map_err(Error::NoXml)
}

/// Returns a name for the PDF that is safe in headers and archives.
pub fn file_name(invoice: &Invoice) -> String {
    let safe = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    invoice.number.chars().map(safe).chain(".pdf".chars()).collect()
}

/// Returns the characters that the PDF shows as codes, such as `[U+4E2D]`, in ascending order.
pub fn missing_characters(document: &Document, read: &ReadPiece) -> Result<Vec<char>, Error> {
    let missing = layout::lay_out(document, &font::Fonts::load()?, None).missing;
    Ok(with_fallbacks(document, &missing, read)?.map_or(missing, |rendered| rendered.missing))
}

struct Rendered {
    pdf: Vec<u8>,
    missing: Vec<char>,
}

/// Renders a document with the merchant's fonts, if it has any and the built-in ones lack characters.
fn with_fallbacks(
    document: &Document,
    missing: &[char],
    read: &ReadPiece,
) -> Result<Option<Rendered>, Error> {
    if missing.is_empty() || document.fonts.is_empty() {
        return Ok(None);
    }
    let fallbacks = document.fonts.iter().map(|font| fallback::load(font, read));
    let fonts = font::Fonts::with_fallbacks(fallbacks.collect::<Result<_, _>>()?)?;
    let render = || {
        let xml = cii::write(document);
        let layout = layout::lay_out(document, &fonts, xml.as_ref().err().copied());
        let pdf = krilla_writer::write(document, &fonts, &layout, xml.ok()).ok()?;
        Some(Rendered { pdf, missing: layout.missing })
    };
    // A damaged glyph fails on every node and for good. The document then shows codes, and staff are warned of those.
    Ok(catch_unwind(AssertUnwindSafe(render)).ok().flatten())
}
