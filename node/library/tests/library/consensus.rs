//! Tests the consensus rule against the vectors that the Python converters also use.

use precinto_library::ScanReview;
use serde_json::{Value, json};

#[test]
fn the_consensus_is_that_of_the_vectors() {
    let vectors = include_str!("../../../../schemas/vectors/consensus.json");
    let vectors: Value = serde_json::from_str(vectors).unwrap();
    let cases = vectors["cases"].as_array().unwrap();
    assert!(!cases.is_empty());
    for case in cases {
        let review = ScanReview::of(&case["record"]);
        let open = review.objects.iter().filter(|it| !it.settled).map(|it| &it.annotations);
        assert_eq!(json!(review.consensus), case["holds"], "{}", case["name"]);
        assert_eq!(json!(open.collect::<Vec<_>>()), case["open"], "{}", case["name"]);
    }
}
