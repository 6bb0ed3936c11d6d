//! Ceramics, kitchen tools and candles.

use super::packs::carton;
use super::{BLACK, BRASS, Build, CREAM, STEEL};
use crate::math::{Vector, ramp, v};
use crate::model::Model;
use crate::paint::Finish::{Glaze, Matte, Satin, Stone};
use crate::paint::Paint::{self, Body, Fixed, Grip, Shell, Tint};

const CLAY: Paint = Fixed(0xc6a482, Stone);
const WAX: Paint = Tint(1.1, Satin);

pub const ALL: &[(&str, Build)] = &[
    ("mug", mug),
    ("bowl", bowl),
    ("cup", cup),
    ("pitcher", pitcher),
    ("tumbler", tumbler),
    ("spoons", spoons),
    ("scale", scale),
    ("grinder", grinder),
    ("kettle", kettle),
    ("board", board),
    ("candle", candle),
    ("tea lights", tea_lights),
    ("pillar candles", pillar_candles),
    ("wax melts", wax_melts),
    ("taper candles", taper_candles),
];

/// Adds a hollow vessel. `outside` goes from the foot to the rim.
pub(super) fn vessel(m: &mut Model, paint: Paint, round: f32, outside: &[[f32; 2]]) {
    let ([_, floor], [rim, top]) = (outside[0], outside[outside.len() - 1]);
    let mut profile = vec![[0., floor]];
    profile.extend(outside);
    profile.extend([[rim, top + 0.2], [rim - 0.36, top + 0.2]]);
    profile.extend(outside.iter().rev().map(|[r, y]| [r - 0.36, y.max(floor + 0.6)]));
    profile.push([0., floor + 0.6]);
    m.lathe(paint, round, &profile);
}

/// Adds a handle on the right, from `top` to `bottom`, which are radii and heights.
fn handle(m: &mut Model, top: [f32; 2], bottom: [f32; 2], reach: f32) {
    let ([x1, y1], [x2, y2], r) = (top, bottom, 0.12 * reach);
    let path = [
        [x1, y1, 0., r * 1.3],
        [x1 + reach, y1 + 0.7, 0., r],
        [x1 + reach, y2 + 0.9, 0., r],
        [x2, y2, 0., r * 1.2],
    ];
    m.tube(Body, 9., &path).stretch(1., 1., 1.6).turn(-12.);
}

fn mug(m: &mut Model) {
    m.elevation = 20.;
    m.cylinder(CLAY, 4.02, 1.3, 0.5);
    vessel(m, Body, 0.3, &[[4.1, 1.1], [4.2, 5.], [4.15, 9.2]]);
    handle(m, [4., 7.4], [4., 2.8], 3.3);
}

fn bowl(m: &mut Model) {
    m.elevation = 25.;
    m.cylinder(CLAY, 2.6, 1., 0.15);
    m.group(|m| vessel(m, Body, 4., &[[3., 0.8], [5.8, 2.4], [6.4, 7.2]])).crumple(0.09, 3.5);
}

fn cup(m: &mut Model) {
    m.elevation = 24.;
    m.lathe(Body, 1., &[[0., 0.], [3.5, 0.], [6.2, 1.], [6.2, 1.35], [5.8, 1.3], [3.3, 0.5], [0., 0.5]]);
    vessel(m, Body, 2.5, &[[1.8, 0.5], [3.3, 1.8], [3.6, 5.8]]);
    m.cylinder(Fixed(0x9a6236, Glaze), 3.2, 0.1, 0.03).at(0., 4.9, 0.);
    handle(m, [3.4, 4.8], [3., 2.3], 2.3);
}

fn pitcher(m: &mut Model) {
    m.cylinder(CLAY, 4., 0.8, 0.2);
    m.group(|m| vessel(m, Body, 4., &[[4.1, 0.6], [5.9, 4.5], [3.3, 12.], [3.9, 15.5]])).bend(|p| {
        let lip = ramp(12., 16., p.y) * ramp(2.2, 0., p.z.abs()) * ramp(0., -2., p.x);
        p + v(-1.4, 0.3, 0.) * lip
    });
    handle(m, [3.5, 13.3], [4.9, 6.], 4.6);
}

