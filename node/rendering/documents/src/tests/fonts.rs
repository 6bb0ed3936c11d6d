//! Documents with the merchant's fonts.

use std::io;

use shop::invoice::{Font, Invoice};
use storage::BlobHash;

use super::{assert_fits, document, invoice};
use crate::font::{Fonts, Style};
use crate::{Document, Error, check_font, fallback, layout, missing_characters, pdf};

const FILES: [&[u8]; 3] = [
    include_bytes!("../../fonts/samples/japanese.otf"),
    include_bytes!("../../fonts/samples/arabic.ttf"),
    include_bytes!("../../fonts/samples/devanagari.ttf"),
];
const NAMES: &str = "山田 太郎, محمد علي, किरण शर्मा";

pub fn read(hash: BlobHash) -> io::Result<Vec<u8>> {
    let found = FILES.into_iter().find(|file| BlobHash::of(file) == hash);
    found.map(<[u8]>::to_vec).ok_or_else(|| io::ErrorKind::NotFound.into())
}

fn font(file: &[u8]) -> Font {
    let hash = BlobHash::of(file).0;
    let bytes = file.len() as u64;
    Font { hash, name: "Sans".into(), bytes, pieces: vec![hash], is_active: true, is_kept: false }
}

fn fonts() -> Fonts {
    Fonts::with_fallbacks(FILES.map(|file| fallback::load(&font(file), &read).unwrap()).into()).unwrap()
}

fn addressed_to(name: &str) -> Document {
    let mut invoice: Invoice = invoice();
    invoice.buyer.as_mut().unwrap().0.company = Some(name.into());
    Document { fonts: FILES.map(font).into(), ..document(&invoice) }
}

/// Returns the text and the glyphs of each segment, from left to right.
fn shaped(line: &str) -> Vec<(String, Vec<u32>)> {
    let fonts = fonts();
    let segments = fonts.shaped(line, Style { size: 9.0, is_bold: false, color: [0; 3] }).unwrap();
    segments
        .iter()
        .map(|it| (it.text.into(), it.glyphs.iter().map(|it| it.glyph_id.to_u32()).collect()))
        .collect()
}

#[test]
fn words_are_ordered_joined_and_rearranged_as_their_script_demands() {
    let words = Vec::from_iter(shaped("c/o محمد علي").into_iter().map(|(text, _)| text));
    assert_eq!(words, ["c/o ", "علي", " ", "محمد"]);
    let glyphs = |text| shaped(text).remove(0).1;
    assert!(!glyphs("محمد").contains(&glyphs("م")[0]), "a joined letter has another form");
    assert_eq!(glyphs("कि")[1], glyphs("क")[0], "this vowel stands before its consonant");
}

#[test]
fn only_what_no_font_has_stays_a_code() {
    for (name, missing) in [(NAMES, ""), ("山田 ก", "ก"), ("علي\u{200c}\u{202e}12", "\u{202e}")] {
        assert_eq!(String::from_iter(missing_characters(&addressed_to(name), &read).unwrap()), missing);
    }
    for name in ["山田".repeat(60), "محمد علي ".repeat(20), "शर्मा".repeat(40)] {
        assert_fits(&name, &layout::lay_out(&addressed_to(&name), &fonts(), None));
    }
}

/// A new digest means that issued documents change with the next release.
#[test]
fn a_record_with_fonts_always_gives_the_same_bytes() {
    let bytes = pdf(&addressed_to(NAMES), &read).unwrap();
    if let Some(directory) = std::env::var_os("DOCUMENT_EXAMPLES") {
        std::fs::write(std::path::Path::new(&directory).join("fonts.pdf"), &bytes).unwrap();
    }
    assert_eq!(
        BlobHash::of(&bytes).to_string(),
        "21e0d70b827e9885836df91464ea5e87bd60656de3f7998d2c545322f3d4c76d"
    );
}

#[test]
fn a_lost_font_stops_only_the_documents_that_need_fonts() {
    let lacking = |name| pdf(&Document { fonts: vec![font(b"lost")], ..addressed_to(name) }, &read);
    assert!(matches!(lacking(NAMES), Err(Error::FontLost(_))));
    assert_eq!(lacking("Ada").unwrap(), super::pdf(&addressed_to("Ada").invoice).unwrap());
}

#[test]
fn an_unusable_font_is_refused_with_its_cause() {
    assert_eq!(check_font(FILES[1]).unwrap(), "Noto Sans Arabic Regular");
    let cases: [(&[u8], &str); 5] = [
        (b"", "not a font"),
        (b"wOF2 and more bytes", "web font"),
        (b"PK\x03\x04 and more bytes", "ZIP"),
        (&FILES[1][..FILES[1].len() / 2], "damaged"),
        (include_bytes!("../../fonts/Inter-Regular.otf"), "already"),
    ];
    for (file, cause) in cases {
        assert!(check_font(file).unwrap_err().to_string().contains(cause), "{cause}");
    }
}
