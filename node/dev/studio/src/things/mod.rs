//! The models. They stand on the floor around the origin, and are about 10 to 25 units large.

mod fabrics;
mod garden;
mod home;
mod packs;
mod pastimes;

use std::str::FromStr;

use crate::math::random;
use crate::model::Model;
use crate::paint::{Finish, Paint};

const BRASS: Paint = Paint::Fixed(0xdcbc7c, Finish::Metal);
const STEEL: Paint = Paint::Fixed(0xd5d6d6, Finish::Metal);
const BLACK: Paint = Paint::Fixed(0x2b2a29, Finish::Satin);
const CREAM: Paint = Paint::Fixed(0xf0e9d9, Finish::Satin);
const PAPER: Paint = Paint::Fixed(0xf1ebdd, Finish::Matte);
const KRAFT: Paint = Paint::Fixed(0xc3a37b, Finish::Stone);
/// Paper or card in the colour of the look.
const CARD: Paint = Paint::Tint(1., Finish::Matte);

type Build = fn(&mut Model);

/// A 3D model. Parse its name to get it.
#[derive(Clone, Copy)]
pub struct Thing(pub(crate) Build);

pub(crate) fn all() -> impl Iterator<Item = &'static (&'static str, Build)> {
    [packs::ALL, home::ALL, fabrics::ALL, garden::ALL, pastimes::ALL].into_iter().flatten()
}

impl FromStr for Thing {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let found = all().find(|(known, _)| *known == name);
        found.map(|(_, build)| Self(*build)).ok_or_else(|| format!("there is no model named {name}"))
    }
}

/// Scatters pieces over the floor around `[x, z]`.
fn scatter(m: &mut Model, count: u8, [x, z]: [f32; 2], gap: f32, piece: impl Fn(&mut Model)) {
    for i in 0..count {
        let (radius, (sin, cos)) = (gap * f32::from(i).sqrt(), (f32::from(i) * 2.4).sin_cos());
        let radius = radius * (1. + 0.15 * random(i.into(), 2));
        m.group(&piece).turn(180. * random(i.into(), 1)).at(x + radius * cos, 0., z + radius * sin * 0.8);
    }
}
