//! The arrangements that the studio photographs.

use crate::math::{Vector, v};
use crate::model::Model;
use crate::paint::{Finish, Paint};
use crate::photo::{Backdrop, Photo};
use crate::raster::Framing;
use crate::things::Thing;

const PORTRAIT: [usize; 2] = [960, 1200];
const TABLE: u32 = 0xebe4d8;
const PLINTH: Paint = Paint::Fixed(0xe9e1d3, Finish::Matte);

/// A place for a thing: `x`, the height of its plinth, `z`, and the greatest width and height of the thing.
type Place = [f32; 5];

const ON_A_TABLE: [Place; 5] = [
    [-5.5, 9., -9., 12., 15.],
    [6.8, 4.5, -6., 10.5, 13.],
    [-7., 0., 4., 10., 10.],
    [7., 0., 8., 10., 9.],
    [-1.5, 0., 17., 11., 7.],
];
const FROM_ABOVE: [Place; 5] = [
    [-7., 0., -11., 15., 9.],
    [8., 0., -8.5, 13., 9.],
    [-8., 0., 4., 12., 9.],
    [7., 0., 6.5, 13., 9.],
    [-2., 0., 16., 10., 9.],
];
const IN_A_ROW: [Place; 7] = [
    [0., 10.5, -8., 18., 17.],
    [16.5, 6., -7., 14., 25.],
    [-13., 0., -2., 12., 17.],
    [-6., 0., 10., 10.5, 11.],
    [4.5, 0., 11., 11., 8.],
    [14., 0., 12., 7., 8.],
    [22.5, 0., 6., 9., 12.],
];

impl Photo {
    /// Returns a portrait of one thing on a plain backdrop of a colour.
    pub fn single(thing: Thing, color: u32) -> Self {
        let (size, _, elevation) = measure(thing);
        let mut model = Model::new(size.length() / 100.);
        (thing.0)(&mut model);
        let (centre, size) = if elevation > 45. { (0.5, [0.8, 0.74]) } else { (0.53, [0.74, 0.62]) };
        let framing = Framing { pixels: PORTRAIT, centre: [0.495, centre], size };
        Self::new(model, framing, Backdrop { floor: color, wall: None })
    }

    /// Returns a portrait of up to five things. If all lie flat, they are seen from above on a cloth of the colour.
    /// Otherwise they stand in front of a wall of the colour.
    pub fn group(things: &[Thing], color: u32) -> Self {
        let mut things: Vec<_> = things.iter().copied().enumerate().collect();
        let framing = Framing { pixels: PORTRAIT, centre: [0.5, 0.52], size: [0.84, 0.8] };
        if things.iter().all(|(_, thing)| measure(*thing).2 > 45.) {
            let model = arrange(&things, &FROM_ABOVE, 0.27, 84.);
            return Self::new(
                model,
                Framing { centre: [0.5; 2], size: [0.9; 2], ..framing },
                Backdrop { floor: color, wall: None },
            );
        }
        // The tallest go to the back.
        let flatness = |thing: Thing| measure(thing).0.x / measure(thing).0.y;
        things.sort_by(|a, b| flatness(a.1).total_cmp(&flatness(b.1)));
        Self::new(
            arrange(&things, &ON_A_TABLE, 0.27, 20.),
            framing,
            Backdrop { floor: TABLE, wall: Some(color) },
        )
    }

    /// Returns a wide image of up to seven things in front of a wall of a colour.
    pub fn banner(things: &[Thing], color: u32) -> Self {
        let things: Vec<_> = things.iter().copied().enumerate().collect();
        let framing = Framing { pixels: [1600, 1200], centre: [0.5, 0.53], size: [0.72, 0.76] };
        Self::new(
            arrange(&things, &IN_A_ROW, 0.19, 13.),
            framing,
            Backdrop { floor: TABLE, wall: Some(color) },
        )
    }

    /// Returns a small square image of one thing on a colour.
    pub fn icon(thing: Thing, color: u32) -> Self {
        let mut model = Model::new(measure(thing).0.length() / 60.);
        (thing.0)(&mut model);
        let framing = Framing { pixels: [192; 2], centre: [0.5; 2], size: [0.76; 2] };
        Self::new(model, framing, Backdrop { floor: color, wall: None })
    }
}

/// Returns a thing's size, its centre, and the elevation from which it looks best.
fn measure(thing: Thing) -> (Vector, Vector, f32) {
    let mut sketch = Model::new(2.);
    (thing.0)(&mut sketch);
    let (low, high) = sketch.bounds();
    (high - low, low.mix(high, 0.5), sketch.elevation)
}

fn arrange(things: &[(usize, Thing)], places: &[Place], step: f32, elevation: f32) -> Model {
    let mut model = Model::new(step);
    for (&(index, thing), &[x, y, z, width, height]) in things.iter().zip(places) {
        let (size, centre, _) = measure(thing);
        // A plinth is round, so the corners of what stands on it count too.
        let footprint = if y > 0. { size.x.max(0.88 * size.x.hypot(size.z)) } else { size.x.max(size.z) };
        let scale = (width / footprint).min(height / size.y);
        (model.thing, model.step) = (index, step / scale);
        model.group(thing.0).bend(|p| (p - v(centre.x, 0., centre.z)) * scale).at(x, y, z);
        model.step = step;
        if y > 0. {
            model.cylinder(PLINTH, width * 0.53, y, 0.15).at(x, 0., z);
        }
    }
    model.elevation = elevation;
    model
}
