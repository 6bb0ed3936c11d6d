//! The EU's harmonised notice on the legal guarantee, where a template cannot make it. `parts/guarantee.html` has its layout.

use qrcode::QrCode;
use qrcode::render::svg;
use shopnode_languages::Texts;

use crate::format::encoded;

/// Returns the notice's QR code as an SVG file. `None` if the language's address is too long for one.
pub fn qr_code(texts: &Texts) -> Option<String> {
    Some(QrCode::new(url(texts)).ok()?.render::<svg::Color>().module_dimensions(4, 4).build())
}

/// Returns the notice as plain lines, without its title. A link takes the place of the QR code and its sentence.
pub fn lines(texts: &Texts) -> Vec<String> {
    let parts = [
        ("", "lead"),
        ("", "claim"),
        ("- ", "claim_description"),
        ("- ", "claim_function"),
        ("", "liable"),
        ("- ", "remedy_repair"),
        ("- ", "remedy_refund"),
        ("", "periods"),
        ("", "steps"),
        ("1. ", "step_contact"),
        ("2. ", "step_proof"),
        ("", "commercial"),
    ];
    let lines = parts.into_iter().map(|(mark, name)| [mark, texts.get("guarantee", name)].concat());
    lines.chain([url(texts)]).collect()
}

/// Some languages have an address with accents, which not every scanner reads as UTF-8.
fn url(texts: &Texts) -> String {
    let parts = texts.get("guarantee", "address").split('/').map(|part| encoded(part).to_string());
    format!("https://{}", Vec::from_iter(parts).join("/"))
}

#[cfg(test)]
mod tests {
    use shopnode_languages::Texts;

    #[test]
    fn the_address_is_ascii() {
        let spanish = Texts::built_in("es".parse().unwrap());
        assert_eq!(super::url(&spanish), "https://europa.eu/youreurope/garant%C3%ADas");
    }
}
