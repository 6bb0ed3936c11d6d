//! Stationery and games.

use super::packs::carton;
use super::{BLACK, BRASS, Build, CREAM, KRAFT, PAPER};
use crate::math::v;
use crate::model::Model;
use crate::paint::Finish::{Linen, Matte, Satin, Wood};
use crate::paint::OAK;
use crate::paint::Paint::{self, Body, Fixed, Tint};

const LACQUER: Paint = Tint(1., Satin);
const MAPLE: Paint = Fixed(0xe6cfa6, Wood);
const RED: Paint = Fixed(0xb0452f, Matte);

pub const ALL: &[(&str, Build)] = &[
    ("notebook", notebook),
    ("pad", pad),
    ("planner", planner),
    ("sketchbook", sketchbook),
    ("logbook", logbook),
    ("chess", chess),
    ("dominoes", dominoes),
    ("tangram", tangram),
    ("cards", cards),
    ("dice", dice),
];

/// Adds a closed book with a label. Its cover is at the height 1.5.
fn book(m: &mut Model, width: f32, height: f32) {
    m.elevation = 62.;
    m.block(Body, [width, 0.24, height], 0.11);
    m.block(PAPER, [width - 0.5, 1.1, height - 0.5], 0.05).at(0., 0.2, 0.);
    m.block(Body, [width, 0.24, height], 0.11).at(0., 1.26, 0.);
    m.label(7.4, 4.2).tilt(90.).at(0., 1.53, -height * 0.17);
}

fn spine(m: &mut Model, paint: Paint, width: f32, x: f32, height: f32) {
    m.block(paint, [width, 1.58, height + 0.04], 0.3).at(x, 0., 0.);
}

fn pencil(m: &mut Model, x: f32) {
    m.group(|m| {
        m.cylinder(BLACK, 0.38, 14., 0.1);
        m.lathe(MAPLE, 0., &[[0.38, 14.], [0.12, 15.4]]);
        m.lathe(BLACK, 0., &[[0.12, 15.4], [0., 16.]]);
        m.cylinder(BRASS, 0.4, 1., 0.1);
    })
    .tilt(90.)
    .turn(-3.)
    .at(x, 0.4, 8.5);
}

fn notebook(m: &mut Model) {
    m.group(|m| {
        book(m, 14., 20.);
        spine(m, Body, 0.9, -6.7, 20.);
        m.block(Tint(0.35, Linen), [0.7, 1.62, 20.15], 0.1).at(5.3, 0., 0.);
        pencil(m, 8.8);
    })
    .turn(-7.);
}

fn pad(m: &mut Model) {
    m.group(|m| {
        book(m, 13., 20.);
        m.block(BLACK, [13.05, 1.6, 2.], 0.15).at(0., 0., -9.1);
        for x in [-4., 4.] {
            m.cylinder(BRASS, 0.36, 1.75, 0.12).at(x, 0., -9.1);
        }
    })
    .turn(6.);
}

fn planner(m: &mut Model) {
    m.group(|m| {
        book(m, 14., 19.);
        spine(m, Body, 0.9, -6.7, 19.);
        m.block(Fixed(0xa9794b, Satin), [4., 1.7, 2.2], 0.3).at(5.3, 0., 2.5);
        m.cylinder(BRASS, 0.5, 1.9, 0.15).at(4.4, 0., 2.5);
        m.block(RED, [0.7, 0.1, 3.6], 0.04).turn(-12.).at(-3., 0.1, 10.6);
    })
    .turn(-5.);
}

fn sketchbook(m: &mut Model) {
    m.group(|m| {
        book(m, 17., 17.);
        for i in 0..16_u8 {
            let ring = [[-7.6, 1.2], [-7.7, 2.1], [-9.4, 2.1], [-9.4, 0.], [-8., 0.1]]
                .map(|[x, y]| [x, y, 0., 0.11]);
            m.tube(BRASS, 9., &ring).at(0., 0., f32::from(i) - 7.5);
        }
        m.group(|m| pencil(m, 0.)).turn(-80.).at(0., 0., 10.8);
    })
    .turn(5.);
}

fn logbook(m: &mut Model) {
    m.block(KRAFT, [13., 0.8, 19.], 0.12).turn(9.).at(-0.8, 0., -0.4);
    m.group(|m| {
        book(m, 13., 19.);
        spine(m, Tint(0.3, Linen), 2.2, -5.5, 19.);
    })
    .turn(-6.)
    .at(0.6, 0.8, 0.4);
}

