//! Triangle meshes, and the shapes from which things are built.
//!
//! Meshes are dense and even, because light and shadow are computed only at their vertices. Angles are in degrees.

use std::f32::consts::{PI, TAU};

use crate::math::{Vector, nearest, noise, ramp, v};
use crate::paint::Paint;

#[derive(Clone, Copy)]
pub struct Vertex {
    pub point: Vector,
    /// The position in the paint's pattern.
    pub texture: [f32; 2],
}

/// A surface with one paint.
#[derive(Clone, Copy)]
pub struct Part {
    pub paint: Paint,
    /// The index of the look that the part's thing gets.
    pub thing: usize,
    /// The model's step when the part was added. It tells how much the part was scaled since.
    pub step: f32,
}

pub struct Model {
    /// The longest edge of a triangle.
    pub step: f32,
    /// The angle above the horizon from which the model looks best.
    pub elevation: f32,
    /// The thing that new parts belong to.
    pub thing: usize,
    pub vertices: Vec<Vertex>,
    /// The vertices of each triangle, counterclockwise from outside, and its part.
    pub triangles: Vec<([u32; 3], u16)>,
    pub parts: Vec<Part>,
}

/// The shape that was added last, so that it can be moved.
pub struct Shape<'a>(&'a mut [Vertex]);

impl Shape<'_> {
    pub fn bend(self, to: impl Fn(Vector) -> Vector) -> Self {
        self.0.iter_mut().for_each(|vertex| vertex.point = to(vertex.point));
        self
    }

    pub fn at(self, x: f32, y: f32, z: f32) -> Self {
        self.bend(|p| p + v(x, y, z))
    }

    pub fn stretch(self, x: f32, y: f32, z: f32) -> Self {
        self.bend(|p| v(p.x * x, p.y * y, p.z * z))
    }

    /// Rotates the front to the right.
    pub fn turn(self, angle: f32) -> Self {
        let (sin, cos) = angle.to_radians().sin_cos();
        self.bend(|p| v(p.x * cos + p.z * sin, p.y, p.z * cos - p.x * sin))
    }

    /// Rotates the top to the back.
    pub fn tilt(self, angle: f32) -> Self {
        let (sin, cos) = angle.to_radians().sin_cos();
        self.bend(|p| v(p.x, p.y * cos + p.z * sin, p.z * cos - p.y * sin))
    }

    /// Rotates the top to the right.
    pub fn roll(self, angle: f32) -> Self {
        let (sin, cos) = angle.to_radians().sin_cos();
        self.bend(|p| v(p.x * cos + p.y * sin, p.y * cos - p.x * sin, p.z))
    }

    /// Adds dents of a depth and a size.
    pub fn crumple(self, depth: f32, size: f32) -> Self {
        let dent = |a: f32, b: f32| depth * noise(a / size, b / size);
        self.bend(|p| {
            p + v(dent(p.y, p.z + 9.), dent(p.x + p.z * 0.4, p.z), dent(p.x + p.y * 0.6, p.y * 0.6))
        })
    }
}

impl Model {
    pub fn new(step: f32) -> Self {
        Self {
            step,
            elevation: 17.,
            thing: 0,
            vertices: Vec::new(),
            triangles: Vec::new(),
            parts: Vec::new(),
        }
    }

    /// Returns the lowest and the highest corner of a box around the model.
    pub fn bounds(&self) -> (Vector, Vector) {
        let far = v(f32::MAX, f32::MAX, f32::MAX);
        let points = self.vertices.iter().map(|vertex| vertex.point);
        points.fold((far, far * -1.), |(low, high), p| (low.zip(p, f32::min), high.zip(p, f32::max)))
    }

