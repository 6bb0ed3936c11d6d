//! A lit model in front of a backdrop.

use crate::jpeg::{Block, Pixels, TILE, Writer, transform};
use crate::light::Lighting;
use crate::math::{Grid, Vector, linear, ramp, v, wave};
use crate::model::{Model, Part};
use crate::paint::{Look, Material};
use crate::raster::{Camera, Fragment, Framing, rasterize};

/// The distance in pixels between the points at which the backdrop's light is computed.
const COARSE: usize = 8;

/// The colour of the floor, and of the wall if there is one.
#[derive(Clone, Copy)]
pub(crate) struct Backdrop {
    pub floor: u32,
    pub wall: Option<u32>,
}

/// An arrangement of things in the studio's light, without their colours.
pub struct Photo {
    pixels: [usize; 2],
    /// The length of the model's step in pixels.
    step: f32,
    parts: Vec<Part>,
    tiles: Vec<Tile>,
}

enum Tile {
    /// Only the backdrop, which is the same in every look.
    Finished(Box<[Block; 6]>),
    /// The part of the backdrop that shows, and what covers the rest.
    Open(Box<Pixels>, Vec<Fragment>),
}

impl Photo {
    pub(crate) fn new(model: Model, framing: Framing, backdrop: Backdrop) -> Self {
        let (camera, lighting) = (Camera::new(&model, framing), Lighting::new(&model));
        let wall = backdrop.wall.map(|_| model.bounds().0.z - 3. * model.step);
        let light = backdrop_light(&camera, &lighting, framing.pixels, wall);
        let horizon = wall.map_or(f32::MIN, |z| camera.project(v(0., 0., z)).y);
        let colors = (linear(backdrop.wall.unwrap_or_default()), linear(backdrop.floor));
        let columns = framing.pixels[0] / TILE;
        let tile = |(at, fragments): (usize, Vec<Fragment>)| {
            let mut pixels =
                backdrop_tile(&light, colors, horizon, [at % columns * TILE, at / columns * TILE]);
            if fragments.is_empty() {
                return Tile::Finished(Box::new(transform(&pixels)));
            }
            let mut open = [1.; TILE * TILE];
            fragments.iter().for_each(|fragment| open[usize::from(fragment.pixel)] -= fragment.coverage);
            pixels
                .iter_mut()
                .for_each(|plane| plane.iter_mut().zip(open).for_each(|(light, open)| *light *= open));
            Tile::Open(Box::new(pixels), fragments)
        };
        let tiles =
            rasterize(&model, &camera, &lighting, framing.pixels).into_iter().enumerate().map(tile).collect();
        let step = camera.project(Vector::default()).z * model.step;
        Self { pixels: framing.pixels, step, parts: model.parts, tiles }
    }

    /// Returns a JPEG file. `look` returns the look of a thing, by its index among those that the photo was made of.
    pub fn develop<'a>(&self, look: &dyn Fn(usize) -> Look<'a>) -> Vec<u8> {
        let materials: Vec<_> = self
            .parts
            .iter()
            .map(|part| Material::new(part.paint, self.step / part.step, &look(part.thing)))
            .collect();
        let mut file = Writer::new(self.pixels);
        for tile in &self.tiles {
            match tile {
                Tile::Finished(blocks) => file.tile(blocks),
                Tile::Open(backdrop, fragments) => {
                    let mut pixels = **backdrop;
                    for Fragment { pixel, part, coverage, light, texture } in fragments {
                        let color = materials[usize::from(*part)].color(*light, *texture) * *coverage;
                        for (plane, light) in pixels.iter_mut().zip([color.x, color.y, color.z]) {
                            plane[usize::from(*pixel)] += light;
                        }
                    }
                    file.tile(&transform(&pixels));
                }
            }
        }
        file.finish()
    }
}

/// Returns the brightness of the backdrop. `wall` is the wall's `z`.
fn backdrop_light(camera: &Camera, lighting: &Lighting, pixels: [usize; 2], wall: Option<f32>) -> Grid {
    let [width, height] = pixels.map(|pixels| pixels / COARSE + 2);
    let light = |at: usize| {
        let (x, y) = ((at % width * COARSE) as f32, (at / width * COARSE) as f32);
        let (eye, ray) = (camera.position, camera.ray(x, y));
        let floor = eye + ray * (eye.y / (-ray.y).max(1e-3));
        let (across, down) = (x / pixels[0] as f32, y / pixels[1] as f32);
        let falloff = 1.03 - 0.1 * across - 0.1 * (down - 0.65).powi(2);
        let ([window, sky], sun) = match wall.filter(|z| floor.z < *z) {
            Some(z) => {
                let point = eye + ray * ((z - eye.z) / ray.z);
                // The window's frame casts slanted shadows on the wall.
                let slant = (x - 0.75 * y) / pixels[1] as f32;
                let sun = ramp(0.02, 0.3, wave(slant * 2.1 + 0.2)) * ramp(1.15, 0.3, across - 0.3 * down);
                (lighting.visible(point, v(0., 0., 1.), 0.), 0.55 + 0.6 * sun)
            }
            None => (lighting.visible(floor, v(0., 1., 0.), 0.), 1.),
        };
        (falloff * (0.13 + 0.37 * window * sun), falloff * 0.5 * sky)
    };
    let (window, sky): (Vec<f32>, Vec<f32>) = (0..width * height).map(light).unzip();
    // A blur hides the steps between the shadows of single lamps. Dark places stay sharp, so that things touch the floor.
    let soft = blur(sky.clone(), width, 24);
    let sum = |at: usize| window[at] + sky[at] + (soft[at] - sky[at]) * ramp(0.2, 0.42, sky[at]);
    Grid { width, height, cells: blur((0..width * height).map(sum).collect(), width, 2) }
}

fn blur(mut cells: Vec<f32>, width: usize, passes: usize) -> Vec<f32> {
    let mut next = cells.clone();
    for _ in 0..passes {
        for (row, rows) in next[width..].chunks_exact_mut(width).zip(cells.windows(3 * width).step_by(width))
        {
            let (above, middle, below) = (&rows[..width], &rows[width..2 * width], &rows[2 * width..]);
            for x in 1..width - 1 {
                row[x] = 0.2 * (above[x] + below[x] + middle[x - 1] + middle[x] + middle[x + 1]);
            }
        }
        std::mem::swap(&mut cells, &mut next);
    }
    cells
}

fn backdrop_tile(
    light: &Grid,
    (wall, floor): (Vector, Vector),
    horizon: f32,
    [left, top]: [usize; 2],
) -> Pixels {
    let mut pixels = [[0.; TILE * TILE]; 3];
    for y in 0..TILE {
        let color = wall.mix(floor, ramp(-1.5, 1.5, (top + y) as f32 - horizon));
        let stops = [0, 1, 2].map(|x| light.at((left / COARSE + x) as f32, (top + y) as f32 / COARSE as f32));
        let row: [f32; TILE] = std::array::from_fn(|x| {
            let (from, to) = (stops[x / COARSE], stops[x / COARSE + 1]);
            from + (to - from) * ((x % COARSE) as f32 / COARSE as f32)
        });
        for (plane, (color, warmth)) in
            pixels.iter_mut().zip([(color.x, 0.1), (color.y, 0.), (color.z, -0.12)])
        {
            for (pixel, light) in plane[y * TILE..].iter_mut().zip(row) {
                *pixel = color * light * (1. + warmth * (1. - light));
            }
        }
    }
    pixels
}
