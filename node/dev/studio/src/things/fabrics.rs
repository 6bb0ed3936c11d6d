//! Textiles and clothes, laid flat.

use super::{Build, CREAM, PAPER};
use crate::math::{noise, random, v};
use crate::model::Model;
use crate::paint::Finish::{Knit, Linen, Satin};
use crate::paint::OAK;
use crate::paint::Paint::{self, Body, Fixed, Tint};

const RIB: Paint = Tint(0.92, Knit);
const PLAIN: Paint = Tint(0.95, Linen);
const INSIDE: Paint = Tint(0.5, Linen);
const FROM_ABOVE: f32 = 82.;

pub const ALL: &[(&str, Build)] = &[
    ("towel", towel),
    ("throw", throw),
    ("napkins", napkins),
    ("apron", apron),
    ("cushion", cushion),
    ("t-shirt", t_shirt),
    ("sweater", sweater),
    ("overshirt", overshirt),
    ("socks", socks),
    ("beanie", beanie),
];

fn rectangle(width: f32, height: f32) -> [[f32; 2]; 4] {
    [[-1., -1.], [1., -1.], [1., 1.], [-1., 1.]].map(|[x, y]| [x * width / 2., y * height / 2.])
}

/// Completes the right half of an outline.
fn mirrored(half: &[[f32; 2]]) -> Vec<[f32; 2]> {
    half.iter().copied().chain(half.iter().rev().map(|[x, y]| [-x, *y])).collect()
}

/// Adds a flat tape through points, at a height.
fn tape(m: &mut Model, paint: Paint, width: f32, height: f32, points: &[[f32; 2]]) {
    let path: Vec<_> = points.iter().map(|[x, y]| [*x, 0., -y, width / 2.]).collect();
    m.tube(paint, 9., &path).stretch(1., 0.45, 1.).at(0., height, 0.);
}

fn towel(m: &mut Model) {
    m.elevation = FROM_ABOVE;
    tape(m, PAPER, 0.5, 0.2, &[[-1.4, 9.], [-1., 12.4], [1., 12.4], [1.4, 9.]]);
    m.cloth(Body, 0.4, 0.4, &rectangle(13., 20.)).turn(3.);
    m.cloth(Body, 0.5, 0.4, &rectangle(13., 16.5)).turn(-1.).at(0.2, 0.7, -1.7);
}

fn throw(m: &mut Model) {
    m.elevation = 50.;
    m.group(|m| {
        for layer in [0., 1.7, 3.4] {
            m.block(Body, [17., 1.9, 15.], 0.93).at(0.1 * layer, layer, -0.2 * layer).crumple(0.22, 3.5);
        }
        for i in 0..24_u8 {
            let (x, sway) = (f32::from(i) * 0.66 - 7.6, 0.5 * random(i.into(), 5));
            m.tube(PLAIN, 1., &[[x, 0.7, 7., 0.2], [x, 0.25, 8.4, 0.2], [x + sway, 0.2, 10.2, 0.13]]);
        }
    })
    .turn(-14.);
}

fn napkins(m: &mut Model) {
    m.elevation = FROM_ABOVE;
    m.cloth(Body, 0.4, 0.3, &rectangle(13., 15.)).turn(10.).at(-1., 0., -1.5);
    m.cloth(Body, 0.4, 0.3, &rectangle(13., 15.)).turn(-4.).at(0.6, 0.7, 0.6);
    m.group(|m| {
        let roll =
            [[0., 0., -8., 0.], [0., 0., -7.9, 2.4], [0., 0., 0., 1.2], [0., 0., 7.9, 2.4], [0., 0., 8., 0.]];
        m.tube(Body, 3., &roll).bend(|p| v(p.x, p.y * 0.55 + 0.3 * noise(p.x * 1.6, p.z * 0.15), p.z));
        m.cylinder(OAK, 1.8, 1.8, 0.3).tilt(90.).stretch(1., 0.7, 1.).at(0., 0., 0.9);
    })
    .turn(-22.)
    .at(1.5, 2.4, 1.5);
}

fn apron(m: &mut Model) {
    m.elevation = FROM_ABOVE;
    tape(m, PLAIN, 0.6, 0.15, &[[-2.7, 7.5], [-2.8, 13.], [2.8, 13.], [2.7, 7.5]]);
    for side in [-1., 1.] {
        tape(
            m,
            PLAIN,
            0.55,
            0.15,
            &[[6., 1.4], [9.6, 1.2], [7.6, -3.5], [9., -8.]].map(|[x, y]| [x * side, y]),
        );
    }
    m.cloth(Body, 0.35, 0.5, &mirrored(&[[7., -11.], [6.7, 2.], [4.8, 2.9], [3.6, 5.], [3.2, 8.5]]));
    m.cloth(Body, 0.25, 0.4, &rectangle(7.4, 4.4)).at(0., 0.7, 3.5);
}