    /// Adds several shapes that move as one.
    pub fn group(&mut self, add: impl FnOnce(&mut Self)) -> Shape<'_> {
        let first = self.vertices.len();
        add(self);
        Shape(&mut self.vertices[first..])
    }

    /// Adds a shape that is turned on a lathe. `profile` has radii and heights, from the bottom up along the outside.
    /// Its corners are rounded by `round`.
    pub fn lathe(&mut self, paint: Paint, round: f32, profile: &[[f32; 2]]) -> Shape<'_> {
        let path = self.path(round, profile.iter().map(|&[r, y]| [r, y, 0., 0.]).collect());
        let widest = path.iter().map(|point| point[0]).fold(0., f32::max);
        let (around, mut length) = (self.pieces(TAU * widest).max(12), 0.);
        let angles: Vec<f32> = (0..=around).map(|j| TAU * j as f32 / around as f32 - PI).collect();
        let circle: Vec<_> = angles.iter().map(|angle| (angle * widest, angle.sin_cos())).collect();
        let mut vertices = Vec::new();
        for (i, &[r, y, ..]) in path.iter().enumerate() {
            let before = path[i.saturating_sub(1)];
            length += (r - before[0]).hypot(y - before[1]);
            let vertex =
                |&(arc, (sin, cos))| Vertex { point: v(r * sin, y, r * cos), texture: [arc, length] };
            vertices.extend(circle.iter().map(vertex));
        }
        self.surface(paint, around + 1, vertices, |_| true)
    }

    /// Adds a cylinder that stands on the floor.
    pub fn cylinder(&mut self, paint: Paint, radius: f32, height: f32, round: f32) -> Shape<'_> {
        self.lathe(paint, round, &[[0., 0.], [radius, 0.], [radius, height], [0., height]])
    }

    /// Adds a ball around the origin.
    pub fn ball(&mut self, paint: Paint, radius: f32) -> Shape<'_> {
        let point = |i: u8| (PI * f32::from(i) / 8.).sin_cos();
        let profile: Vec<_> = (0..=8).map(point).map(|(sin, cos)| [radius * sin, -radius * cos]).collect();
        self.lathe(paint, if radius > 4. * self.step { radius } else { 0. }, &profile)
    }

    /// Adds a box with rounded edges that stands on the floor.
    pub fn block(&mut self, paint: Paint, [width, height, depth]: [f32; 3], round: f32) -> Shape<'_> {
        let (half, x, y, z) = (v(width, height, depth) * 0.5, v(1., 0., 0.), v(0., 1., 0.), v(0., 0., 1.));
        let inner = half - v(round, round, round);
        self.group(|model| {
            for (right, up) in [(x, y), (x * -1., y), (z, y), (z * -1., y), (x, z), (x, z * -1.)] {
                let out = right.cross(up);
                let reach = |axis: Vector| axis.dot(half).abs();
                let (columns, rows) = (model.stops(reach(right), round), model.stops(reach(up), round));
                let vertex = |s: f32, t: f32| {
                    let on_box = right * s + up * t + out * reach(out);
                    let core = on_box.zip(inner, |p, most| p.min(most).max(-most));
                    let point = core + (on_box - core).unit() * round + y * half.y;
                    Vertex { point, texture: [s, t + reach(up) * out.y + reach(out) * out.y] }
                };
                let vertices = rows.iter().flat_map(|t| columns.iter().map(|s| vertex(*s, *t))).collect();
                model.surface(paint, columns.len(), vertices, |_| true);
            }
        })
    }

    /// Adds a tube along points with a radius each: `[x, y, z, radius]`. A radius of 0 closes an end.
    pub fn tube(&mut self, paint: Paint, round: f32, points: &[[f32; 4]]) -> Shape<'_> {
        let path = self.path(round, points.to_vec());
        let around = self.pieces(TAU * path.iter().map(|point| point[3]).fold(0., f32::max)).max(8);
        let centre = |i: usize| path.get(i).or(path.last()).map_or(v(0., 0., 0.), |p| v(p[0], p[1], p[2]));
        let circle: Vec<_> = (0..=around).map(|j| (TAU * j as f32 / around as f32).sin_cos()).collect();
        let (mut side, mut vertices) = (v(0.01, -1., -0.3), Vec::new());
        for (i, &[.., radius]) in path.iter().enumerate() {
            let along = (centre(i + 1) - centre(i.saturating_sub(1))).unit();
            side = (side - along * side.dot(along)).unit();
            let offset = |&(sin, cos): &(f32, f32)| (side * cos + along.cross(side) * sin) * radius;
            vertices.extend(circle.iter().map(|angle| projected(centre(i) + offset(angle))));
        }
        self.surface(paint, around + 1, vertices, |_| true)
    }

    /// Adds an upright rectangle around the origin that faces the viewer.
    pub fn sheet(&mut self, paint: Paint, width: f32, height: f32) -> Shape<'_> {
        let (columns, rows) = (self.stops(width / 2., 0.), self.stops(height / 2., 0.));
        let vertices = rows.iter().flat_map(|y| columns.iter().map(|x| projected(v(*x, *y, 0.)))).collect();
        self.surface(paint, columns.len(), vertices, |_| true)
    }

    /// Adds a label of a size, as [`Model::sheet`] does.
    pub fn label(&mut self, width: f32, height: f32) -> Shape<'_> {
        self.sheet(Paint::Label { width, height }, width, height)
    }

    /// Adds a label on the front of a cylinder, with its centre at the height `y`.
    pub fn round_label(&mut self, width: f32, height: f32, radius: f32, y: f32) -> Shape<'_> {
        let r = radius + 0.03;
        self.label(width, height).bend(|p| v(r * (p.x / r).sin(), p.y + y, r * (p.x / r).cos()))
    }

    /// Adds a piece of fabric that lies on the floor. Seen from above, `outline` has `x` to the right and `y` up.
    pub fn cloth(&mut self, paint: Paint, thickness: f32, round: f32, outline: &[[f32; 2]]) -> Shape<'_> {
        let mut edge: Vec<Vector> = Vec::new();
        for i in 0..outline.len() {
            let corner = |k: usize| outline[(i + k) % outline.len()];
            let points = rounded([0, 1, 2].map(|k| [corner(k)[0], corner(k)[1], 0., 0.]), round, 3);
            edge.extend(points.map(|[x, y, ..]| v(x, y, 0.)));
        }
        let far = v(f32::MAX, f32::MAX, 0.);
        let low = edge.iter().fold(far, |low, p| low.zip(*p, f32::min));
        let size = edge.iter().fold(far * -1., |high, p| high.zip(*p, f32::max)) - low;
        let (columns, rows) = (self.pieces(size.x) + 3, self.pieces(size.y) + 3);
        let (mut vertices, mut inside) = (Vec::new(), Vec::new());
        for at in 0..columns * rows {
            let point = low + v((at % columns) as f32 - 1., (at / columns) as f32 - 1., 0.) * self.step;
            let (is_inside, border) = locate(point, &edge);
            let depth = if is_inside { (point - border).length() } else { 0. };
            let Vector { x, y, .. } = if is_inside { point } else { border };
            let bend = noise(x * 0.2, y * 0.2);
            let folds =
                noise(x * 0.55 + y * 0.2 + bend, y * 0.16) + 0.35 * noise(x * 1.1 - y * 0.7 + bend, y * 0.4);
            let rise = 1. - (1. - (depth / (1.6 * thickness)).min(1.)).powi(2);
            let height = thickness * (0.25 + 0.75 * rise) + 0.17 * (folds + 1.) * ramp(0., 1.2, depth);
            let point = v(x + 0.07 * noise(y * 0.6, x * 0.3), height, -y + 0.07 * noise(x * 0.6, y * 0.3));
            vertices.push(Vertex { point, texture: [x + 0.08 * folds, y + 0.08 * folds] });
            inside.push(is_inside);
        }
        self.surface(paint, columns, vertices, |at| inside[at])
    }

    /// Adds rows of vertices, and the triangles between them of which a corner is wanted.
    fn surface(
        &mut self,
        paint: Paint,
        columns: usize,
        vertices: Vec<Vertex>,
        is_wanted: impl Fn(usize) -> bool,
    ) -> Shape<'_> {
        let (first, part) = (self.vertices.len(), self.parts.len() as u16);
        self.parts.push(Part { paint, thing: self.thing, step: self.step });
        for a in (0..vertices.len().saturating_sub(columns)).filter(|a| (a + 1) % columns != 0) {
            for corners in [[a, a + 1, a + columns + 1], [a, a + columns + 1, a + columns]] {
                if corners.into_iter().any(&is_wanted) {
                    self.triangles.push((corners.map(|at| (first + at) as u32), part));
                }
            }
        }
        self.vertices.extend(vertices);
        Shape(&mut self.vertices[first..])
    }

    fn pieces(&self, length: f32) -> usize {
        (length / self.step) as usize + 1
    }

    /// Divides the range from `-half` to `half`, more finely within `round` of its ends.
    fn stops(&self, half: f32, round: f32) -> Vec<f32> {
        let mut stops = vec![-half];
        let flat = 2. * (half - round);
        for (length, least) in [(round, 2), (flat, 1), (round, 2)].into_iter().filter(|span| span.0 > 0.) {
            let (from, pieces) = (stops[stops.len() - 1], self.pieces(length).max(least));
            stops.extend((1..=pieces).map(|i| from + length * i as f32 / pieces as f32));
        }
        stops
    }

    /// Rounds the corners of a path, and divides it into steps.
    fn path(&self, round: f32, corners: Vec<[f32; 4]>) -> Vec<[f32; 4]> {
        let mut smooth = vec![corners[0]];
        for three in corners.windows(3) {
            let reach = round.min(distance(three[0], three[2]) / 2.);
            let pieces = if round > 0. { self.pieces(2. * reach).max(3) } else { 0 };
            smooth.extend(rounded([three[0], three[1], three[2]], round, pieces));
        }
        smooth.extend(corners.last());
        let mut path = vec![corners[0]];
        for pair in smooth.windows(2).filter(|pair| distance(pair[0], pair[1]) > 1e-4) {
            let pieces = self.pieces(distance(pair[0], pair[1]));
            path.extend((1..=pieces).map(|i| between(pair[0], pair[1], i as f32 / pieces as f32)));
        }
        path
    }
}

