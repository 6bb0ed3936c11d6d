//! `shopctl invoice font`: lists, adds and removes the fallback fonts of invoices.

use std::io::Read;
use std::path::PathBuf;

use shop::catalog::FileSize;
use shop::invoice::MAX_FONT_BYTES;
use shopnode_api_types::PageQuery;
use shopnode_api_types::invoice_font::InvoiceFontView;
use shopnode_api_types::private_file::BlobHash;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

#[derive(Debug, clap::Subcommand)]
pub enum Font {
    /// List the fonts in the order in which they are tried
    List(Paging),
    /// Add a font for new invoices
    Add {
        /// A .ttf, .otf or .ttc file
        file: PathBuf,
    },
    /// Stop using a font. Issued documents keep it
    Remove {
        /// Font id: the SHA-256 of its file
        id: BlobHash,
    },
}

impl Font {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List(paging) => {
                let query = |limit, cursor| PageQuery { limit, cursor };
                paging::list(context, &op::ListInvoiceFonts.at([]), paging, query, list).await
            }
            Self::Add { file } => {
                let (mut bytes, limit) = (Vec::new(), MAX_FONT_BYTES as u64);
                std::fs::File::open(&file)
                    .and_then(|opened| opened.take(limit + 1).read_to_end(&mut bytes))
                    .map_err(|error| Failure::Usage(format!("cannot read {}: {error}", file.display())))?;
                if bytes.len() > MAX_FONT_BYTES {
                    return Err(Failure::Usage(format!(
                        "{} is larger than {}",
                        file.display(),
                        FileSize(limit)
                    )));
                }
                let body = Payload::Image("application/octet-stream", bytes.into());
                let answer = context.client.change(&op::AddInvoiceFont.at([]), body).await?;
                context.changed(&answer, |font: &InvoiceFontView| {
                    (format!("added {}", font.name), vec![list(std::slice::from_ref(font))])
                })
            }
            Self::Remove { id } => {
                let answer =
                    context.client.change(&op::RemoveInvoiceFont.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, "removed the font")
            }
        }
    }
}

fn list(fonts: &[InvoiceFontView]) -> Table {
    let mut table = Table::new(&["ID", "NAME", "SIZE"]);
    for font in fonts {
        table.row(vec![Cell::of(&font.id), Cell::text(&font.name), Cell::of(FileSize(font.bytes))]);
    }
    table
}
