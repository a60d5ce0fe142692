//! Frozen results: the pixel hash of every filter on a generated picture, in both depths.
//!
//! If a hash changes, peers with the old program no longer agree with peers with the new one. So these hashes may
//! change only together with the name in `PIXEL_ENGINE`.

use std::ops::ControlFlow;

use filters::golden::picture;
use filters::{Channels, PIXEL_ENGINE, Recipe};

/// The first 8 bytes of the hash are enough to see a change.
fn hash(recipe: &str, channels: Channels, deep: bool) -> String {
    let recipe: Recipe = recipe.parse().unwrap();
    let result = recipe.apply(&picture(channels, deep), &mut |_| ControlFlow::Continue(())).unwrap();
    result.pixel_hash()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A recipe, then the hashes for Rgb in 8 bits, Rgba in 8 bits, Rgb in 16 bits, Rgba in 16 bits, GrayAlpha in 8 bits.
const FROZEN: &[(&str, [&str; 5])] = &[
    (
        "invert+invert",
        ["530ded2825d3915b", "9561c2be249170f5", "4dad7cc248016992", "a4c26d099debe989", "38fc1a43101f3d33"],
    ),
    (
        "grayscale",
        ["8af5b2914442abb1", "e7ab07728ca7e3a9", "946dddfcc0ab1e93", "11a6398c3d2c04c5", "38fc1a43101f3d33"],
    ),
    (
        "sepia",
        ["71599252a7b011db", "2b43ff5f106117a9", "beeb171b835bda99", "43855adf0cbe1e23", "1399f9c178c55a9b"],
    ),
    (
        "invert",
        ["3ab9f50996cffd48", "a8bc3a29c0d467f8", "7de15a3ebf5aebb6", "4af3732f2e07607f", "3eee2fd0cfbe5a56"],
    ),
    (
        "brightness:40",
        ["ee6e0912a649fda4", "9a76aac5fbc448b5", "4f7b487171020fec", "acc7f7a2d8bdd27d", "104b8de03bb42add"],
    ),
    (
        "brightness:-90",
        ["3cbfcd4e28d3dd04", "3ecff8a1c1e1416a", "f01716ef566c5ea3", "fdc1cdc55210a83d", "e512e813e22905ff"],
    ),
    (
        "contrast:35",
        ["ba36d495341a826b", "b1573bbc157ab160", "6dba96b07b69c918", "818dee3846649c72", "080c49d266cb4852"],
    ),
    (
        "contrast:-60",
        ["27f5c66b3c074a01", "28550d3b6609bb9c", "0dd6aba5e94b9f73", "98fa800900f86665", "740d8da361e78b16"],
    ),
    (
        "transfer:60,-2,5,20,3,5",
        ["7d5a43e88e596d51", "d2a3e8a157fd80d0", "b23e3bfaa3177f4f", "78c26839f12cb0f7", "4b434eae05cd50bc"],
    ),
    (
        "blur:0.8",
        ["e3bb923fb7e3b992", "450ab0b5eb28ad30", "d87ae16c20b3cfee", "7293a918f0f822e3", "131b016c331f1f95"],
    ),
    (
        "blur:2",
        ["6e85513aeebbca8b", "9bb674726f29537e", "e93ffcddb98feb63", "fc3ef784f7f8f9aa", "295f447963bcbf02"],
    ),
    (
        "blur:7.5",
        ["f10cf0f178c0df09", "a08d53a1b24ca6ee", "ed73d084934c7bee", "ef0351019ad6a1e0", "24da634eb1234bc2"],
    ),
    (
        "blur:12",
        ["0325c9d7e6da58c1", "d5b6cba74a9d2e83", "e8981e54dbec3b22", "8429cc6e32049936", "5f81149f98ed4820"],
    ),
    (
        "blur:50",
        ["e04e2a43d50cfc72", "f1d9cd14e62d7ad3", "5bb6917492c5ada6", "23d34121eb7b4828", "24a58d6ac838ae2e"],
    ),
    (
        "blur:250",
        ["f68a683c3bd79f33", "4b18853538ee15b8", "988d7329cd3e88fb", "f4b0b1ec54c64451", "6fa85b4a5e04ca21"],
    ),
    (
        "box:1",
        ["ba6a473a26bb3c27", "9d81ad563163fec3", "a68193c0c9c85ac7", "4a3d5a5d4cbfb9c9", "a30119272a312ec8"],
    ),
    (
        "box:30",
        ["2bb01c5cc4893d7d", "c5beaf80739abf62", "04f6e8ac04d08dca", "fca287d3e1a09132", "b99c27650b4cdf13"],
    ),
    (
        "median:1",
        ["a5b7a78fe45c468d", "080b6f107ba6ab5e", "fd34e322cea9ef53", "3ba76ef59c77f868", "b820ddadeb7b522e"],
    ),
    (
        "median:20",
        ["a6c202b1fe10022c", "7ca3965974d5e1ac", "7824413c5ca14b4a", "07e2bf2959ac644d", "fe2f6fac261d0964"],
    ),
    (
        "oil:4",
        ["b485366d889eb25c", "3b880272a8e029fc", "07b5a103d3ae1474", "18899243b3fdc363", "9e277cf29fcee34e"],
    ),
    (
        "oil:2,7",
        ["c2a815866379361f", "6be4c40000dfbef5", "0d4d7fc942ea565e", "b00e2bb88c77cbc4", "93d668739012e869"],
    ),
    (
        "kuwahara:1",
        ["e1671f667fe5416e", "407cf6105f37cba2", "4e5c3db6f92400a4", "5bc8f4b7777ce0d2", "38f50c3764e1472e"],
    ),
    (
        "kuwahara:5",
        ["936a9c4bb43ca339", "acf938c874c69be2", "f39f18e3c3ec0a9f", "9673749c857b79f8", "c3724ac6c9f7c592"],
    ),
    (
        "cartoon",
        ["7e60b5c569cf745f", "3bc89d5fe82c9154", "8a480a198fe5ebfa", "e0a1115024b7f85c", "c6715f655957e594"],
    ),
    (
        "cartoon:2",
        ["51de9980e0bae5b6", "42f93837ef3c676f", "64e13d59d948f4d6", "8ab1753df7c1678e", "1e5066998cf8af44"],
    ),
    (
        "pencil",
        ["a205b82efb3537cc", "327dcf83a68b397a", "5f6e0c35f2785044", "fd8c674df4f4e64f", "3a1ea61e688b5487"],
    ),
    (
        "pencil:12",
        ["836e014cc033d7cd", "523553a913623447", "cb0f6f2780f177ad", "331c821fe6ad83ec", "d34d5bba006055ff"],
    ),
    (
        "sharpen",
        ["a2b10b829b17ae66", "1585bf914da8a77c", "03253df80a84436a", "611b2c5e4114490f", "490b5f1b45ddb93e"],
    ),
    (
        "sharpen:2.5,3",
        ["ce942716517255d4", "30b66e314312d5d3", "f6688bc9a2b299e6", "b6c2534a0bf1ca83", "f154aaab8fa29256"],
    ),
    (
        "edges",
        ["1b692411764c592c", "5f96968e5e4510e6", "a3def3e9d1f3c9af", "0e5420b14e4ae5c7", "6a570a9ce5d82e6a"],
    ),
    (
        "rotate:90",
        ["3d4f2841df016833", "f1e7edd9f09e6422", "91596e28885e5039", "3d9a83913ecb9470", "a383116b2c00ba3e"],
    ),
    (
        "rotate:180",
        ["bdb0a3f451832e3f", "1c60c53b7da1e68b", "9a4b35c173f95cad", "96b21dc9af9466a3", "5d14dad9ee278511"],
    ),
    (
        "rotate:270",
        ["228a6412e6d63a86", "78027dae0865be7d", "353b79205f3c483e", "2ad434bd2b09939b", "40b5864b68609bba"],
    ),
    (
        "rotate:0",
        ["530ded2825d3915b", "9561c2be249170f5", "4dad7cc248016992", "a4c26d099debe989", "38fc1a43101f3d33"],
    ),
    (
        "rotate:7.5",
        ["01a08ca7a9d1dfdb", "f9ab9b69435b8590", "13e4f3b638245d1f", "1f9205b77ca48b34", "4218e8dca1291a8f"],
    ),
    (
        "rotate:-33.333",
        ["a0945fdbff82d258", "2a60e3e57bc240b5", "2112a8e937f850fa", "f2776c1a2290c17d", "90e2ff81d84a764a"],
    ),
    (
        "rotate:200",
        ["42820484402f1477", "68f5d0e5e4857aaa", "08519fe1aee60870", "f25c1ab32b20392b", "7e557e10cc5ea1cd"],
    ),
    (
        "crop:10,5,60,33",
        ["2a8d4bb43e2a5eb1", "589e12c3ce8bdcaa", "04e2afcec99ea449", "929d5c0dc9ecbf69", "f2aff3c63d10ed9f"],
    ),
    (
        "resize:40",
        ["e0f42d6cf3f718d1", "a3999f7dee64eb9e", "d696eb363a7bf7b0", "b2a69d3f484adb87", "ed467cc76fd981ff"],
    ),
    (
        "resize:200x150",
        ["7c375e9e3e9b8475", "8d6157e947dddde2", "875c5217c8b22cb8", "b8c74651e115713b", "9ede550ea3031332"],
    ),
    (
        "resize:3",
        ["f4aba8cf0c0af9d7", "28971083ee8ae344", "27308f01cfad885d", "5f0b2c3b1dfabcf4", "de70058b5d557ae4"],
    ),
    (
        "gamma:1.8",
        ["bbe0d33dbbaa3684", "1568240d50bb3fcc", "488ee31aeedb4157", "82fd075e62060b32", "a7db625e1be7d497"],
    ),
    (
        "gamma:0.45",
        ["2be0fda77b22ed44", "795ac0e2d2487e6d", "4e7358d4a6a8287f", "ecc4dd3593a16d70", "d05cbfc0f228cf16"],
    ),
    (
        "levels:30,200",
        ["ffc3054385fb3825", "f3353c29cd6750fa", "3d20c957f64523d7", "f9ab0304e4059f6c", "d68a824c281d5154"],
    ),
    (
        "levels:10,250,0.7",
        ["a2dbc29f5d6f2de6", "136748ff0628c911", "507c0e7ee6f442f7", "7365b62d13af6c2a", "f289f0c3d3f1e825"],
    ),
    (
        "posterize:5",
        ["144bcb3b05a4d390", "6bb2e54b595867ec", "15d1001590ede618", "f014081fe44b05c2", "63d8ac2ed2300cc4"],
    ),
    (
        "threshold:100",
        ["5a0e2fd128a0044e", "f609c68433c9250b", "642953db9f69acb0", "ae24b64797ff91fb", "49342f4004ac8248"],
    ),
    (
        "vignette:60",
        ["8184f21085adc5fb", "5ad48b6babd9df0b", "bc6e50ae7d51b86d", "2ef80e277f2b12a6", "34393721cd0256f9"],
    ),
    (
        "pixelate:7",
        ["6d63465ed53cb7bf", "5ebb941025590ba4", "16aa3f2026fe95af", "3d6c1145db5992a8", "8115e7580d156b33"],
    ),
    (
        "flip:h",
        ["605837afab677cd2", "157afd9c07a916d0", "2bab3add1cab39fd", "1a8e719ec6290478", "1000168fe3ac6b33"],
    ),
    (
        "flip:v",
        ["a81843a535c5100e", "d908575ffad3db02", "3146f3e7e7d438c8", "e0bc605ad85f6451", "c98a76643a7a039a"],
    ),
    (
        "autolevels",
        ["6bea293e4c53701a", "8d3a515c75878fb6", "b404f8995ceabf82", "6ac0f73b786e038a", "1e337f2f0a8c773e"],
    ),
    (
        "autolevels:4",
        ["d7de1df7a9b32416", "ee7a1bef9e14a788", "4462e54f9c11e6a7", "3791a5f0d9e49a00", "606a00559c1009e1"],
    ),
    (
        "equalize",
        ["9158f44a86b24609", "360d73b5d9d36ece", "1d3e859884bdf6e4", "1663af3e6afc12ae", "1869bd0b35bdc021"],
    ),
    (
        "clahe",
        ["3d504c45e444a9d0", "d1c1b6ed6835490d", "45468a5ea68ccde4", "176b236908aaf892", "e54091386507087d"],
    ),
    (
        "clahe:0.5,3",
        ["af7756ab99032552", "2dd62f864f442885", "576c574a1dab3332", "2d0073e4fffa4736", "ac08a021b45ac617"],
    ),
    (
        "grayscale+blur:2+resize:64+sharpen:0.5",
        ["ebdcf62aa931a666", "51af6e8f8b1baa30", "fc1fc9d66524f0b6", "24ca5fa92a62369a", "a9fc78171d711f34"],
    ),
];

#[test]
fn every_filter_gives_its_frozen_pixels() {
    assert_eq!(PIXEL_ENGINE, "calotype-2");
    let kinds = [
        (Channels::Rgb, false),
        (Channels::Rgba, false),
        (Channels::Rgb, true),
        (Channels::Rgba, true),
        (Channels::GrayAlpha, false),
    ];
    let found: Vec<String> = FROZEN
        .iter()
        .map(|(recipe, _)| {
            let hashes = kinds.map(|(channels, deep)| hash(recipe, channels, deep));
            format!("    (\"{recipe}\", {hashes:?}),\n")
        })
        .collect();
    let frozen: Vec<String> =
        FROZEN.iter().map(|(recipe, hashes)| format!("    (\"{recipe}\", {hashes:?}),\n")).collect();
    assert!(found == frozen, "found:\n{}frozen:\n{}", found.concat(), frozen.concat());
}
