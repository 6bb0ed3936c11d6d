//! Adds and removes the fallback fonts of invoices, and finds out whether the shop needs more.

use std::collections::BTreeSet;

use bytes::Bytes;
use shop::catalog::{FILE_PIECE_BYTES, FileSize};
use shop::invoice::{AddFont, Fonts, Invoice, MAX_FONT_BYTES, RemoveFont};
use shop::settings::settings;
use shop::storefront::{invoice_texts, storefront};
use shop::{Code, Timestamp, detail};
use shopnode_api_types::invoice_font::InvoiceFontView;
use shopnode_api_types::private_file::UploadInput;
use shopnode_documents::{Document, check_font, missing_characters};
use shopnode_gateway::{Call, CommandResult, File, Problem, ReadResult};
use storage::{BlobHash, View};

use super::files::{pdf_of, problem, render};
use super::settings::sample;
use crate::private_files::upload::{begin_upload, cancel_upload, store_part};

const MAX_SAMPLE_CHARACTERS: usize = 200;

/// Returns the fonts of new documents, in the order in which they are tried.
pub async fn list_fonts(call: &Call) -> Result<ReadResult<Vec<InvoiceFontView>>, Problem> {
    call.read_records(|view| Ok(Fonts::read(view)?.active().map(InvoiceFontView::of).collect())).await
}

/// Checks a font, and stores it on a majority of the nodes. Adding it again restores a lost file.
///
/// # Errors
/// `invalid_value`, `limit_reached`, `disk_full` and `no_quorum`.
pub async fn add_font(call: &Call, file: Bytes) -> Result<(CommandResult, InvoiceFontView), Problem> {
    if file.len() > MAX_FONT_BYTES {
        let limit = FileSize(MAX_FONT_BYTES as u64).to_string();
        let detail =
            detail!("the font is larger than {limit}: upload one with fewer scripts or weights", limit);
        return Err(Problem::new(Code::InvalidValue, detail));
    }
    let (name, hash, file) = render(call, move || (check_font(&file), BlobHash::of(&file), file)).await?;
    let name = name.map_err(|why| Problem::new(Code::InvalidValue, why))?;
    let bytes = file.len() as u64;
    // The upload needs a key of its own, but never becomes a private file.
    let input = UploadInput { key: None, name: format!("font-{hash}"), bytes, replace: true };
    let upload = begin_upload(&call.follow_up()?, input).await?.1.id;
    let stored = async {
        for (number, part) in (1..).zip(file.chunks(FILE_PIECE_BYTES as usize)) {
            store_part(call, upload, number, file.slice_ref(part)).await?;
        }
        call.follow_up()?.execute_without_key(AddFont { upload, hash: hash.0, name: name.clone() }).await
    };
    let stored = Box::pin(stored).await;
    if stored.is_err() {
        // If this fails too, the upload expires.
        let _ = cancel_upload(call, upload).await;
    }
    Ok((stored?, InvoiceFontView { id: hash.to_string(), name, bytes }))
}

/// # Errors
/// `not_found`.
pub async fn remove_font(call: &Call, hash: BlobHash) -> Result<CommandResult, Problem> {
    call.execute(RemoveFont { hash: hash.0 }, call.no_body()).await
}

/// Returns the sample invoice for a buyer of this name.
///
/// # Errors
/// As [`sample_pdf`](super::settings::sample_pdf).
pub async fn sample_for(call: &Call, name: &str) -> Result<File, Problem> {
    let mut found = call.read_records(|view| sample(view, call.app.clock.now())).await?;
    if let Some(buyer) = found.value.buyer.as_mut().map(|buyer| &mut buyer.0) {
        for address in buyer.address.iter_mut().chain(&mut buyer.shipping_address) {
            address.name = name.chars().take(MAX_SAMPLE_CHARACTERS).collect();
        }
    }
    Ok(File { name: "sample-invoice.pdf".to_owned(), ..pdf_of(call, found).await? })
}

/// Renders a sample in each of the shop's languages, and returns the first few characters that it shows as codes.
///
/// # Errors
/// `conflict` if the seller is incomplete or a font is lost, and `overloaded`.
pub async fn missing_in_samples(call: &Call) -> Result<String, Problem> {
    const SHOWN: usize = 12;
    let now = call.app.clock.now();
    let fonts = call.app.files.reader();
    let samples = call.read(move |view| samples(view, now)).await?.value;
    let check =
        move || samples.iter().map(|it| missing_characters(it, &fonts)).collect::<Result<Vec<_>, _>>();
    let missing = BTreeSet::from_iter(render(call, check).await?.map_err(problem)?.concat());
    Ok(Vec::from_iter(missing.into_iter().take(SHOWN).map(String::from)).join(" "))
}

fn samples(view: &View<'_>, now: Timestamp) -> Result<Vec<Document>, Problem> {
    let first = sample(view, now)?;
    let names = shopnode_languages::known(view)?;
    let title = crate::setup::sample(view, settings(view)?.currency)?.map(|it| it.title).unwrap_or_default();
    let mut samples = Vec::new();
    for language in shopnode_languages::offered(&storefront(view)?.settings) {
        let texts = invoice_texts(view, language.tag())?;
        let mut invoice = Invoice { language: language.tag().into(), texts, ..first.clone() };
        for line in &mut invoice.lines {
            // The language's own name stands for the names of its buyers.
            line.title = title.clone();
            line.options = names.get(&language).cloned().unwrap_or_default();
        }
        samples.push(Document::read(view, invoice)?);
    }
    Ok(samples)
}
