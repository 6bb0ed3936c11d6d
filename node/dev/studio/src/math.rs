//! Vectors, and the functions that shapes and patterns are made of.

use std::ops::{Add, Mul, Sub};

/// A point or a direction: `x` points right, `y` up, and `z` to the viewer.
#[derive(Debug, Clone, Copy, Default)]
pub struct Vector {
    pub x: f32,
    pub y: f32,
    pub z: f32,
}

pub const fn v(x: f32, y: f32, z: f32) -> Vector {
    Vector { x, y, z }
}

impl Vector {
    pub fn dot(self, other: Self) -> f32 {
        self.x * other.x + self.y * other.y + self.z * other.z
    }

    pub fn cross(self, o: Self) -> Self {
        v(self.y * o.z - self.z * o.y, self.z * o.x - self.x * o.z, self.x * o.y - self.y * o.x)
    }

    pub fn length(self) -> f32 {
        self.dot(self).sqrt()
    }

    pub fn unit(self) -> Self {
        self * (1. / self.length().max(1e-12))
    }

    /// Combines two vectors by component.
    pub fn zip(self, other: Self, with: impl Fn(f32, f32) -> f32) -> Self {
        v(with(self.x, other.x), with(self.y, other.y), with(self.z, other.z))
    }

    pub fn mix(self, other: Self, share: f32) -> Self {
        self + (other - self) * share
    }

    /// Returns two unit vectors that are perpendicular to this one and to each other.
    pub fn across(self) -> (Self, Self) {
        let right = v(0.001, 1., 0.).cross(self).unit();
        (right, self.cross(right).unit())
    }
}

impl Add for Vector {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.zip(other, f32::add)
    }
}

impl Sub for Vector {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.zip(other, f32::sub)
    }
}

impl Mul<f32> for Vector {
    type Output = Self;

    fn mul(self, factor: f32) -> Self {
        v(self.x * factor, self.y * factor, self.z * factor)
    }
}

/// Converts `0xRRGGBB` to linear light. The studio uses a gamma of 2, because square roots are fast.
pub fn linear(color: u32) -> Vector {
    let channel = |shift: u32| (f32::from((color >> shift) as u8) / 255.).powi(2);
    v(channel(16), channel(8), channel(0))
}

/// Rises smoothly from 0 at `from` to 1 at `to`.
pub fn ramp(from: f32, to: f32, x: f32) -> f32 {
    let t = ((x - from) / (to - from)).clamp(0., 1.);
    t * t * (3. - 2. * t)
}

/// Splits a number above -1,024 into a cell and the position in it. `floor` would be a library call on x86-64.
fn cell(x: f32) -> (u32, f32) {
    let whole = (x + 1024.) as i32;
    (whole as u32, x + 1024. - whole as f32)
}

/// A triangle wave: 0 at whole numbers, and 1 halfway between them.
pub fn wave(x: f32) -> f32 {
    1. - (2. * cell(x).1 - 1.).abs()
}

/// Returns a number from -1 to 1 that looks random, and is the same for the same arguments.
pub fn random(a: u32, b: u32) -> f32 {
    let mixed = a.wrapping_mul(0x9e37_79b1) ^ b.wrapping_mul(0x85eb_ca6b);
    ((mixed ^ (mixed >> 15)).wrapping_mul(0xc2b2_ae35) >> 8) as f32 / (1 << 23) as f32 - 1.
}

/// Smooth noise from -1 to 1, with features of size 1.
pub fn noise(x: f32, y: f32) -> f32 {
    let ((i, s), (j, t)) = (cell(x), cell(y));
    let (s, t) = (s * s * (3. - 2. * s), t * t * (3. - 2. * t));
    let row = |j| random(i, j) * (1. - s) + random(i + 1, j) * s;
    row(j) * (1. - t) + row(j + 1) * t
}

/// Returns the point of a line segment that is nearest to `point`.
pub fn nearest(point: Vector, from: Vector, to: Vector) -> Vector {
    let along = to - from;
    from.mix(to, ((point - from).dot(along) / along.dot(along).max(1e-12)).clamp(0., 1.))
}

/// A rectangle of numbers that can be read between its cells.
pub struct Grid {
    pub width: usize,
    pub height: usize,
    pub cells: Vec<f32>,
}

impl Grid {
    /// Interpolates linearly. Positions outside the grid get the value at its edge.
    #[inline]
    pub fn at(&self, x: f32, y: f32) -> f32 {
        let (x, y) = (x.clamp(0., self.width as f32 - 1.01), y.clamp(0., self.height as f32 - 1.01));
        let (i, j) = (x as i32, y as i32);
        let (s, t, first) = (x - i as f32, y - j as f32, j as usize * self.width + i as usize);
        let row = |at: usize| self.cells[at] * (1. - s) + self.cells[at + 1] * s;
        row(first) * (1. - t) + row(first + self.width) * t
    }
}
