//! Tins, bags and boxes for tea, coffee, chocolate and soap.

use super::{BLACK, BRASS, Build, CARD, CREAM, KRAFT, STEEL, scatter};
use crate::math::{ramp, random, v};
use crate::model::Model;
use crate::paint::Finish::{Glaze, Knit, Matte, Satin, Stone};
use crate::paint::OAK;
use crate::paint::Paint::{self, Body, Fixed, Tint};

const COCOA: Paint = Fixed(0x53301f, Satin);

pub const ALL: &[(&str, Build)] = &[
    ("tall tea tin", |m| with_tea(m, 0x5f7038, |m| tin(m, 4., 13., BRASS))),
    ("square tea tin", |m| with_tea(m, 0x33261e, square_tin)),
    ("low tea tin", |m| with_tea(m, 0x474a2b, |m| tin(m, 5., 9., Body))),
    ("tea box", |m| with_tea(m, 0x9a9c74, |m| carton(m, [8., 12.5, 5.5]))),
    ("tea pouch", |m| with_tea(m, 0x8f4526, pouch)),
    ("coffee bag", |m| with_beans(m, |m| bag(m, Body))),
    ("coffee pouch", |m| with_beans(m, pouch)),
    ("coffee tin", |m| with_beans(m, |m| tin(m, 4.6, 13., STEEL))),
    ("paper coffee bag", |m| with_beans(m, |m| bag(m, KRAFT))),
    ("coffee box", |m| with_beans(m, |m| carton(m, [8.5, 12., 6.5]))),
    ("chocolate bar", chocolate_bar),
    ("truffles", truffles),
    ("chocolate drops", chocolate_drops),
    ("cocoa tin", |m| tin(m, 4.3, 12., BRASS)),
    ("nougat", nougat),
    ("soap", soap),
    ("shampoo bar", shampoo_bar),
    ("balm", balm),
    ("salt jar", salt_jar),
    ("shaving soap", shaving_soap),
];

fn tin(m: &mut Model, radius: f32, height: f32, lid: Paint) {
    m.cylinder(Body, radius, height - 1., 0.15);
    m.cylinder(lid, radius + 0.07, 0.3, 0.12);
    m.cylinder(lid, radius + 0.12, 1.9, 0.25).at(0., height - 1.9, 0.);
    m.round_label(radius * 1.5, (height - 3.6).min(7.6), radius, height / 2. - 0.8);
}

fn square_tin(m: &mut Model) {
    m.group(|m| {
        m.block(Body, [8.4, 10.5, 8.4], 0.7);
        m.cylinder(BRASS, 3.1, 1.4, 0.2).at(0., 10.3, 0.);
        m.label(6., 7.4).at(0., 5.2, 4.23);
    })
    .turn(-20.);
}

pub(super) fn carton(m: &mut Model, [width, height, depth]: [f32; 3]) {
    m.group(|m| {
        m.block(Tint(0.85, Matte), [width, height - 0.5, depth], 0.08);
        m.block(CARD, [width + 0.16, height * 0.17, depth + 0.16], 0.08).at(0., height * 0.83, 0.);
        m.label(width * 0.76, height * 0.62).at(0., height * 0.42, depth / 2. + 0.03);
    })
    .turn(-22.);
}

fn pouch(m: &mut Model) {
    m.group(|m| {
        m.block(Body, [11., 16., 5.], 0.5);
        m.block(Tint(0.8, Satin), [10.6, 0.14, 6.5], 0.06).at(0., 14., 0.);
        m.label(7., 8.6).at(0., 6.8, 2.54);
    })
    .bend(|p| {
        let full = 0.03 + ramp(15., 1., p.y) * (1. - (p.x / 5.5).powi(2)).max(0.).powf(0.8);
        v(p.x * (0.93 + 0.07 * ramp(0., 14., p.y)), p.y, p.z * full)
    })
    .crumple(0.1, 2.2)
    .turn(-12.);
}

