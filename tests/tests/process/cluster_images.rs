//! An acknowledged image survives the loss of any one node, and every node serves it. So does a node that
//! joined later, and one whose own file is damaged. An image that is not on a majority of nodes is not
//! acknowledged.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use image::codecs::jpeg::JpegEncoder;
use image::{Rgb, RgbImage};
use reqwest::Method;
use reqwest::header::CONTENT_TYPE;
use serde_json::{Value, json};
use shopnode_tests::api::{self, Answer, Api};
use shopnode_tests::network::with_network;
use shopnode_tests::{Cluster, wait};

const LARGEST: usize = 5 * 1024 * 1024;
const LIMIT: Duration = Duration::from_secs(90);

/// Makes a file of `length` bytes that has the structure of a JPEG: a scan of noise, without any marker.
fn jpeg(seed: u8, length: usize) -> Vec<u8> {
    let noise =
        (0..length).map(|at| ((at as u32).wrapping_mul(2_654_435_761).to_be_bytes()[0] ^ seed) & 0x7f);
    b"\xff\xd8\xff\xda\0\x02".iter().copied().chain(noise).take(length - 2).chain([0xff, 0xd9]).collect()
}

async fn try_upload(api: &Api, image: &[u8]) -> Result<Answer> {
    let request = api.request(Method::POST, "/admin/v1/images").header(CONTENT_TYPE, "image/jpeg");
    api::answer(request.body(image.to_vec())).await
}

/// Uploads an image and returns its URL.
async fn upload(api: &Api, image: &[u8]) -> Result<String> {
    let made = try_upload(api, image).await?.expect(201)?;
    Ok(made["url"].as_str().context("a URL")?.to_owned())
}

/// An upload is recorded in the log, so it is repeated while the nodes elect a leader.
async fn upload_after_election(api: &Api, image: &[u8]) -> Result<String> {
    wait::until("an upload after an election", LIMIT, || async { upload(api, image).await.ok() }).await
}

async fn shows(api: &Api, url: &str, image: &[u8]) -> Result<()> {
    let answer = api.request(Method::GET, url).send().await?;
    let status = answer.status();
    let bytes = answer.bytes().await?;
    ensure!(status == 200 && bytes == image, "{url}: {status}, {} bytes", bytes.len());
    Ok(())
}

/// Returns the path at which a node stores the image of this URL.
fn file(cluster: &Cluster, place: usize, url: &str) -> PathBuf {
    let hash = url.rsplit('/').next().unwrap_or_default();
    cluster.members[place].data.join("blobs").join(hash)
}

async fn product(api: &Api, slug: &str, images: &[&str]) -> Result<Answer> {
    let body: Value =
        json!({"title": slug, "slug": slug, "images": images, "variants": [{"sku": slug.to_uppercase()}]});
    api.post_with_key("/admin/v1/products", &body, slug).await
}

/// Uploads a photo, and waits until the node has scaled it without a request.
async fn prepares_sizes(cluster: &Cluster) -> Result<()> {
    let photo = RgbImage::from_fn(200, 100, |x, y| Rgb([x as u8, y as u8, 0]));
    let mut file = Vec::new();
    photo.write_with_encoder(JpegEncoder::new_with_quality(&mut file, 95))?;
    let admin = cluster.admin(0);
    let request = admin.request(Method::POST, "/admin/v1/images").header(CONTENT_TYPE, "image/jpeg");
    api::answer(request.body(file)).await?.expect(201)?;
    let scaled = cluster.members[0].data.join("scaled-images");
    wait::until("a size of the photo to be prepared", LIMIT, || async {
        scaled.read_dir().is_ok_and(|mut files| files.next().is_some()).then_some(())
    })
    .await
}

