//! The X-ray library on real nodes: previews, downloads, annotation, and the end of access.

use std::{fs, io::Cursor};

use image::{GrayImage, ImageFormat};
use precinto_client::{Client, types::ScanQuery};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually};
use precinto_protocol::hash::sha256;
use reqwest::Response;
use serde_json::{Value, json};

use crate::exchange::file_images;

const TYPE: &str = "reference-data";

/// Returns a PNG of 800 by 400 pixels that is larger than one chunk.
fn noise() -> Vec<u8> {
    let pixels = (0..10_000u32).flat_map(|it| sha256(&[&it.to_le_bytes()]).0).collect();
    let image = GrayImage::from_raw(800, 400, pixels).unwrap();
    let mut file = Cursor::new(Vec::new());
    image.write_to(&mut file, ImageFormat::Png).unwrap();
    file.into_inner()
}

async fn get(network: &Network, account: &str, path: &str) -> Response {
    let node = network.node(2);
    let token = fs::read_to_string(node.directory().join("tokens").join(account)).unwrap();
    let request = reqwest::Client::new().get(format!("{}/v1/{path}", node.url()));
    request.bearer_auth(token.trim()).send().await.unwrap()
}

async fn code(response: Response) -> Value {
    response.json::<Value>().await.unwrap()["code"].take()
}

async fn scans(client: &Client, total: u64) {
    let query = ScanQuery::default();
    let listed = async || client.scans(&query).await.ok().filter(|it| it.total == total);
    eventually("the gallery follows the ledger", PATIENCE, listed).await;
}

#[tokio::test]
async fn a_partner_views_images_until_they_are_erased() {
    let network = Network::start_voters().await;
    let owner = network.client(1);
    let partner = network.client(2);
    let images = [b"<script>a file of another format</script>".to_vec(), noise()];
    let id = file_images(&owner, &images).await;
    let [other, png] = images
        .each_ref()
        .map(|it| format!("records/{TYPE}/{id}/files/{}?member=uy-dna", sha256(&[it])));
    let unshared = async || partner.library_report(None).await.ok()?.unshared.pop();
    let unshared = eventually("the report shows the unshared images", PATIENCE, unshared).await;
    assert_eq!((&*unshared.member, &*unshared.threat, unshared.images), ("uy-dna", "narcotics", 2));
    let thumbnail = format!("{png}&width=320");
    assert_eq!(code(get(&network, "officer", &thumbnail).await).await, "unknown-file");

    network.pool(TYPE, &[1, 2]).await;
    scans(&partner, 1).await;
    assert!(partner.library_report(None).await.unwrap().unshared.is_empty());
    let reference = partner.scans(&ScanQuery::default()).await.unwrap().scans.remove(0).reference;
    let found = get(&network, "officer", &format!("search?q={}", reference.unwrap())).await;
    assert_eq!(found.json::<Value>().await.unwrap()["records"][0]["id"], *id);
    for _rendered_then_cached in 0..2 {
        let preview = get(&network, "officer", &thumbnail).await.bytes().await.unwrap();
        let preview = image::load_from_memory_with_format(&preview, ImageFormat::Png).unwrap();
        assert_eq!((preview.width(), preview.height()), (320, 160));
    }
    assert_eq!(code(get(&network, "admin", &thumbnail).await).await, "role-required");
    assert_eq!(
        code(get(&network, "officer", &format!("{other}&width=320")).await).await,
        "no-preview"
    );
    for (path, content) in [&other, &png].into_iter().zip(&images) {
        let whole = get(&network, "officer", path).await;
        assert_eq!(whole.headers()["content-disposition"], "attachment");
        assert_eq!(whole.headers()["content-security-policy"], "sandbox; default-src 'none'");
        assert!(whole.bytes().await.unwrap() == content[..]);
    }

    let chief = network.node(1).client("supervisor");
    chief.withdraw_record(TYPE, &id, "rights", Some(WAIT)).await.unwrap();
    scans(&partner, 0).await;
    for path in [&thumbnail, &png] {
        assert_eq!(code(get(&network, "officer", path).await).await, "unknown-file");
    }
    let training: Value = get(&network, "officer", "library/training").await.json().await.unwrap();
    assert_eq!(training["scans"], json!([]));
}

#[tokio::test]
async fn no_annotator_overwrites_another() {
    let mut network = Network::make().await;
    network.node(1).configure("# approval = []", "approval = [\"reference-data\"]");
    network.boot_all().await;
    let [officer, annotator, chief] =
        ["officer", "annotator", "supervisor"].map(|it| network.node(1).client(it));
    let approve = async || {
        let waiting = chief.pending_records(TYPE, None).await.unwrap().pending.remove(0);
        chief.approve_records(TYPE, &[(&waiting.id, &waiting.proposal)], Some(WAIT)).await.unwrap();
    };
    let id = file_images(&officer, &[vec![1], vec![2]]).await;
    let proposed = chief.chunk(TYPE, &id, "uy-dna", (&sha256(&[&[2]]), 0)).await;
    assert_eq!(proposed.unwrap(), [2], "the approver sees the files of a proposal");
    approve().await;
    let form = |version: u32, x: &str| {
        let shape = json!({"box": {"x": x, "y": "0", "width": "10", "height": "10"}});
        json!({"version": version, "annotations": [{"image": 1, "label": "gun", "shape": shape}]})
    };
    let save =
        async |by: &Client, version, x| by.annotate_scan(&id, &form(version, x), Some(WAIT)).await;
    let before = officer.scan(&id, None).await.unwrap().review.annotators;

    let outside = save(&officer, 1, "2040").await.unwrap_err();
    assert!(outside.to_string().contains("outside the image"), "{outside}");
    assert_eq!(save(&officer, 1, "0").await.unwrap().outcome, "proposed");
    assert_eq!(save(&annotator, 1, "1").await.unwrap_err().code(), Some("pending-exists"));
    approve().await;
    assert_eq!(save(&annotator, 1, "1").await.unwrap_err().code(), Some("not-newest"));
    save(&annotator, 2, "1").await.unwrap();
    approve().await;
    assert_eq!(save(&annotator, 3, "1").await.unwrap().outcome, "unchanged");
    let review = officer.scan(&id, None).await.unwrap().review;
    let shapes = review.objects.iter().map(|it| it.annotations.len());
    assert_eq!((review.annotators, shapes.max()), (before + 2, Some(2)));
    assert_eq!(save(&chief, 3, "2").await.unwrap_err().code(), Some("role-required"));
}
