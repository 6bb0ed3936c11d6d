//! The studio's light: a large window on the left, and an overcast sky.
//!
//! Both are made of many directional lights with a coarse shadow map each. Their average is a soft shadow.

use crate::math::{Vector, ramp, v};
use crate::model::Model;

const WINDOW_LIGHTS: usize = 14;
const SKY_LIGHTS: usize = 22;
/// The golden angle, which spreads points evenly over a disc.
const SPREAD: f32 = 2.399_963;

/// The light that leaves a point for the camera, by kind of surface.
#[derive(Clone, Copy, Default)]
pub struct Light {
    pub diffuse: f32,
    /// The broad highlight of a satin surface.
    pub sheen: f32,
    /// The window's reflection in a glaze.
    pub gloss: f32,
    /// The room's reflection in metal.
    pub mirror: f32,
}

struct Lamp {
    /// The direction to the lamp.
    toward: Vector,
    /// The axes of the shadow map, in cells.
    axes: (Vector, Vector),
    /// How near to the lamp the model comes in each cell.
    nearest: Vec<f32>,
}

pub struct Lighting {
    window: Vector,
    lamps: Vec<Lamp>,
    centre: Vector,
    /// The width of a shadow map in cells, and of a cell.
    cells: usize,
    cell: f32,
}

impl Lighting {
    pub fn new(model: &Model) -> Self {
        let window = if model.elevation > 45. { v(-0.72, 0.66, -0.42) } else { v(-0.8, 0.66, 0.52) }.unit();
        let (right, up) = window.across();
        let disc =
            |i: usize, of: usize| (((i as f32 + 0.5) / of as f32).sqrt(), (i as f32 * SPREAD).sin_cos());
        let panes = (0..WINDOW_LIGHTS).map(|i| disc(i, WINDOW_LIGHTS));
        let panes = panes.map(|(r, (sin, cos))| (window + (right * cos + up * sin) * (0.27 * r)).unit());
        let sky = (0..SKY_LIGHTS).map(|i| disc(i, SKY_LIGHTS));
        let sky = sky.map(|(r, (sin, cos))| v(r * cos, (1. - r * r).sqrt(), r * sin));
        let ((low, high), cell) = (model.bounds(), model.step * 1.3);
        let (centre, cells) = (low.mix(high, 0.5), ((high - low).length() / cell) as usize + 4);
        let mut lighting = Self { window, lamps: Vec::new(), centre, cells, cell };
        for toward in panes.chain(sky) {
            let (right, up) = toward.across();
            let axes = (right * (1. / cell), up * (1. / cell));
            let mut lamp = Lamp { toward, axes, nearest: vec![f32::MIN; cells * cells] };
            for vertex in &model.vertices {
                let at = lighting.cell_of(&lamp, vertex.point);
                lamp.nearest[at] = lamp.nearest[at].max(vertex.point.dot(toward));
            }
            lighting.lamps.push(lamp);
        }
        lighting
    }

    /// Points outside the map get a cell of its border, which is empty.
    #[inline(always)]
    fn cell_of(&self, lamp: &Lamp, point: Vector) -> usize {
        let last = (self.cells as i32 - 1) as f32;
        // Adding 2²³ rounds, and leaves the integer in the low bits. A cast is much slower.
        let index = |axis| {
            let cell = ((point - self.centre).dot(axis) + last / 2.).clamp(0., last);
            ((cell + 8_388_608.).to_bits() & 0xffff) as usize
        };
        index(lamp.axes.1) * self.cells + index(lamp.axes.0)
    }

    /// Returns the shares of the window and of the sky that a surface sees.
    pub fn visible(&self, point: Vector, normal: Vector, lift: f32) -> [f32; 2] {
        let point = point + normal * (self.cell * lift);
        let (window, sky) = self.lamps.split_at(WINDOW_LIGHTS);
        [window, sky].map(|lamps| {
            let (mut seen, mut all) = (0.05, 0.05);
            for lamp in lamps {
                let facing = normal.dot(lamp.toward).max(0.);
                let is_lit =
                    lamp.nearest[self.cell_of(lamp, point)] < point.dot(lamp.toward) + self.cell * 0.6;
                seen += facing * f32::from(u8::from(is_lit));
                all += facing;
            }
            seen / all
        })
    }

    /// Returns the light of a point, from what [`Lighting::visible`] returned for it. `eye` is the direction to the camera.
    pub fn shade(&self, point: Vector, normal: Vector, eye: Vector, [window, sky]: [f32; 2]) -> Light {
        let facing = normal.dot(self.window);
        let direct = ((facing + 0.15) / 1.15).max(0.) * window;
        let above_floor = 0.45 + 0.55 * ramp(0., 14. * self.cell, point.y);
        let bounce = (0.5 - 0.5 * normal.y) * above_floor * (0.62 + 0.25 * facing);
        let diffuse = 0.05 + 0.8 * direct + 0.5 * (0.5 + 0.5 * normal.y + bounce) * (0.15 + 0.85 * sky);

        let ray = normal * (2. * normal.dot(eye)) - eye;
        let bearing = v(ray.x, 0., ray.z).unit();
        let upright = ramp(-0.75, -0.45, ray.y) * ramp(0.93, 0.75, ray.y);
        let pane =
            ramp(0.9, 0.965, bearing.dot(v(self.window.x, 0., self.window.z).unit())) * upright * window;
        let card = ramp(0.85, 0.99, bearing.dot(v(0.97, 0., -0.2))) * upright * sky;
        let grazing = (1. - normal.dot(eye).clamp(0., 1.)).powi(3) * sky;
        let sheen = normal.dot((self.window + eye).unit()).max(0.).powi(14) * window;
        let room = 0.1
            + 0.5 * ramp(0.5, -0.9, ray.z)
            + 0.45 * ramp(-0.1, 1., ray.y)
            + 0.25 * ramp(-0.4, -0.9, ray.y);
        let mirror = room * (0.25 + 0.75 * sky) + 0.9 * pane + 0.45 * card + 0.5 * sheen;
        Light { diffuse, sheen: sheen + 0.6 * grazing, gloss: pane + 0.2 * card + 0.5 * grazing, mirror }
    }
}
