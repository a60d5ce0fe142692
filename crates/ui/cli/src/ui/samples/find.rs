//! Sample replies of the commands that find photos.

use search_index::duplicates::Compared;

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH, image};

pub(super) fn rome() -> Place {
    Place { town: "Rome".into(), country: "Italy".into() }
}

/// The images as `get-metadata` has them, the first one with a place and a camera.
pub(super) fn described(images: Vec<ImageEntry>) -> Vec<DescribedImage> {
    let mut facts =
        Some(PlaceAndCamera { place: Some(rome()), position: None, camera: Some("Canon EOS R6".into()) });
    images
        .into_iter()
        .map(|image| DescribedImage { image, facts: facts.take().unwrap_or_default() })
        .collect()
}

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let (album, evil) = (|| "trip".to_owned(), || HOSTILE_TEXT.to_owned());
    let found = |images: Vec<FoundImage>, model| {
        let total = images.len() as u64;
        FoundImages {
            list: Images {
                chapters: Vec::new(),
                album: album(),
                images,
                total,
                offset: 0,
                in_album: 1_204,
                stacked: None,
                sort: None,
                held: 0,
                recoverable: Vec::new(),
            },
            like: None,
            indexed: Some(Indexed { model, images: if model { 800 } else { 0 }, of: 1_204 }),
            weaker: 0,
            content_failure: None,
            explanation: Default::default(),
        }
    };
    let hits = vec![
        FoundImage {
            image: image("rex.jpg", HASH),
            matched: vec!["tag".into(), "place".into()],
            score: None,
        },
        FoundImage {
            image: image(HOSTILE_TEXT, OTHER_HASH),
            matched: vec!["content".into()],
            score: Some(0.081),
        },
    ];
    let count = |town, images| PlaceCount {
        town,
        country: "Italy".into(),
        latitude: 41.89,
        longitude: 12.51,
        images,
    };
    let places = vec![count("Rome".into(), 1_100), count(evil(), 3)];
    let compared = Compared { images: 1_204, waiting: 2, blank: 1, ..Compared::default() };
    let duplicates = DuplicateGroups {
        album: album(),
        groups: vec![vec!["rex.jpg".into(), evil()]],
        images: vec![image("rex.jpg", HASH), image(HOSTILE_TEXT, OTHER_HASH)],
        total: 2,
        offset: 0,
        spare_bytes: 2_500_000,
        compared,
        in_album: 2,
        undecided: Vec::new(),
    };
    let removed = vec![RemovedEntry { name: evil(), hash: OTHER_HASH.parse().unwrap(), is_version: false }];
    let group = KeptGroup {
        name: "rex.jpg".into(),
        hash: HASH.parse().unwrap(),
        removed,
        gained: vec![Gain::Stars, Gain::Tags],
    };
    let kept = KeptBest {
        album: album(),
        id: Some(HASH.into()),
        groups: vec![group],
        left: vec![evil()],
        skipped: Vec::new(),
        edited: Vec::new(),
        may_join_links: false,
        compared: Some(compared),
        undecided: Vec::new(),
        ..KeptBest::default()
    };
    let question = IndexQuestion {
        bytes: 815_071_677,
        source: "https://huggingface.co".into(),
        folder: "/home/alice/.cache/calotype/models".into(),
    };
    let report = IndexReport {
        model: "siglip-base-patch16-224/1".into(),
        has_model: true,
        downloaded_bytes: question.bytes,
        albums: vec![IndexedAlbum { album: evil(), indexed: 1_201, failed: 1, of: 1_204 }],
        ..IndexReport::default()
    };
    let counts = FaceCounts { faces: 2_310, indexed: 1_201, crowds: 1, failed: 1, of: 1_204 };
    let face = FaceEntry {
        id: "9f86d08188-6060".into(),
        name: evil(),
        hash: HASH.parse().unwrap(),
        turn: 0,
        area: [0.25; 4],
    };
    let unnamed = FaceGroup { group: Some(12), images: 41, faces: vec![face], ..FaceGroup::default() };
    let suggestions = vec![FaceGroup { group: None, person: Some(evil()), ..unnamed.clone() }];
    let state = FaceConsent::On;
    let faces =
        FaceList { album: evil(), state, counts, groups: vec![unnamed], total: 3, ..FaceList::default() };
    vec![
        (
            "faces question",
            Reply::new(FacesQuestion { download: IndexQuestion { bytes: 10_900_441, ..question.clone() } }),
        ),
        (
            "indexed faces",
            Reply::new(IndexedFaces { album: evil(), state, counts, ..IndexedFaces::default() }),
        ),
        ("faces", Reply::new(FaceList { suggestions, ..faces.clone() })),
        ("faces of a group", Reply::new(FaceList { is_single: true, ..faces })),
        ("hits", Reply::new(HitList::default())),
        ("map-places", Reply::new(PlaceOverview::default())),
        ("map-window", Reply::new(MapMarks::default())),
        ("duplicates", Reply::new(duplicates)),
        ("kept best", Reply::new(kept)),
        ("index question", Reply::new(question)),
        ("indexed", Reply::new(report)),
        ("found", Reply::new(FoundImages { weaker: 3, ..found(hits, true) })),
        ("found nothing, without the model", Reply::new(found(Vec::new(), false))),
        (
            "found nothing, as the model failed",
            Reply::new(FoundImages { content_failure: Some(evil()), ..found(Vec::new(), true) }),
        ),
        ("places", Reply::new(PlaceList { album: album(), places, waiting: 2 })),
        ("no places", Reply::new(PlaceList { album: album(), places: Vec::new(), waiting: 0 })),
    ]
}