fn bag(m: &mut Model, paper: Paint) {
    m.group(|m| {
        m.group(|m| {
            m.block(paper, [9., 16., 6.], 0.45);
            m.label(6.6, 8.).at(0., 5.8, 3.04);
        })
        .bend(|p| {
            let gusset = 1. - 0.2 * ramp(3., 14., p.y) * (1. - p.z.abs() / 3.).max(0.);
            v(p.x * gusset, p.y, p.z * (1. - 0.95 * ramp(7.5, 16., p.y)))
        });
        m.block(paper, [9.2, 1.9, 0.6], 0.22).at(0., 14.9, 0.15);
        m.block(Tint(0.5, Satin), [9.9, 0.5, 0.8], 0.1).at(0., 15.3, 0.15);
    })
    .crumple(0.1, 2.)
    .turn(-22.);
}

/// Adds a pack, and a dish of leaves in front of it.
fn with_tea(m: &mut Model, color: u32, pack: Build) {
    pack(m);
    m.group(|m| {
        m.lathe(CREAM, 0.5, &[[0., 0.], [1.6, 0.], [2.9, 1.1], [2.7, 1.2], [1.5, 0.4], [0., 0.4]]);
        m.ball(Fixed(color, Stone), 2.).stretch(1., 0.4, 1.).at(0., 0.7, 0.);
        for i in 0..60_u8 {
            let (radius, (sin, cos)) = (0.25 * f32::from(i).sqrt(), (f32::from(i) * 2.4).sin_cos());
            let leaf = [[-0.6, 0., 0., 0.], [-0.2, 0.12, 0.06, 0.13], [0.6, 0., 0., 0.02]];
            let shape = m.tube(Fixed(color, Matte), 0., &leaf).roll(25. * random(i.into(), 4));
            shape.turn(180. * random(i.into(), 3)).at(
                radius * cos,
                1.65 - 0.16 * radius * radius,
                radius * sin,
            );
        }
    })
    .at(4., 0., 7.2);
}

fn with_beans(m: &mut Model, pack: Build) {
    pack(m);
    scatter(m, 9, [3.2, 7.], 0.95, |m| {
        for side in [-0.15, 0.15] {
            m.ball(Fixed(0x4d2d1c, Satin), 0.6).stretch(1., 0.52, 0.5).at(0., 0.3, side);
        }
    });
}

fn squares(m: &mut Model, columns: u8, rows: u8) {
    let [width, depth] = [columns, rows].map(|count| f32::from(count) * 2.4);
    m.block(COCOA, [width, 0.4, depth], 0.06);
    for at in 0..columns * rows {
        let (x, z) = (f32::from(at % columns) * 2.4 + 1.2, f32::from(at / columns) * 2.4 + 1.2);
        let square = m
            .block(COCOA, [2.3, 0.5, 2.3], 0.06)
            .bend(|p| v(p.x * (1. - p.y * 0.4), p.y, p.z * (1. - p.y * 0.4)));
        square.at(x - width / 2., 0.3, z - depth / 2.);
    }
}

fn chocolate_bar(m: &mut Model) {
    m.group(|m| {
        m.group(|m| squares(m, 3, 2)).tilt(-90.).at(0., 13.8, -0.4);
        m.block(BRASS, [7.5, 1.4, 1.], 0.1).crumple(0.08, 0.6).at(0., 11.2, 0.);
        m.block(CARD, [7.8, 11.6, 1.3], 0.12);
        m.label(6., 7.8).at(0., 5.8, 0.68);
    })
    .turn(-16.);
    m.group(|m| squares(m, 2, 1)).turn(25.).at(4.2, 0., 4.5);
}

fn truffles(m: &mut Model) {
    carton(m, [10., 10., 5.]);
    for (x, z, color) in [(-1.8, 6.8, 0x70452c), (1.6, 7.6, 0x4a2b1c), (4.6, 5.6, 0x70452c)] {
        m.ball(Fixed(color, Stone), 1.45).at(x, 1.38, z).crumple(0.09, 0.8);
    }
}

