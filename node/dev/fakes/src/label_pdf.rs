//! The file of a fake label.

/// Returns a PDF with one A6 page that shows these lines, uncompressed.
pub fn label_pdf(lines: &[String]) -> Vec<u8> {
    let escape = |letter: char| match letter {
        '(' | ')' | '\\' | '\u{a0}'..='\u{ff}' => format!("\\{:03o}", u32::from(letter)),
        ' '..='~' => letter.to_string(),
        _ => "?".to_owned(),
    };
    let shown = lines.iter().map(|line| format!("({}) Tj T*\n", String::from_iter(line.chars().map(escape))));
    let content = format!("10 10 278 400 re S BT /F 12 Tf 20 TL 24 380 Td\n{}ET", String::from_iter(shown));
    let objects = [
        "<< /Type /Catalog /Pages 2 0 R >>",
        "<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
        "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 298 420] /Resources << /Font << /F 4 0 R >> >> /Contents 5 0 R >>",
        "<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica /Encoding /WinAnsiEncoding >>",
        &format!("<< /Length {} >>\nstream\n{content}\nendstream", content.len()),
    ];
    let mut file = "%PDF-1.4\n".to_owned();
    let mut table = "xref\n0 6\n0000000000 65535 f \n".to_owned();
    for (number, object) in (1..).zip(objects) {
        table += &format!("{:010} 00000 n \n", file.len());
        file += &format!("{number} 0 obj\n{object}\nendobj\n");
    }
    format!("{file}{table}trailer\n<< /Size 6 /Root 1 0 R >>\nstartxref\n{}\n%%EOF\n", file.len())
        .into_bytes()
}
