//! Finds what the camera sees in each pixel.

use std::array::from_fn;

use crate::jpeg::TILE;
use crate::light::{Light, Lighting};
use crate::math::{Vector, v};
use crate::model::Model;

/// The positions at which a pixel is sampled, so that edges are smooth.
const SAMPLES: [[f32; 2]; 4] = [[0.375, 0.125], [0.875, 0.375], [0.125, 0.625], [0.625, 0.875]];

/// The part of the image that the model should fill. All values are shares of the image's width or height.
#[derive(Clone, Copy)]
pub struct Framing {
    pub pixels: [usize; 2],
    pub centre: [f32; 2],
    pub size: [f32; 2],
}

pub struct Camera {
    pub position: Vector,
    back: Vector,
    up: Vector,
    zoom: f32,
    shift: [f32; 2],
}

impl Camera {
    pub fn new(model: &Model, framing: Framing) -> Self {
        let ((low, high), (sin, cos)) = (model.bounds(), model.elevation.to_radians().sin_cos());
        let (back, up) = (v(0., sin, cos), v(0., cos, -sin));
        let position = low.mix(high, 0.5) + back * (3.5 * (high - low).length());
        let camera = Self { position, back, up, zoom: 1., shift: [0.; 2] };
        let seen = model.vertices.iter().map(|vertex| camera.project(vertex.point));
        let far = v(f32::MAX, f32::MAX, 0.);
        let (low, high) =
            seen.fold((far, far * -1.), |(low, high), p| (low.zip(p, f32::min), high.zip(p, f32::max)));
        let ([width, height], middle) = (framing.pixels.map(|pixels| pixels as f32), low.mix(high, 0.5));
        let zoom =
            (width * framing.size[0] / (high.x - low.x)).min(height * framing.size[1] / (high.y - low.y));
        let shift =
            [width * framing.centre[0] - middle.x * zoom, height * framing.centre[1] - middle.y * zoom];
        Self { zoom, shift, ..camera }
    }

    /// Returns a point's position in pixels, and in `z` a number that is greater for nearer points.
    pub fn project(&self, point: Vector) -> Vector {
        let relative = point - self.position;
        let scale = -self.zoom / relative.dot(self.back);
        v(self.shift[0] + relative.x * scale, self.shift[1] - relative.dot(self.up) * scale, scale)
    }

    /// Returns the direction in which a pixel looks.
    pub fn ray(&self, x: f32, y: f32) -> Vector {
        v((x - self.shift[0]) / self.zoom, 0., 0.) + self.up * ((self.shift[1] - y) / self.zoom) - self.back
    }
}

/// What one part contributes to one pixel of a tile.
pub struct Fragment {
    pub pixel: u8,
    pub part: u16,
    pub coverage: f32,
    pub light: Light,
    pub texture: [f32; 2],
}

/// Returns the fragments of each tile, row by row.
pub fn rasterize(
    model: &Model,
    camera: &Camera,
    lighting: &Lighting,
    pixels: [usize; 2],
) -> Vec<Vec<Fragment>> {
    let [columns, rows] = pixels.map(|pixels| pixels / TILE);
    let screen: Vec<Vector> = model.vertices.iter().map(|vertex| camera.project(vertex.point)).collect();
    let mut tiles = vec![Vec::new(); columns * rows];
    let mut is_seen = vec![false; screen.len()];
    for (index, (corners, _)) in model.triangles.iter().enumerate() {
        let [a, b, c] = corners.map(|at| screen[at as usize]);
        if (b - a).cross(c - a).z > -1e-4 {
            continue;
        }
        corners.iter().for_each(|at| is_seen[*at as usize] = true);
        let (low, high) = (a.zip(b, f32::min).zip(c, f32::min), a.zip(b, f32::max).zip(c, f32::max));
        for row in low.y as usize / TILE..rows.min(high.y as usize / TILE + 1) {
            for column in low.x as usize / TILE..columns.min(high.x as usize / TILE + 1) {
                tiles[row * columns + column].push(index);
            }
        }
    }
    let lights = light_vertices(model, camera, lighting, &is_seen);
    let origin = |at: usize| v((at % columns * TILE) as f32, (at / columns * TILE) as f32, 0.);
    let tile =
        |(at, triangles): (usize, &Vec<usize>)| fragments(model, &screen, &lights, triangles, origin(at));
    tiles.iter().enumerate().map(tile).collect()
}

fn light_vertices(model: &Model, camera: &Camera, lighting: &Lighting, is_seen: &[bool]) -> Vec<Light> {
    let point = |at: usize| model.vertices[at].point;
    let triangles = || model.triangles.iter().map(|(corners, _)| corners.map(|at| at as usize));
    let mut normals = vec![Vector::default(); is_seen.len()];
    for [a, b, c] in triangles() {
        let normal = (point(b) - point(a)).cross(point(c) - point(a));
        [a, b, c].into_iter().for_each(|at| normals[at] = normals[at] + normal);
    }
    // `z` is a weight, for averaging.
    let mut visible = vec![Vector::default(); is_seen.len()];
    for at in (0..is_seen.len()).filter(|at| is_seen[*at]) {
        normals[at] = normals[at].unit();
        let [window, sky] = lighting.visible(point(at), normals[at], 1.1);
        visible[at] = v(window, sky, 1.);
    }
    // Averaging with the neighbours hides the cells of the shadow maps.
    for _ in 0..2 {
        let mut sums = vec![Vector::default(); is_seen.len()];
        for [a, b, c] in triangles() {
            let sum = visible[a] + visible[b] + visible[c];
            [a, b, c].into_iter().for_each(|at| sums[at] = sums[at] + sum);
        }
        visible = sums;
    }
    let light = |(at, sum): (usize, &Vector)| match is_seen[at] {
        true => {
            let eye = (camera.position - point(at)).unit();
            lighting.shade(point(at), normals[at], eye, [sum.x / sum.z, sum.y / sum.z])
        }
        false => Light::default(),
    };
    visible.iter().enumerate().map(light).collect()
}

