//! Paper labels: three lines of text, and a drawing in the product's colour.

use crate::lettering::write;
use crate::math::{Grid, Vector, linear, ramp, v};
use crate::paint::Look;

pub struct Label {
    ink: Grid,
    height: f32,
    color: Vector,
    /// Wide labels have no room for a drawing.
    motif: Option<usize>,
}

impl Label {
    /// `zoom` is the number of pixels per unit. The text's bitmap has about that resolution, so it does not alias.
    pub fn new(width: f32, height: f32, zoom: f32, look: &Look<'_>) -> Self {
        let is_wide = width > 1.25 * height;
        let rows = (height * zoom).max(8.);
        let columns = ((rows * width / height) as usize).max(2);
        let mut ink =
            Grid { width: columns, height: rows as usize, cells: vec![0.; columns * rows as usize] };
        // The middle and the height of each line, as shares of the label's height.
        let lines = match is_wide {
            true => [(0.2, 0.06), (0.48, 0.17), (0.77, 0.08)],
            false => [(0.105, 0.034), (0.745, 0.078), (0.87, 0.042)],
        };
        for (text, (middle, size)) in look.label.into_iter().zip(lines) {
            write(&mut ink, text, middle * rows, size * rows);
        }
        let color = linear(look.color);
        // A pale colour would not show on the paper.
        let color = if color.y > 0.5 { color.zip(v(0.62, 0.5, 0.36), |a, b| a * b) } else { color };
        Self { ink, height, color, motif: (!is_wide).then_some(look.motif) }
    }

    /// Returns the colour at a distance from the label's centre.
    pub fn color(&self, x: f32, y: f32) -> Vector {
        let (x, y, rows) = (x / self.height, y / self.height, self.ink.height as f32);
        let ink = self.ink.at(self.ink.width as f32 / 2. + x * rows, (0.5 - y) * rows);
        let mut paper = v(0.88, 0.85, 0.77);
        let (x, y) = (x / 0.2, (y - 0.085) / 0.2);
        if let Some(motif) = self.motif.filter(|_| x * x + y * y < 1.1) {
            let [main, second] = drawing(motif, x, y);
            let disc = ramp(1.02, 0.98, (x * x + y * y).sqrt());
            let picture = paper.mix(self.color, 0.3).mix(v(0.68, 0.36, 0.12), second).mix(self.color, main);
            paper = paper.mix(picture, disc);
        }
        paper.mix(v(0.02, 0.02, 0.018), ink)
    }
}

/// Returns how much of each of two inks a point in the unit circle gets.
fn drawing(motif: usize, x: f32, y: f32) -> [f32; 2] {
    let inside = |distance: f32| ramp(0.018, -0.018, distance);
    let disc = |cx: f32, cy: f32, radius: f32| ((x - cx).powi(2) + (y - cy).powi(2)).sqrt() - radius;
    let lines = |at: f32| (crate::math::wave(at * 4.) - 0.62) / 8.;
    match motif % 5 {
        // A sunrise, waves, a leaf, mountains, and the moon.
        0 => [inside((y + 0.12).max(lines(y + 0.2))), inside(disc(0., -0.12, 0.55).max(-0.07 - y))],
        1 => [
            inside(lines(y + 0.08 * (x * 6.).sin()).max(y + 0.08 * (x * 6.).sin() - 0.1)),
            inside(disc(0.3, 0.52, 0.2)),
        ],
        2 => {
            let leaf = disc(0.48, -0.48, 0.98).max(disc(-0.48, 0.48, 0.98));
            [inside(leaf.max(0.02 - (x - y).abs() * 0.7)), inside(disc(-0.42, 0.42, 0.17))]
        }
        3 => {
            let ridge = (0.38 - 1.2 * (x + 0.25).abs()).max(0.05 - 1.2 * (x - 0.48).abs());
            [inside((y - ridge) * 0.64), inside(disc(0.42, 0.48, 0.2))]
        }
        _ => [1. - inside(disc(0., 0., 0.58).max(-disc(0.26, 0.16, 0.52))), 1.],
    }
}
