//! Sample replies of `preview` and `compare`.

use super::HOSTILE_TEXT;
use super::types::{ComparedImage, ImageComparison, PreviewReport, Reply};

/// Each form that they have.
pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    vec![
        ("previewed", Reply::new(PreviewReport { path: None, size: None, damaged: None, ..previewed() })),
        ("previewed small", Reply::new(PreviewReport { path: None, size: None, small: true, ..previewed() })),
        ("previewed into a file", Reply::new(previewed())),
        ("compared", Reply::new(compared())),
        (
            "compared, equal",
            Reply::new(ImageComparison {
                identical: true,
                psnr: None,
                ssim: None,
                mse: 0.0,
                largest: 0,
                differing: 0,
                scaled: false,
                path: None,
                ..compared()
            }),
        ),
    ]
}

fn previewed() -> PreviewReport {
    PreviewReport {
        album: "trip".into(),
        source: HOSTILE_TEXT.into(),
        recipe: "grayscale+blur:2".into(),
        typed_recipe: None,
        width: 768,
        height: 512,
        small: false,
        path: Some(format!("/home/{HOSTILE_TEXT}/out.png")),
        size: Some(12_345),
        damaged: Some(HOSTILE_TEXT.into()),
        nobody: Default::default(),
        first_frame_only: Vec::new(),
    }
}

fn compared() -> ImageComparison {
    let side = |name: String, width, first: u64| ComparedImage {
        name,
        width,
        height: width / 2,
        recipe: Some(HOSTILE_TEXT.into()),
        damaged: None,
        histogram: (0..256).map(|level| first * level).collect(),
    };
    ImageComparison {
        album: "trip".into(),
        a: side("sunset.jpg".into(), 768, 1),
        b: ComparedImage { damaged: Some(HOSTILE_TEXT.into()), ..side(HOSTILE_TEXT.into(), 384, 2) },
        width: 384,
        height: 192,
        scaled: true,
        identical: false,
        psnr: Some(23.7091),
        ssim: Some(0.958_054_6),
        mse: 276.804,
        largest: 30,
        differing: 435,
        path: Some(format!("/home/{HOSTILE_TEXT}/diff.png")),
        gain: 8,
    }
}