/// The weights of a triangle's corners, as linear functions of the position in a tile.
struct Weights([Vector; 3]);

impl Weights {
    fn new([a, b, c]: [Vector; 3]) -> Self {
        let scale = 1. / (b - a).cross(c - a).z;
        Self([(b, c), (c, a), (a, b)].map(|(p, q)| v(p.y - q.y, q.x - p.x, p.x * q.y - p.y * q.x) * scale))
    }

    fn at(&self, x: f32, y: f32) -> Vector {
        let [a, b, c] = &self.0;
        v(a.x * x + a.y * y + a.z, b.x * x + b.y * y + b.z, c.x * x + c.y * y + c.z)
    }
}

fn fragments(
    model: &Model,
    screen: &[Vector],
    lights: &[Light],
    triangles: &[usize],
    origin: Vector,
) -> Vec<Fragment> {
    if triangles.is_empty() {
        return Vec::new();
    }
    // For each sample, the nearest triangle so far. A nearness of 0 means none.
    let (mut nearness, mut winner) = ([[0_f32; 4]; TILE * TILE], [[0_u32; 4]; TILE * TILE]);
    let mut weights = Vec::with_capacity(triangles.len());
    for (number, index) in (0..).zip(triangles) {
        let [a, b, c] = model.triangles[*index].0.map(|at| screen[at as usize] - origin);
        let (low, high) = (a.zip(b, f32::min).zip(c, f32::min), a.zip(b, f32::max).zip(c, f32::max));
        let weight = Weights::new([a, b, c]);
        let depth = weight.0[1] * (b.z - a.z) + weight.0[2] * (c.z - a.z) + v(0., 0., a.z);
        let planes = [weight.0[0], weight.0[1], weight.0[2], depth];
        let columns = low.x as usize..TILE.min((high.x + 1.) as usize);
        for y in low.y as usize..TILE.min((high.y + 1.) as usize) {
            // The weights and the nearness of four samples at a time, so that the compiler can use vectors.
            let (left, top) = (columns.start as f32, y as f32);
            let mut values: [[f32; 4]; 4] = from_fn(|plane| {
                let p = planes[plane];
                from_fn(|i| p.x * (left + SAMPLES[i][0]) + p.y * (top + SAMPLES[i][1]) + p.z)
            });
            for pixel in y * TILE + columns.start..y * TILE + columns.end {
                let ([a, b, c, z], known, before) = (values, nearness[pixel], winner[pixel]);
                let wins: [u32; 4] = from_fn(|i| {
                    u32::from((a[i] > -1e-3) & (b[i] > -1e-3) & (c[i] > -1e-3) & (z[i] > known[i]))
                        .wrapping_neg()
                });
                let pick = |i: usize, new: u32, old: u32| (new & wins[i]) | (old & !wins[i]);
                nearness[pixel] = from_fn(|i| f32::from_bits(pick(i, z[i].to_bits(), known[i].to_bits())));
                winner[pixel] = from_fn(|i| pick(i, number, before[i]));
                values = from_fn(|plane| from_fn(|i| values[plane][i] + planes[plane].x));
            }
        }
        weights.push(weight);
    }
    let mut fragments: Vec<Fragment> = Vec::with_capacity(TILE * TILE + 2 * TILE);
    for pixel in 0..TILE * TILE {
        let first = fragments.len();
        for sample in (0..4).filter(|sample| nearness[pixel][*sample] > 0.) {
            let number = winner[pixel][sample] as usize;
            let (corners, part) = model.triangles[triangles[number]];
            if let Some(known) = fragments[first..].iter_mut().find(|known| known.part == part) {
                known.coverage += 0.25;
                continue;
            }
            let [dx, dy] = SAMPLES[sample];
            let w = weights[number].at((pixel % TILE) as f32 + dx, (pixel / TILE) as f32 + dy);
            let [a, b, c] = corners.map(|at| (lights[at as usize], model.vertices[at as usize].texture));
            let mix = |of: fn(&(Light, [f32; 2])) -> f32| w.dot(v(of(&a), of(&b), of(&c)));
            let light = Light {
                diffuse: mix(|corner| corner.0.diffuse),
                sheen: mix(|corner| corner.0.sheen),
                gloss: mix(|corner| corner.0.gloss),
                mirror: mix(|corner| corner.0.mirror),
            };
            let texture = [mix(|corner| corner.1[0]), mix(|corner| corner.1[1])];
            fragments.push(Fragment { pixel: pixel as u8, part, coverage: 0.25, light, texture });
        }
    }
    fragments
}