fn cushion(m: &mut Model) {
    m.elevation = 66.;
    m.block(Body, [18., 0.5, 18.], 0.24)
        .bend(|p| {
            let [x, z] = [p.x, p.z].map(|at| (1. - (at / 9.).powi(2)).max(0.));
            let dents = 0.5 * noise(p.x * 0.45, p.z * 0.45) * (x * z).sqrt() * (1.2 - x * z);
            v(
                p.x * (1. - 0.07 * z),
                1.6 + p.y + (p.y - 0.12) * 9. * (x * z).powf(0.55) + dents,
                p.z * (1. - 0.07 * x),
            )
        })
        .turn(-7.);
}

/// Adds a round neck, with the inside of the back and a tag.
fn neck(m: &mut Model) {
    m.cloth(INSIDE, 0.1, 0.5, &mirrored(&[[2.4, 6.2], [2.4, 9.2], [1., 8.8]])).stretch(1., 0.4, 1.);
    m.sheet(PAPER, 1., 0.6).tilt(90.).at(0., 0.25, -8.);
    tape(m, RIB, 0.5, 0.3, &[[-2.4, 9.3], [0., 8.5], [2.4, 9.3]]);
    tape(m, RIB, 0.6, 0.55, &[[-2.4, 9.4], [-1.8, 6.9], [1.8, 6.9], [2.4, 9.4]]);
}

fn t_shirt(m: &mut Model) {
    m.elevation = FROM_ABOVE;
    let half = [[6., -9.], [5.8, 3.2], [8.4, 1.8], [10.4, 5.], [6.2, 8.3], [2.4, 9.4], [1.9, 7.7], [0.8, 7.]];
    m.cloth(Body, 0.4, 0.35, &mirrored(&half));
    neck(m);
}

fn long_sleeves(m: &mut Model, paint: Paint, cuff: Paint) {
    m.elevation = FROM_ABOVE;
    let half = [
        [5.5, -8.],
        [5.6, 2.8],
        [6.3, 2.8],
        [7.1, -1.5],
        [7.3, -7.4],
        [9.7, -7.4],
        [10.2, -1.],
        [7.6, 7.6],
        [2.4, 9.4],
        [1.9, 7.7],
        [0.8, 7.],
    ];
    m.cloth(cuff, 0.3, 0.3, &rectangle(10.4, 2.)).at(0., -0.1, 8.5);
    for x in [-8.45, 8.45] {
        m.cloth(cuff, 0.3, 0.3, &rectangle(2., 2.4)).at(x, -0.1, 8.1);
    }
    m.cloth(paint, 0.6, 0.6, &mirrored(&half));
    neck(m);
}

fn sweater(m: &mut Model) {
    long_sleeves(m, Tint(1., Knit), Tint(0.8, Knit));
}

fn overshirt(m: &mut Model) {
    long_sleeves(m, Body, Body);
    m.block(PLAIN, [1.1, 0.2, 16.], 0.08).at(0., 0.85, 1.3);
    for side in [-1., 1.] {
        m.cloth(
            PLAIN,
            0.2,
            0.2,
            &[[0.1, 6.6], [2.2, 5.2], [3.4, 8.4], [2.3, 9.7]].map(|[x, y]| [x * side, y]),
        )
        .at(0., 1., 0.);
        m.block(PLAIN, [2.9, 0.2, 3.2], 0.08).at(3.1 * side, 0.85, -2.2);
        m.block(Tint(0.8, Linen), [3., 0.2, 1.], 0.08).at(3.1 * side, 1.05, -3.4);
    }
    for y in [5.2, 2.2, -0.8, -3.8, -6.8] {
        m.cylinder(CREAM, 0.27, 0.14, 0.05).at(0., 1.05, -y);
    }
}

fn socks(m: &mut Model) {
    m.elevation = FROM_ABOVE;
    for (x, y, z) in [(-2.2, 0., -0.8), (2.6, 0.75, 0.8)] {
        m.group(|m| {
            let outline = [
                [-2.2, 8.],
                [-2.1, 6.],
                [-1.9, -1.],
                [-7.6, -6.4],
                [-5., -9.6],
                [2.7, -3.8],
                [2., -0.5],
                [2.1, 6.],
                [2.2, 8.],
            ];
            m.cloth(Tint(1., Knit), 0.5, 2.2, &outline);
            m.cloth(Fixed(0xe9e1cf, Knit), 0.5, 0.3, &rectangle(4.4, 2.8)).at(0., 0.3, -7.6);
        })
        .at(x, y, z);
    }
}

fn beanie(m: &mut Model) {
    m.elevation = FROM_ABOVE;
    m.cloth(Tint(1., Knit), 1.6, 4., &mirrored(&[[6.2, -5.5], [6.3, -4.], [6.2, 4.], [2.6, 8.4]]));
    m.block(RIB, [13.4, 2.5, 5.], 1.1).crumple(0.1, 3.).at(0., 0., 4.6);
    m.block(Fixed(0xa9794b, Satin), [2., 0.14, 1.5], 0.06).at(3., 2.55, 4.6);
}
