//! Capital letters for labels, drawn with a round pen.

use crate::math::{Grid, Vector, nearest, v};

/// The letters A to Z on a grid that is 8 high: the width, and the strokes. `|` separates strokes. A stroke has points
/// `x,y` and arcs `x,y,x radius,y radius,from,to`, with angles in degrees.
const LETTERS: [(f32, &str); 26] = [
    (6.6, "0,0 3.3,8 6.6,0|1.1,2.5 5.5,2.5"),
    (5., "0,4.3 0,8 2.5,6.15,1.9,1.85,90,-90 0,4.3 2.8,2.15,2.2,2.15,90,-90 0,0 0,4.3"),
    (6.8, "4,4,4,4,46,314"),
    (6.3, "0,0 0,8 2.3,4,4,4,90,-90 0,0"),
    (4.5, "4.5,8 0,8 0,0 4.5,0|0,4.2 4.1,4.2"),
    (4.3, "4.3,8 0,8 0,0|0,4.2 3.9,4.2"),
    (7.7, "4,4,3.9,4,46,355 4.6,3.65"),
    (5.8, "0,0 0,8|5.8,0 5.8,8|0,4.2 5.8,4.2"),
    (0., "0,0 0,8"),
    (3.6, "3.6,8 1.7,2,1.9,2,0,-155"),
    (5.2, "0,0 0,8|4.9,8 0,3.2|1.5,4.6 5.2,0"),
    (4.2, "0,8 0,0 4.2,0"),
    (7.6, "0,0 0,8 3.8,1.6 7.6,8 7.6,0"),
    (6., "0,0 0,8 6,0 6,8"),
    (8., "4,4,4,4,0,360"),
    (4.9, "0,0 0,8 2.6,5.7,2.3,2.3,90,-90 0,3.4"),
    (8., "4,4,4,4,0,360|5,2.6 8,-0.3"),
    (5., "0,0 0,8 2.6,5.8,2.2,2.2,90,-90 0,3.6|2.3,3.6 5,0"),
    (4.9, "2.5,6.05,2.2,1.95,30,255 2.4,2.05,2.5,2.05,75,-155"),
    (5.6, "0,8 5.6,8|2.8,8 2.8,0"),
    (5.8, "0,8 2.9,2.9,2.9,2.9,180,360 5.8,8"),
    (6.4, "0,8 3.2,0 6.4,8"),
    (10., "0,8 2.5,0 5,7.6 7.5,0 10,8"),
    (5.8, "0,0 5.6,8|0.2,8 5.8,0"),
    (6., "0,8 3,3.6 6,8|3,3.6 3,0"),
    (5.4, "0.2,8 5.3,8 0,0 5.4,0"),
];
const SPACE: (f32, &str) = (2., "");
const GAP: f32 = 3.1;

/// Writes a centred line of text. It shrinks until it fits, and characters other than letters become spaces.
pub fn write(ink: &mut Grid, text: &str, middle: f32, height: f32) {
    let letter =
        |byte: u8| *LETTERS.get(usize::from(byte.to_ascii_uppercase().wrapping_sub(b'A'))).unwrap_or(&SPACE);
    let width = text.bytes().map(|byte| letter(byte).0 + GAP).sum::<f32>() - GAP;
    let scale = (height / 8.).min(ink.width as f32 * 0.76 / width.max(1.));
    let mut left = (ink.width as f32 - width * scale) / 2.;
    for (width, strokes) in text.bytes().map(letter) {
        for stroke in strokes.split('|') {
            let place = |[x, y]: [f32; 2]| v(left + x * scale, middle + (4. - y) * scale, 0.);
            let points: Vec<Vector> = stroke.split(' ').flat_map(points).map(place).collect();
            points.windows(2).for_each(|pair| draw(ink, pair[0], pair[1], 0.12 + 0.46 * scale));
        }
        left += (width + GAP) * scale;
    }
}

fn points(text: &str) -> Vec<[f32; 2]> {
    let numbers: Vec<f32> = text.split(',').filter_map(|number| number.parse().ok()).collect();
    match numbers[..] {
        [x, y] => vec![[x, y]],
        [x, y, rx, ry, from, to] => {
            let angles = (0..=20_u8).map(|i| (from + (to - from) * f32::from(i) / 20.).to_radians());
            angles.map(|angle| [x + rx * angle.cos(), y + ry * angle.sin()]).collect()
        }
        _ => Vec::new(),
    }
}

fn draw(ink: &mut Grid, from: Vector, to: Vector, radius: f32) {
    let (low, high) = (from.zip(to, f32::min), from.zip(to, f32::max));
    for y in (low.y - radius) as usize..ink.height.min((high.y + radius) as usize + 2) {
        for x in (low.x - radius) as usize..ink.width.min((high.x + radius) as usize + 2) {
            let point = v(x as f32, y as f32, 0.);
            let cell = &mut ink.cells[y * ink.width + x];
            *cell = cell.max((radius + 0.5 - (point - nearest(point, from, to)).length()).min(1.));
        }
    }
}