fn chocolate_drops(m: &mut Model) {
    pouch(m);
    scatter(m, 8, [3., 6.], 1.15, |m| {
        m.lathe(COCOA, 0.3, &[[0., 0.], [0.85, 0.], [0.6, 0.45], [0.15, 0.65], [0., 0.95]]);
    });
}

fn nougat(m: &mut Model) {
    m.elevation = 22.;
    carton(m, [13., 8., 5.]);
    for (x, y, z, angle) in [(0.5, 0., 7.5, 20.), (4., 0., 7., -25.), (2.2, 1.95, 7.2, 40.)] {
        m.group(|m| {
            for (layer, color) in [(0., 0x6b4128), (0.65, 0xc79c6a), (1.3, 0x6b4128)] {
                m.block(Fixed(color, Satin), [2.6, 0.68, 2.6], 0.06).at(0., layer, 0.);
            }
        })
        .turn(angle)
        .at(x, y, z);
    }
}

fn soap(m: &mut Model) {
    m.block(Tint(1., Stone), [9.4, 2.8, 6.4], 0.5).crumple(0.04, 1.5).turn(10.);
    m.group(|m| {
        m.block(Tint(1., Stone), [9., 6.2, 2.8], 0.45);
        m.block(KRAFT, [5.4, 6.3, 2.9], 0.1);
        m.label(5.2, 5.9).at(0., 3.15, 1.48);
    })
    .turn(-18.)
    .at(0., 2.8, 0.);
}

fn shampoo_bar(m: &mut Model) {
    m.group(|m| carton(m, [7.5, 8.5, 3.5])).at(-2., 0., -2.);
    m.cylinder(Tint(1.15, Stone), 3., 2.2, 0.7).at(2.8, 0., 4.5);
}

fn balm(m: &mut Model) {
    m.cylinder(BLACK, 1.9, 2.2, 0.2);
    m.group(|m| {
        m.lathe(Tint(1., Satin), 0.4, &[[0., 0.], [2.2, 0.], [2.2, 13.], [0., 13.]]);
        m.round_label(4., 5.8, 2.2, 5.6);
    })
    .bend(|p| v(p.x * (1. + 0.04 * p.y), p.y + 2.2, p.z * (1. - 0.96 * (p.y / 13.).powi(2))));
    m.block(Tint(0.9, Knit), [6.7, 0.9, 0.24], 0.08).at(0., 14.9, 0.);
}

fn salt_jar(m: &mut Model) {
    let glass = Tint(0.9, Glaze);
    m.lathe(glass, 1., &[[0., 0.], [4.2, 0.], [4.2, 9.6], [3.2, 10.4], [3.2, 11.], [0., 11.]]);
    m.cylinder(OAK, 3.6, 1.7, 0.25).at(0., 10.6, 0.);
    m.round_label(5.8, 6.4, 4.2, 4.8);
    scatter(m, 16, [3.5, 6.], 0.42, |m| {
        m.block(CREAM, [0.42, 0.34, 0.36], 0.05);
    });
}

fn shaving_soap(m: &mut Model) {
    m.cylinder(Tint(1., Satin), 4.6, 4.4, 0.3);
    m.cylinder(STEEL, 4.72, 1., 0.2).at(0., 4.1, 0.);
    m.round_label(6., 3.1, 4.6, 2.1);
    m.group(|m| {
        m.lathe(OAK, 0.7, &[[0., 0.], [2., 0.], [1.9, 1.2], [1.1, 2.4], [1.8, 3.8], [1.5, 4.8], [0., 4.8]]);
        m.cylinder(STEEL, 1.45, 0.6, 0.1).at(0., 4.6, 0.);
        m.lathe(Fixed(0xd9c9a8, Knit), 1.6, &[[1.2, 5.], [1.7, 7.], [3., 10.2], [1.5, 11.4], [0., 11.4]]);
    })
    .at(5.6, 0., -5.);
}
