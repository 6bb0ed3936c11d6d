//! Seeds, tools and plants.

use super::home::vessel;
use super::{BRASS, Build, CARD, KRAFT, STEEL, scatter};
use crate::math::{ramp, random, v};
use crate::model::Model;
use crate::paint::Finish::{Matte, Satin, Stone};
use crate::paint::OAK;
use crate::paint::Paint::{self, Fixed, Tint};

const SOIL: Paint = Fixed(0x3d2e24, Stone);
const GREENS: [Paint; 3] = [Fixed(0x58783f, Satin), Fixed(0x6f8f4e, Satin), Fixed(0x486a3c, Satin)];

pub const ALL: &[(&str, Build)] =
    &[("seeds", seeds), ("trowel", trowel), ("planter", planter), ("twine", twine), ("herb kit", herb_kit)];

fn seeds(m: &mut Model) {
    m.block(KRAFT, [9., 12.6, 0.4], 0.1).turn(-6.).at(-2.6, 0., -3.4);
    m.group(|m| {
        m.block(CARD, [9., 12., 0.4], 0.1);
        m.label(7., 9.).at(0., 5.8, 0.23);
    })
    .tilt(6.)
    .turn(-14.);
    scatter(m, 10, [2.5, 4.5], 0.7, |m| {
        m.ball(Fixed(0xd9c496, Matte), 0.45).stretch(1., 0.35, 0.6).at(0., 0.15, 0.);
    });
}

fn trowel(m: &mut Model) {
    m.elevation = 66.;
    m.group(|m| {
        m.block(STEEL, [12., 0.16, 6.4], 0.07).bend(|p| {
            let z =
                p.z * (1. - (p.x.max(-2.) / 8. + 0.25).powi(2) * 0.97) * (0.7 + 0.3 * ramp(-6.5, -4.5, p.x));
            v(p.x + 7., p.y + 0.11 * z * z, z)
        });
        m.tube(
            STEEL,
            1.,
            &[[4., 0.1, 0., 0.1], [1., 0.4, 0., 0.36], [-0.5, 1.2, 0., 0.36], [-2.5, 1.2, 0., 0.36]],
        );
        m.cylinder(BRASS, 0.85, 1.3, 0.15).roll(-90.).at(-1.6, 1.2, 0.);
        let grip = [[0., 0.], [0.85, 0.], [0.9, 2.], [1.4, 6.5], [1.1, 9.4], [0., 9.5]];
        m.lathe(Tint(1., Satin), 2., &grip).roll(-90.).at(-2.8, 1.2, 0.);
    })
    .turn(60.);
}

/// Adds stems with leaves that grow from the origin.
fn plant(m: &mut Model, leaves: u8, height: f32, size: f32) {
    for i in 0..leaves {
        let age = f32::from(i) / f32::from(leaves);
        let (y, reach) = (height * (1. - 0.75 * age), size * (0.15 + 0.55 * age));
        let green = GREENS[usize::from(i % 3)];
        m.group(|m| {
            m.tube(green, 9., &[[0.2, 0., 0., 0.09], [0.3, y * 0.7, 0., 0.08], [reach, y, 0., 0.06]]);
            let leaf = [[0., 0., 0., 0.], [size * 0.35, 0., 0., size * 0.46], [size, 0., 0., 0.]];
            let leaf = m
                .tube(green, 9., &leaf)
                .bend(|p| v(p.x, p.y * 0.06 + (p.z.abs() * 0.3 - p.x * p.x * 0.3 / size), p.z));
            leaf.tilt(25. * random(i.into(), 7)).roll(-62. + 60. * age).at(reach - 0.05, y - 0.05, 0.);
        })
        .turn(f32::from(i) * 137.5);
    }
}

fn planter(m: &mut Model) {
    m.cylinder(Tint(0.9, Stone), 4.4, 0.9, 0.3);
    vessel(m, Tint(1., Stone), 1.2, &[[3.7, 0.7], [4.7, 3.], [4.8, 8.4]]);
    m.cylinder(SOIL, 4.5, 0.4, 0.1).at(0., 7.3, 0.);
    m.group(|m| plant(m, 17, 8.5, 5.)).at(0., 7.5, 0.);
}

fn twine(m: &mut Model) {
    let cord = Tint(1.05, Stone);
    m.cylinder(OAK, 4.4, 0.9, 0.3);
    m.cylinder(OAK, 4.4, 0.9, 0.3).at(0., 9.4, 0.);
    m.cylinder(OAK, 1., 1.4, 0.4).at(0., 10., 0.);
    let turn = |i: u16| {
        let (y, (sin, cos)) = (1.1 + f32::from(i) * 0.0182, (f32::from(i) * 15.).to_radians().sin_cos());
        let radius = 3.6 + 0.35 * (1. - ((y - 5.1) / 4.).powi(2)) + 0.05 * random((i / 24).into(), 1);
        [radius * sin, y, radius * cos, 0.23]
    };
    m.cylinder(Tint(0.4, Matte), 3.55, 9., 0.1).at(0., 0.5, 0.);
    m.tube(cord, 0., &(0..450).map(turn).collect::<Vec<_>>());
    let end = [
        [3.7, 3., 1., 0.22],
        [5.2, 0.25, 3., 0.22],
        [6.5, 0.22, 6., 0.22],
        [2., 0.22, 6.2, 0.22],
        [-1., 0.22, 8., 0.2],
    ];
    m.tube(cord, 9., &end);
}

fn herb_kit(m: &mut Model) {
    m.group(|m| {
        m.block(Tint(1., Satin), [15., 5.6, 5.6], 0.35);
        m.block(SOIL, [14.3, 0.2, 4.9], 0.08).at(0., 5.45, 0.);
        m.label(7., 3.8).at(0., 2.8, 2.83);
        for (x, leaves, height, size) in [(-4.8, 12, 5.5, 2.8), (0., 16, 8., 2.3), (4.8, 11, 4.6, 3.)] {
            m.group(|m| plant(m, leaves, height, size)).turn(x * 20.).at(x, 5.5, 0.);
        }
    })
    .turn(-16.);
}