fn tumbler(m: &mut Model) {
    m.elevation = 19.;
    for (x, z, height) in [(-2.6, -3., 11.), (3.2, 3.2, 7.5)] {
        m.group(|m| {
            m.lathe(CLAY, 0.4, &[[0., 0.], [2.9, 0.], [3.15, 2.2], [0., 2.2]]);
            vessel(m, Body, 0.25, &[[3.2, 2.], [3.55, height * 0.6], [3.7, height]]);
        })
        .at(x, 0., z);
    }
}

fn spoons(m: &mut Model) {
    m.elevation = 68.;
    for (x, z, size) in [(-3., 0., 1.), (3.2, 2., 0.8)] {
        m.group(|m| {
            let bowl = [[0., 0.], [1.6, 0.1], [2.6, 1.1], [2.4, 1.3], [1.5, 0.45], [0., 0.3]];
            m.lathe(Body, 1.2, &bowl).stretch(1.35, 1., 1.).at(8., 0., 0.);
            let stem = [
                [-12., 0.6, 0., 0.],
                [-11.9, 0.6, 0., 0.8],
                [2., 1.2, 0., 0.4],
                [4.4, 1.5, 0., 0.5],
                [5., 1.5, 0., 0.3],
            ];
            m.tube(Body, 1., &stem).stretch(1., 0.65, 1.);
        })
        .stretch(size, size, size)
        .turn(78.)
        .at(x, 0., z);
    }
}

fn scale(m: &mut Model) {
    m.group(|m| {
        m.block(Grip, [10.6, 1., 9.], 0.25);
        m.block(Body, [9.6, 9.6, 8.], 1.3).at(0., 0.6, 0.);
        m.cylinder(STEEL, 0.7, 1.6, 0.1).at(0., 10., 0.);
        m.group(|m| vessel(m, STEEL, 3., &[[2.5, 11.3], [5.4, 12.], [6.3, 14.]]));
        m.group(|m| {
            m.cylinder(BRASS, 3.5, 0.4, 0.15);
            m.cylinder(CREAM, 3.2, 0.45, 0.03);
            for tick in 0..20_u8 {
                let length = if tick % 5 == 0 { 0.7 } else { 0.35 };
                m.sheet(BLACK, 0.08, length)
                    .tilt(90.)
                    .at(0., 0.48, 2.9 - length / 2.)
                    .turn(f32::from(tick) * 18.);
            }
            m.block(Fixed(0xb0452f, Matte), [0.14, 0.1, 2.8], 0.03).at(0., 0.5, -1.).turn(-40.);
            m.cylinder(BRASS, 0.3, 0.7, 0.1);
        })
        .tilt(-90.)
        .at(0., 5.5, 3.95);
    })
    .turn(-18.);
}

fn grinder(m: &mut Model) {
    m.lathe(Body, 0.4, &[[0., 0.], [3.2, 0.], [3.2, 5.], [0., 5.]]);
    m.cylinder(BRASS, 3.05, 0.6, 0.1).at(0., 4.9, 0.);
    m.lathe(
        Body,
        1.5,
        &[[0., 5.4], [3.2, 5.4], [3.2, 5.7], [2.6, 9.5], [3.2, 13.2], [3.2, 13.5], [0., 13.5]],
    );
    m.lathe(STEEL, 0.3, &[[3.25, 13.3], [3.25, 14.], [0.5, 14.5], [0.5, 15.4], [0., 15.4]]);
    m.tube(
        STEEL,
        1.,
        &[[0., 15., 0., 0.24], [3., 15., 0.5, 0.24], [4.5, 16., 0.8, 0.24], [7., 16., 1.2, 0.24]],
    );
    m.lathe(Grip, 0.8, &[[0., 0.], [0.5, 0.], [0.6, 0.8], [1.5, 2.], [0.9, 2.9], [0., 2.9]])
        .at(6.8, 16., 1.2);
}

fn kettle(m: &mut Model) {
    m.group(|m| {
        m.lathe(Shell, 0.8, &[[0., 0.], [6.6, 0.], [6.3, 2.], [4.5, 10.4], [0., 10.4]]);
        m.lathe(Shell, 0.2, &[[3.8, 10.3], [3.8, 10.8], [2., 11.1], [0., 11.1]]);
        m.lathe(Grip, 0.4, &[[0.5, 11.], [0.6, 11.7], [1.2, 12.7], [0., 12.9]]);
        let neck = [
            [-5.6, 1.8, 0., 0.6],
            [-9.2, 2., 0., 0.52],
            [-8.4, 9.6, 0., 0.42],
            [-10.4, 10.8, 0., 0.36],
            [-11.4, 9.9, 0., 0.28],
        ];
        m.tube(Shell, 3., &neck);
        m.tube(Shell, 0.8, &[[4.4, 9.2, 0., 0.36], [7.8, 10.2, 0., 0.36], [8.6, 9., 0., 0.36]]);
        m.cylinder(Grip, 0.9, 7., 0.5).roll(158.).at(8.3, 9.7, 0.);
    })
    .turn(14.);
}

