//! `shopctl invoice font`: lists, adds and removes the fallback fonts of invoices.

use std::io::Read;
use std::path::PathBuf;

use shop::catalog::FileSize;
use shop::invoice::MAX_FONT_BYTES;
use shopnode_api_types::invoice_font::InvoiceFontView;
use shopnode_api_types::{Page, PageQuery};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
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
        /// Font name or id
        font: String,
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
                let mut bytes = Vec::new();
                let limit = MAX_FONT_BYTES as u64;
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
            Self::Remove { font } => {
                let id = find(context, &font).await?;
                let answer =
                    context.client.change(&op::RemoveInvoiceFont.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, "removed the font")
            }
        }
    }
}

async fn find(context: &Context, given: &str) -> Result<String, Failure> {
    let answer = context.client.get(&op::ListInvoiceFonts.at([]), &()).await?;
    let mut fonts = output::read::<Page<InvoiceFontView>>(&answer.body)?.data;
    fonts.retain(|font| font.id == given || font.name.eq_ignore_ascii_case(given));
    match fonts.as_slice() {
        [font] => Ok(font.id.clone()),
        [] => {
            Err(Failure::Failed(format!("there is no font {given}: `shopctl invoice font list` shows them")))
        }
        _ => Err(Failure::Failed(format!("more than one font is named {given}: use its id"))),
    }
}

fn list(fonts: &[InvoiceFontView]) -> Table {
    let mut table = Table::new(&["ID", "NAME", "SIZE"]);
    for font in fonts {
        table.row(vec![Cell::of(&font.id), Cell::text(&font.name), Cell::of(FileSize(font.bytes))]);
    }
    table
}
