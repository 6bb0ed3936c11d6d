//! Renders invoices and credit notes. The same record gives the same bytes on every node.

mod cii;
mod first_writer;
mod flow;
mod font;
mod french;
mod join;
mod layout;
mod prices;
mod taxes;
#[cfg(test)]
mod tests;
mod wording;
mod writer;
mod xmp;

use std::sync::Arc;

use shop::invoice::{Invoice, Rendering};
use shopnode_languages::Texts;
use storage::{Fault, ReadBytes};

pub use cii::Obstacle;
pub use join::{Joined, NotJoined};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// EN 16931 cannot express the record. Its PDF has no XML, and says so.
    #[error("the document has no Factur-X data: {0}")]
    NoXml(Obstacle),
    #[error("the PDF could not be written: {0}")]
    Pdf(String),
}

/// A record with the texts that it names.
#[derive(Debug, Clone)]
pub struct Document {
    pub invoice: Invoice,
    texts: Arc<Texts>,
}

impl Document {
    pub fn read(read: &dyn ReadBytes, invoice: Invoice) -> Result<Self, Fault> {
        Ok(Self { texts: Texts::of_invoice(read, &invoice)?, invoice })
    }
}

/// Returns the document as PDF/A-3, with [`xml`] embedded if there is one. Blocks while it computes.
pub fn pdf(document: &Document) -> Result<Vec<u8>, Error> {
    let (fonts, xml) = (font::Fonts::load()?, cii::write(document));
    let layout = layout::lay_out(document, &fonts, xml.as_ref().err().copied());
    match document.invoice.rendering {
        Rendering::First => first_writer::write(document, &fonts, &layout, xml.ok()),
        Rendering::Second => writer::write(document, &fonts, &layout, xml.as_deref().ok())
            .ok_or_else(|| Error::Pdf("a font is unreadable, or its time is invalid".into())),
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
pub fn missing_characters(document: &Document) -> Vec<char> {
    // The fonts are part of the binary. If they were unreadable, `pdf` would report it.
    font::Fonts::load().map(|fonts| layout::lay_out(document, &fonts, None).missing).unwrap_or_default()
}
