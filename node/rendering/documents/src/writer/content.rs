//! Writes the operators that draw a page (ISO 32000-1, sections 8.5 and 9.4). `pdf_writer::Content` would spell most codes
//! in octal, which leaves several times as much to compress.

use core::fmt::NumBuffer;
use std::io::Write;

use super::subset::Subset;
use crate::flow::Mark;
use crate::font::Fonts;

/// Returns `None` if no subset has one of the characters.
pub fn draw(fonts: &Fonts, subsets: &[&Subset], page_height: f32, marks: &[Mark]) -> Option<Vec<u8>> {
    let mut out = Vec::with_capacity(marks.len() * 80);
    // Both last from one mark to the next.
    let mut fill = None;
    let mut font = None;
    for mark in marks {
        let color = match mark {
            Mark::Text { run, .. } => run.style.color,
            Mark::Area { color, .. } => *color,
        };
        if fill.replace(color) != Some(color) {
            operate(&mut out, &color.map(|part| f32::from(part) / 255.0), "rg\n");
        }
        match mark {
            Mark::Area { x, y, width, height, .. } => {
                operate(&mut out, &[*x, page_height - y - height, *width, *height], "re f\n");
            }
            Mark::Text { run, .. } if run.text.is_empty() => {}
            Mark::Text { x, y, run } => {
                let face = fonts.face(run.style);
                let style = run.style;
                out.extend(b"BT ");
                operate(&mut out, &[*x, page_height - y], "Td");
                for (at, glyph) in face.glyphs(&run.text).enumerate() {
                    let mut of_face = subsets.iter().filter(|subset| subset.is_bold == style.is_bold);
                    let (subset, code) = of_face.find_map(|subset| Some((subset, subset.code(glyph.id)?)))?;
                    if font.replace((subset.id, style.size)) != Some((subset.id, style.size)) {
                        write!(out, "{}/{} ", if at > 0 { ")]TJ" } else { "" }, subset.key).ok()?;
                        operate(&mut out, &[style.size], "Tf[(");
                    } else if at == 0 {
                        out.extend(b"[(");
                    }
                    for byte in code.to_be_bytes() {
                        match byte {
                            b'(' | b')' | b'\\' => out.extend([b'\\', byte]),
                            // A reader would take it for a line feed (section 7.3.4.2).
                            b'\r' => out.extend(br"\r"),
                            _ => out.push(byte),
                        }
                    }
                    if glyph.kerning != 0 {
                        out.push(b')');
                        operate(&mut out, &[-face.thousandths(glyph.kerning.into())], "(");
                    }
                }
                out.extend(b")]TJ ET\n");
            }
        }
    }
    Some(out)
}

/// Writes an operator behind its operands, which get at most three decimals. Formatting floats would take longer.
fn operate(out: &mut Vec<u8>, operands: &[f32], operator: &str) {
    let mut digits = NumBuffer::new();
    for operand in operands {
        let thousandths = (operand.abs() * 1000.0).round() as u32;
        out.extend((*operand < 0.0).then_some(b'-'));
        out.extend((thousandths / 1000).format_into(&mut digits).as_bytes());
        let decimals = (1000 + thousandths % 1000).format_into(&mut digits)[1..].trim_end_matches('0');
        out.extend((!decimals.is_empty()).then_some(b'.'));
        out.extend(decimals.as_bytes());
        out.push(b' ');
    }
    out.extend(operator.as_bytes());
}
