//! A merchant uploads a photo as the phone made it. Every node shows it upright, in each width of `srcset`, and tells nobody
//! where it was taken. The scaled images are no blobs: a node that lost them makes them again.

use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use image::codecs::jpeg::JpegEncoder;
use image::{DynamicImage, ImageEncoder, ImageFormat, Rgb, RgbImage, Rgba, RgbaImage};
use reqwest::Method;
use reqwest::header::CONTENT_TYPE;
use serde_json::json;
use shopnode_tests::Cluster;
use shopnode_tests::api::{self, Api};
use shopnode_tests::network::with_network;
use shopnode_tests::turn;

const PLACE: &[u8] = b"52.5200 N 13.4050 E";
const WIDTHS: [u32; 6] = [160, 320, 640, 960, 1280, 1920];

/// Makes a photo of six million pixels. The phone was held upright, so its top is at the right of the stored image (Exif
/// orientation 6).
fn photo() -> Result<Vec<u8>> {
    let photo = RgbImage::from_fn(2_880, 2_160, |x, y| {
        Rgb([(x / 16) as u8, (y / 12) as u8, ((x / 2 + y / 3) % 32) as u8])
    });
    let exif = [&b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0"[..], PLACE].concat();
    let mut file = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut file, 95);
    encoder.set_exif_metadata(exif)?;
    DynamicImage::from(photo).write_with_encoder(encoder)?;
    ensure!(file.len() < 5 << 20, "{} bytes", file.len());
    Ok(file)
}

/// Uploads an image and returns its URL.
async fn upload(api: &Api, media: &str, image: Vec<u8>) -> Result<String> {
    let request = api.request(Method::POST, "/admin/v1/images").header(CONTENT_TYPE, media);
    let made = api::answer(request.body(image)).await?.expect(201)?;
    Ok(made["url"].as_str().context("a URL")?.to_owned())
}

async fn get(api: &Api, url: &str) -> Result<Vec<u8>> {
    let answer = api.request(Method::GET, url).timeout(Duration::from_secs(90)).send().await?;
    let status = answer.status();
    let bytes = answer.bytes().await?;
    ensure!(status == 200, "{url}: {status}");
    Ok(bytes.into())
}

fn tells_the_place(file: &[u8]) -> bool {
    file.windows(PLACE.len()).any(|found| found == PLACE)
}

#[test]
fn every_node_shows_a_phones_photo_in_each_width() -> Result<()> {
    turn::busy()?;
    with_network(|network| async move {
        // On a busy machine, an unoptimised node takes long to scale a photo.
        let patient = ("SHOPNODE_HTTP__REQUEST_TIMEOUT_MS", "60000");
        // Nothing may write to the directory that this test removes.
        let cluster =
            Cluster::start(network, 3, &[patient, ("SHOPNODE_STORAGE__PREPARE_IMAGES", "false")]).await?;
        let photo = photo()?;
        ensure!(tells_the_place(&photo), "the phone wrote it");
        let url = upload(&cluster.admin(0), "image/jpeg", photo).await?;
        ensure!(!tells_the_place(&get(&cluster.admin(1), &url).await?), "{url} tells where it was taken");
        let product = json!({"title": "Tea", "slug": "tea", "images": [url], "variants": [{"sku": "TEA"}]});
        let made =
            cluster.admin(1).post_with_key("/admin/v1/products", &product, "tea").await?.expect(201)?;

        let srcset = made["image_srcsets"][0].as_str().context("a srcset")?;
        let sources: Vec<(&str, &str)> =
            srcset.split(", ").filter_map(|source| source.split_once(' ')).collect();
        ensure!(sources.len() == WIDTHS.len(), "{srcset}");
        for place in 0..3 {
            let api = cluster.admin(place);
            for ((url, descriptor), width) in sources.iter().zip(WIDTHS) {
                let file = get(&api, url).await.map_err(|error| cluster.explain(&error))?;
                let image = image::load_from_memory(&file)?.into_rgb8();
                ensure!(*descriptor == format!("{width}w"), "{srcset}");
                let size = image.dimensions();
                ensure!(size == (width, (width * 4).div_ceil(3)), "{url}: {size:?}");
                // The left of the stored image is at the top: there is no red.
                let top = image.get_pixel(width / 2, 4);
                let bottom = image.get_pixel(width / 2, width);
                ensure!(top.0[0] < 40 && bottom.0[0] > 120, "{url} is not upright: {top:?} {bottom:?}");
            }
            let blobs = fs::read_dir(cluster.members[place].data.join("blobs"))?.count();
            // The photo as it was sent, and without its metadata.
            ensure!(blobs <= 2, "{blobs} blobs: scaled images are copied");
        }

        let small = sources[0].0;
        let before = get(&cluster.admin(2), small).await?;
        fs::remove_dir_all(cluster.members[2].data.join("scaled-images"))?;
        ensure!(get(&cluster.admin(2), small).await? == before, "it was not made again");

        let logo = RgbaImage::from_fn(800, 400, |x, y| {
            Rgba([200, (x * y) as u8, (x ^ y) as u8, if x < 400 { 0 } else { 255 }])
        });
        let mut file = std::io::Cursor::new(Vec::new());
        logo.write_to(&mut file, ImageFormat::Png)?;
        let url = upload(&cluster.admin(1), "image/png", file.into_inner()).await?;
        let logo = image::load_from_memory(&get(&cluster.admin(2), &format!("{url}?width=320")).await?)?;
        let logo = logo.as_rgba8().context("transparency")?;
        ensure!(logo.dimensions() == (320, 160), "{:?}", logo.dimensions());
        ensure!((logo.get_pixel(10, 80).0[3], logo.get_pixel(310, 80).0[3]) == (0, 255), "it is opaque");
        Ok(())
    })
}