fn projected(point: Vector) -> Vertex {
    Vertex { point, texture: [point.x, point.y - point.z] }
}

fn distance(a: [f32; 4], b: [f32; 4]) -> f32 {
    a.iter().zip(b).map(|(a, b)| (a - b) * (a - b)).sum::<f32>().sqrt()
}

fn between(a: [f32; 4], b: [f32; 4], share: f32) -> [f32; 4] {
    std::array::from_fn(|i| a[i] + (b[i] - a[i]) * share)
}

/// Returns the points of a Bézier curve that replaces a corner.
fn rounded(
    [before, corner, after]: [[f32; 4]; 3],
    round: f32,
    pieces: usize,
) -> impl Iterator<Item = [f32; 4]> {
    let [from, to] =
        [before, after].map(|end| between(corner, end, (round / distance(corner, end)).min(0.5)));
    let shares = (0..=pieces).map(move |i| i as f32 / pieces.max(1) as f32);
    shares.map(move |t| between(between(from, corner, t), between(corner, to, t), t))
}

/// Returns whether a point is inside a polygon, and the nearest point of its edge.
fn locate(point: Vector, polygon: &[Vector]) -> (bool, Vector) {
    let (mut is_inside, mut best, mut from) = (false, (f32::MAX, point), polygon[polygon.len() - 1]);
    for &to in polygon {
        let candidate = nearest(point, from, to);
        let gap = (candidate - point).dot(candidate - point);
        if gap < best.0 {
            best = (gap, candidate);
        }
        if (from.y > point.y) != (to.y > point.y) {
            is_inside ^= point.x < from.x + (to.x - from.x) * (point.y - from.y) / (to.y - from.y);
        }
        from = to;
    }
    (is_inside, best.1)
}