fn chess(m: &mut Model) {
    m.elevation = 24.;
    let piece = |m: &mut Model, paint, height: f32, [x, z]: [f32; 2]| {
        m.group(|m| {
            let top = [[0.45, height - 1.], [1., height - 0.7], [0.4, height - 0.3], [0., height]];
            m.lathe(paint, 0.35, &[[[0., 0.], [1.35, 0.], [1.35, 0.7], [0.7, 1.3]], top].concat());
            m.ball(paint, 0.8).stretch(1., height / 7. + 0.5, 1.).at(0., height + 0.4, 0.);
            if height > 6. {
                m.block(paint, [0.3, 1.4, 0.3], 0.08).at(0., height + 1.4, 0.);
                m.block(paint, [1., 0.3, 0.3], 0.08).at(0., height + 2.1, 0.);
            }
        })
        .at(x, 1.05, z);
    };
    m.group(|m| {
        m.block(OAK, [14., 1., 14.], 0.2);
        for at in 0..16_u8 {
            let paint = if (at + at / 4) % 2 == 0 { Tint(0.8, Matte) } else { MAPLE };
            m.sheet(paint, 3.2, 3.2).tilt(90.).at(
                f32::from(at % 4) * 3.2 - 4.8,
                1.03,
                f32::from(at / 4) * 3.2 - 4.8,
            );
        }
        piece(m, LACQUER, 7.5, [-1.6, -1.6]);
        piece(m, CREAM, 5.5, [4.8, -1.6]);
        piece(m, CREAM, 3.2, [-4.8, 4.8]);
        piece(m, LACQUER, 3.2, [4.8, 4.8]);
    })
    .turn(-24.);
}

/// Adds the pips of a number around the origin, facing up.
fn pips(m: &mut Model, number: usize, gap: f32) {
    let pairs = [[1., 1.], [1., -1.], [1., 0.]].into_iter().take(number / 2);
    let centre = (number % 2 == 1).then_some([0., 0.]);
    for [x, z] in pairs.flat_map(|[x, z]| [[x, z], [-x, -z]]).chain(centre) {
        m.cylinder(CREAM, gap * 0.33, 0.04, 0.01).at(x * gap, 0., z * gap);
    }
}

fn dominoes(m: &mut Model) {
    m.elevation = 26.;
    let tile = |m: &mut Model, [upper, lower]: [usize; 2]| {
        m.block(Body, [4., 1.1, 8.], 0.3);
        m.block(BRASS, [3., 0.05, 0.12], 0.02).at(0., 1.09, 0.);
        m.group(|m| pips(m, upper, 1.)).at(0., 1.1, -2.);
        m.group(|m| pips(m, lower, 1.)).at(0., 1.1, 2.);
    };
    for (x, z, numbers) in [(-4.4, -1., [5, 3]), (0., -2.5, [1, 4]), (4.4, -4., [6, 2])] {
        m.group(|m| tile(m, numbers)).tilt(-90.).turn(-18.).at(x, 4., z);
    }
    m.group(|m| tile(m, [2, 5])).turn(68.).at(1.6, 0., 5.);
}

fn tangram(m: &mut Model) {
    m.elevation = 56.;
    let pieces: [(Paint, [[f32; 2]; 4]); 7] = [
        (LACQUER, [[0., 0.], [4., 0.], [2., 2.], [2., 2.]]),
        (MAPLE, [[0., 4.], [0., 0.], [2., 2.], [2., 2.]]),
        (Tint(0.5, Satin), [[4., 2.], [4., 4.], [2., 4.], [2., 4.]]),
        (CREAM, [[4., 0.], [4., 2.], [3., 1.], [3., 1.]]),
        (Fixed(0xd1a04a, Satin), [[3., 1.], [4., 2.], [3., 3.], [2., 2.]]),
        (LACQUER, [[2., 2.], [3., 3.], [1., 3.], [1., 3.]]),
        (CREAM, [[1., 3.], [3., 3.], [2., 4.], [0., 4.]]),
    ];
    m.group(|m| {
        m.block(OAK, [15.6, 0.8, 15.6], 0.3);
        for (paint, corners) in pieces {
            let [a, b, c, d] = corners.map(|[x, z]| v(x * 3.5 - 7., 0.8, z * 3.5 - 7.));
            m.block(paint, [14., 0.9, 8.], 0.15).bend(|p| {
                let (s, t) = (0.5 + p.x / 14.5, 0.5 + p.z / 8.4);
                a.mix(b, s).mix(d.mix(c, s), t) + v(0., p.y, 0.)
            });
        }
    })
    .turn(-16.);
}

fn cards(m: &mut Model) {
    m.elevation = 28.;
    m.group(|m| carton(m, [7., 10., 2.4])).at(-1., 0., -3.);
    for (i, paint) in [(0., RED), (1., BLACK), (2., RED)] {
        m.group(|m| {
            m.block(PAPER, [5.4, 0.1, 7.6], 0.04);
            m.sheet(paint, 1.5, 1.5).tilt(90.).turn(45.).stretch(0.75, 1., 1.1).at(0., 0.12, 0.);
            m.sheet(paint, 0.5, 0.5).tilt(90.).turn(45.).at(-2., 0.12, -3.);
        })
        .at(0., i * 0.22, -3.)
        .turn(22. - i * 27.)
        .at(1.5, 0., 8.5);
    }
}

fn dice(m: &mut Model) {
    m.elevation = 26.;
    for (x, y, z, angle, [top, front, side]) in
        [(-2.7, 0., 0., -30., [1, 5, 3]), (2.7, 0., 1.2, -58., [3, 2, 6]), (0., 4., 0.4, -38., [5, 4, 1])]
    {
        m.group(|m| {
            m.block(Body, [4., 4., 4.], 0.5);
            m.group(|m| pips(m, top, 1.)).at(0., 4., 0.);
            m.group(|m| pips(m, front, 1.)).tilt(-90.).at(0., 2., 2.);
            m.group(|m| pips(m, side, 1.)).roll(90.).at(2., 2., 0.);
        })
        .turn(angle)
        .at(x, y, z);
    }
}