#[test]
fn images_outlive_the_node_that_took_them() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        prepares_sizes(&cluster).await.map_err(|error| cluster.explain(&error))?;
        let large = jpeg(1, LARGEST);
        let small = jpeg(2, 1_000);
        let url = upload(&cluster.admin(0), &large).await?;
        let path = cluster.members[0].data.join("large.jpg");
        std::fs::write(&path, &large)?;
        let by_hand = cluster.shopctl(0, &["product", "image", &path.to_string_lossy()])?;
        ensure!(by_hand.code == 0 && by_hand.stdout.contains(&url), "{by_hand:#?}");
        for place in 0..3 {
            shows(&cluster.admin(place), &url, &large).await.map_err(|error| cluster.explain(&error))?;
        }
        product(&cluster.admin(1), "tea", &[&url]).await?.expect(201)?;
        let missing = format!("/store/v1/images/{}", "0".repeat(64));
        let refused = product(&cluster.admin(2), "coffee", &[&url, &missing]).await?.expect(422)?;
        ensure!(refused["errors"][0]["pointer"] == "/images/1", "{refused:#}");
        cluster.admin(2).get(&missing).await?.expect(404)?;

        // The node that accepted the upload dies at once. At least one other node has the image, and both
        // serve it.
        let second = upload(&cluster.admin(0), &small).await?;
        cluster.kill(0)?;
        for place in [1, 2] {
            shows(&cluster.admin(place), &second, &small).await.map_err(|error| cluster.explain(&error))?;
        }
        let third = jpeg(3, 300_000);
        let urls = [url, second, upload_after_election(&cluster.admin(1), &third).await?];

        // A node that joins later gets all images by itself.
        let late = cluster.join().await?;
        wait::until("the images to be at the new node", LIMIT, || async {
            urls.iter().all(|url| file(&cluster, late, url).exists()).then_some(())
        })
        .await
        .map_err(|error| cluster.explain(&error))?;

        // A node whose file is damaged gets the image from another node.
        std::fs::write(file(&cluster, 1, &urls[2]), b"\xff\xd8\xff damaged")?;
        shows(&cluster.admin(1), &urls[2], &third).await.map_err(|error| cluster.explain(&error))?;
        ensure!(std::fs::read(file(&cluster, 1, &urls[2]))? == third, "it was not kept again");

        // One of three voters can acknowledge nothing; it still serves the images that it has.
        cluster.kill(2)?;
        let fourth = jpeg(4, LARGEST);
        let refused = try_upload(&cluster.admin(1), &fourth).await?;
        ensure!((refused.status, refused.code()) == (503, "no_quorum".to_owned()), "{refused:?}");
        shows(&cluster.admin(1), &urls[0], &large).await?;
        let unknown = cluster.admin(1).get(&missing).await?;
        ensure!((unknown.status, unknown.code()) == (503, "no_quorum".to_owned()), "{unknown:?}");

        // An image from that time is copied to a majority before a product can name it.
        cluster.start_again(2)?;
        cluster.ready(2).await?;
        let url = upload_after_election(&cluster.admin(1), &fourth).await?;
        wait::until("the two to agree on a leader", LIMIT, || async {
            product(&cluster.admin(1), "mate", &[&url]).await.ok()?.expect(201).ok()
        })
        .await
        .map_err(|error| cluster.explain(&error))?;
        ensure!(file(&cluster, 2, &url).exists(), "a product names an image that is on one node");
        Ok(())
    })
}

#[test]
fn new_nodes_have_all_images_before_they_vote() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 1, &[]).await?;
        let admin = cluster.admin(0);
        let mut urls = Vec::new();
        for length in 1_000..1_400 {
            urls.push(upload(&admin, &jpeg(1, length)).await?);
        }
        let new = [cluster.join().await?, cluster.join().await?];
        let lacking = |urls: &[String]| {
            new.map(|place| urls.iter().filter(|url| !file(&cluster, place, url).exists()).count())
        };
        cluster.voters(3).await?;
        ensure!(lacking(&urls) == [0, 0], "voters lack images: {:?}", lacking(&urls));
        urls.push(upload(&admin, &jpeg(2, 300_000)).await?);
        cluster.shopctl(1, &["member", "remove", &cluster.members[0].id.to_string()])?.done()?;
        ensure!(lacking(&urls) == [0, 0], "the removal did not wait: {:?}", lacking(&urls));
        Ok(())
    })
}
