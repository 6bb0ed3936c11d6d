use crate::{Finish, Look, Photo, Thing, things};

fn look(color: u32) -> Look<'static> {
    Look { color, finish: Finish::Matte, label: ["Brand & Co.", "Größe", ""], motif: 0 }
}

#[test]
fn another_decoder_reads_the_thing_in_its_colour_on_its_backdrop() {
    let photo = Photo::single("pitcher".parse().unwrap(), 0xe0e0e0);
    for (color, channel) in [(0xc04040, 0), (0x4040c0, 2)] {
        let image = image::load_from_memory(&photo.develop(&|_| look(color))).unwrap().into_rgb8();
        assert_eq!(image.dimensions(), (960, 1200));
        let (corner, middle) = (image.get_pixel(4, 4).0, image.get_pixel(420, 760).0);
        assert!(corner.iter().all(|value| value.abs_diff(0xe0) < 12), "{corner:?}");
        assert!(middle[channel] / 2 > middle[1], "{middle:?}");
    }
}

#[test]
fn every_model_is_visible() {
    for (name, build) in things::all() {
        let file = Photo::icon(Thing(*build), 0xffffff).develop(&|_| look(0x303030));
        let image = image::load_from_memory(&file).unwrap().into_luma8();
        assert!(image.pixels().filter(|pixel| pixel.0[0] < 128).count() > 200, "{name}");
    }
}