fn board(m: &mut Model) {
    m.elevation = 64.;
    m.group(|m| {
        m.block(Grip, [19., 4., 14.], 1.9).stretch(1., 0.32, 1.);
        m.block(Body, [7.5, 3., 3.4], 1.45).stretch(1., 0.4, 1.).at(12., 0., 0.);
        m.cylinder(BRASS, 0.6, 1.26, 0.1).at(14., 0., 0.);
        m.ball(Fixed(0xe6c043, Stone), 2.)
            .bend(|p| v(p.x, p.y * 1.15 + p.y.powi(7) * 0.003, p.z))
            .roll(90.)
            .turn(50.)
            .at(-3.5, 3.2, 2.);
    })
    .turn(72.);
}

fn wick(m: &mut Model, y: f32) {
    m.tube(BLACK, 0.4, &[[0., y - 0.2, 0., 0.07], [0., y + 0.5, 0., 0.07], [0.15, y + 0.9, 0., 0.05]]);
}

fn candle(m: &mut Model) {
    m.elevation = 21.;
    vessel(m, Tint(0.8, Glaze), 0.6, &[[4.2, 0.], [4.2, 9.4]]);
    m.cylinder(CREAM, 3.9, 0.4, 0.05).at(0., 8., 0.);
    wick(m, 8.5);
    m.round_label(5.6, 6.2, 4.2, 4.6);
}

fn tea_lights(m: &mut Model) {
    m.elevation = 24.;
    m.group(|m| carton(m, [11., 7., 4.5])).at(0., 0., -3.);
    for (x, z) in [(-3.6, 3.4), (0.4, 5.8), (4.6, 3.8)] {
        m.group(|m| {
            m.cylinder(STEEL, 1.95, 1.4, 0.1);
            m.cylinder(WAX, 1.82, 1.5, 0.1);
            wick(m, 1.3);
        })
        .at(x, 0., z);
    }
}

fn pillar_candles(m: &mut Model) {
    m.cylinder(CREAM, 7.6, 0.6, 0.25);
    for (x, z, r, height) in [(-2.4, -1.8, 3.3, 14.), (3., 2.4, 2.9, 8.5)] {
        m.group(|m| {
            m.lathe(
                WAX,
                0.3,
                &[[0., 0.], [r, 0.], [r, height], [r - 0.7, height], [1., height - 0.3], [0., height - 0.3]],
            );
            wick(m, height - 0.2);
        })
        .at(x, 0.5, z);
    }
}

fn wax_melts(m: &mut Model) {
    m.elevation = 22.;
    m.group(|m| carton(m, [7.5, 9.5, 3.])).at(-1.5, 0., -2.);
    for (x, y, z) in [(0.6, 0., 4.6), (4.3, 0., 3.4), (2.5, 1.3, 4.)] {
        let petals = |p: Vector| 1. + 0.06 * (8. * p.x.atan2(p.z)).cos();
        m.cylinder(WAX, 1.7, 1.3, 0.4).bend(|p| v(p.x * petals(p), p.y, p.z * petals(p))).at(x, y, z);
    }
}

fn taper_candles(m: &mut Model) {
    for (x, z, stem) in [(-2.8, -1.5, 6.), (2.8, 1.5, 3.)] {
        m.group(|m| {
            let holder = [
                [0., 0.],
                [2.6, 0.],
                [2.6, 0.4],
                [0.4, 0.9],
                [0.4, stem - 0.5],
                [1.1, stem],
                [1.1, stem + 1.6],
                [0., stem + 1.6],
            ];
            m.lathe(BRASS, 0.3, &holder);
            m.lathe(WAX, 0.6, &[[0.9, 1.], [0.65, 14.], [0.1, 15.], [0., 15.]]).at(0., stem, 0.);
            wick(m, stem + 14.9);
        })
        .at(x, 0., z);
    }
}
