//! Materials: the colour of a point, from its light and its place in a pattern.

use std::str::FromStr;

use crate::label::Label;
use crate::light::Light;
use crate::math::{Vector, linear, noise, ramp, v, wave};

/// The appearance of one product.
#[derive(Debug, Clone, Copy)]
pub struct Look<'a> {
    /// `0xRRGGBB`.
    pub color: u32,
    pub finish: Finish,
    /// The lines of the label: the brand, a large name, and a smaller one.
    pub label: [&'a str; 3],
    /// Selects the drawing on the label.
    pub motif: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Finish {
    Matte,
    Satin,
    Glaze,
    Speckled,
    Stone,
    Metal,
    Wood,
    Linen,
    Waffle,
    Striped,
    Herringbone,
    Quilted,
    Knit,
}

impl FromStr for Finish {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        Ok(match name {
            "matte" => Self::Matte,
            "satin" => Self::Satin,
            "glaze" => Self::Glaze,
            "speckled" => Self::Speckled,
            "stone" => Self::Stone,
            "metal" => Self::Metal,
            "wood" => Self::Wood,
            "linen" => Self::Linen,
            "waffle" => Self::Waffle,
            "striped" => Self::Striped,
            "herringbone" => Self::Herringbone,
            "quilted" => Self::Quilted,
            "knit" => Self::Knit,
            _ => return Err(format!("there is no finish named {name}")),
        })
    }
}

/// How a part of a model gets its material.
#[derive(Clone, Copy)]
pub enum Paint {
    /// The colour and the finish of the look.
    Body,
    /// The colour of the look, with this brightness and finish.
    Tint(f32, Finish),
    /// As `Body`, but enamel if the look is wood.
    Shell,
    /// As `Body` if the look is wood, and oak otherwise.
    Grip,
    Fixed(u32, Finish),
    Label {
        width: f32,
        height: f32,
    },
}

pub const OAK: Paint = Paint::Fixed(0xc9a273, Finish::Wood);

pub enum Material {
    Plain(Vector, Finish),
    Label(Label),
}

impl Material {
    pub fn new(paint: Paint, zoom: f32, look: &Look<'_>) -> Self {
        let is_wood = look.finish == Finish::Wood;
        match paint {
            Paint::Shell if is_wood => Self::Plain(linear(0x35373a), Finish::Satin),
            Paint::Grip if !is_wood => Self::new(OAK, zoom, look),
            Paint::Body | Paint::Shell | Paint::Grip => Self::Plain(linear(look.color), look.finish),
            Paint::Tint(brightness, finish) => Self::Plain(linear(look.color) * brightness, finish),
            Paint::Fixed(color, finish) => Self::Plain(linear(color), finish),
            Paint::Label { width, height } => Self::Label(Label::new(width, height, zoom, look)),
        }
    }

    pub fn color(&self, light: Light, [x, y]: [f32; 2]) -> Vector {
        let (color, finish) = match self {
            Self::Plain(color, finish) => (*color, *finish),
            Self::Label(label) => (label.color(x, y), Finish::Matte),
        };
        let threads = || 0.09 * (noise(x * 14., y * 1.6) + noise(x * 1.6, y * 14.));
        let glaze = 0.3 * light.gloss + 0.03 * light.sheen;
        let (color, shine) = match finish {
            Finish::Matte => (color, 0.015 * light.sheen),
            Finish::Satin => (color, 0.07 * light.sheen + 0.03 * light.gloss),
            Finish::Glaze => (color * (1. + 0.05 * noise(x * 0.25, y * 2.2)), glaze),
            Finish::Speckled => {
                let specks = ramp(0.72, 0.95, noise(x * 7. + y * 3., y * 7. - x * 3.));
                (color.mix(v(0.1, 0.055, 0.03), 0.8 * specks), 0.6 * glaze)
            }
            Finish::Stone => {
                (color * (1. + 0.05 * noise(x * 11., y * 11.) + 0.05 * noise(x * 0.5, y * 1.6)), 0.)
            }
            Finish::Metal => return color * (0.85 * light.mirror + 0.2 * light.diffuse),
            Finish::Wood => {
                let across = y + 0.7 * noise(x * 0.13, y * 0.35);
                let grain = 0.13 * noise(x * 0.1, across * 2.2) + 0.1 * noise(x * 0.5, across * 11.);
                (
                    color.zip(v(1. + grain, 1. + 1.2 * grain, 1. + 1.4 * grain), |a, b| a * b),
                    0.03 * light.sheen,
                )
            }
            Finish::Linen => (color * (1. + threads()), 0.),
            Finish::Waffle => {
                let pit = wave(x * 1.7).min(wave(y * 1.7));
                (color * (1.12 - 0.42 * pit + 0.16 * (wave(x * 1.7 + 0.2) - wave(x * 1.7 - 0.2)) * pit), 0.)
            }
            Finish::Striped => {
                let other = if color.y > 0.4 { color * 0.3 } else { v(0.8, 0.76, 0.66) };
                (color.mix(other, ramp(0.74, 0.82, wave(x * 0.75))) * (1. + threads()), 0.)
            }
            Finish::Herringbone => {
                let thread = ramp(0.3, 0.8, wave(y * 2.4 + 2. * wave(x * 0.55)));
                ((color * 0.75).mix(color.mix(v(0.85, 0.82, 0.75), 0.25), thread), 0.)
            }
            Finish::Quilted => {
                let puff = |shift: f32| (wave((x + y) * 0.3 + shift) * wave((x - y) * 0.3 + shift)).sqrt();
                (
                    color
                        * (0.8 + 0.3 * puff(0.).sqrt() + 0.22 * (puff(0.06) - puff(-0.06)) + 0.5 * threads()),
                    0.,
                )
            }
            Finish::Knit => (color * (0.82 + 0.3 * wave(x * 3.2) + 0.1 * noise(x * 9., y * 9.)), 0.),
        };
        // Shadows are warmer than the light, because what reaches them has bounced off warm surfaces.
        let shade = (1. - light.diffuse).max(0.) * light.diffuse;
        let lit = v(light.diffuse + 0.12 * shade, light.diffuse + 0.04 * shade, light.diffuse - 0.05 * shade);
        color.zip(lit, |color, lit| color * lit + shine)
    }
}
