//! Versions of others: checked in spare time and on request, and made again where nobody has their bytes.

use std::io::{BufRead, BufReader};
use std::ops::ControlFlow;
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use crate::readers::are_installed;
use crdt::fact::{Fact, Image, Version};
use crdt::id::{AlbumId, BlobHash, Digest, Incarnation};
use crdt::keys::KeyPair;
use crdt::op::Op;
use crdt::{Album, Author, Draft, Trust};
use serde_json::Value;
use store::{Db, Write};
use testkit::formats::{colour_spaces, hdr, raws};
use testkit::formats::{pixel, shown};
use testkit::output::Capture as _;
use testkit::periods::QUICK_SPARE_WORK;
use testkit::{PATIENCE, World, wait_for};

/// The home of a process that has ended.
struct Still {
    home: store::Home,
    db: Db,
    album: AlbumId,
}

impl Still {
    fn open(world: &World, name: &str) -> Self {
        let home = store::Home::open(&world.path(name), Duration::from_secs(10)).unwrap();
        let (db, _) = Db::open(&home).unwrap();
        let album = AlbumId(db.albums().unwrap()[0]);
        Self { home, db, album }
    }

    fn ops(&self) -> Vec<Arc<Op>> {
        let mut ops = Vec::new();
        let mut read = |_, _, bytes: &[u8]| {
            ops.push(Arc::new(Op::decode(std::str::from_utf8(bytes).unwrap()).unwrap()));
        };
        self.db.ops(&self.album.0, 0, &mut read).unwrap();
        ops
    }

    fn store(&self, ops: &[Arc<Op>]) {
        let write = |op: &Arc<Op>| Write::Op {
            album: self.album.0,
            hash: op.hash.0,
            bytes: op.bytes().as_bytes().to_vec(),
        };
        self.db.commit_wait(ops.iter().map(write).collect()).unwrap();
    }

    /// Writes an entry as this home's device would, whatever it says.
    fn publish(&self, image: Image) {
        let mut album = Album::empty(self.album);
        for op in self.ops() {
            album.receive(op, Trust::Stored);
        }
        let account = std::fs::read(self.home.path().join("account.json")).unwrap();
        let account: Value = serde_json::from_slice(&account).unwrap();
        let seed = store::unhex(account["device_seed"].as_str().unwrap()).unwrap();
        let life = self.db.get("node", b"incarnation").unwrap().unwrap();
        let author = Author {
            device: KeyPair::from_seed(&seed),
            certificate: serde_json::from_value(account["certificate"].clone()).unwrap(),
            incarnation: Incarnation(life.try_into().unwrap()),
        };
        let draft = Draft { facts: vec![Fact::Image(image)], removes: Vec::new() };
        self.store(&album.author(&author, draft).unwrap());
    }
}

/// What a recipe makes of a file: the version's claims and its bytes.
fn made(source: &[u8], recipe: &str) -> (Version, Vec<u8>) {
    let decoded = codec::decode(source, &codec::Limits::default()).unwrap();
    let steps: filters::Recipe = recipe.parse().unwrap();
    let raster = steps.apply(&decoded.raster, &mut |_| ControlFlow::Continue(())).unwrap();
    let file = codec::encode_version(&raster, decoded.probe.media, &decoded.metadata).unwrap();
    let version = Version {
        source: BlobHash(*blake3::hash(source).as_bytes()),
        recipe: recipe.to_owned(),
        pixel_engine: codec::pixel_engine(decoded.probe.media),
        encoder: file.encoder.to_owned(),
        pixels: Digest(raster.pixel_hash()),
    };
    (version, file.bytes)
}

fn entry(name: &str, version: Version, file: &[u8]) -> Image {
    Image {
        name: name.to_owned(),
        hash: BlobHash(*blake3::hash(file).as_bytes()),
        size: file.len() as u64,
        at: 1_770_000_000_000,
        shape: None,
        taken: None,
        damaged: false,
        preview: None,
        version: Some(Box::new(version)),
    }
}

/// One image as a home lists it.
fn image(world: &World, home: &str, name: &str) -> Option<Value> {
    let list = world.home(home).json(&["get-images"]);
    let images = list["images"].as_array().unwrap();
    images.iter().find(|image| image["name"] == name).cloned()
}

fn wait_for_verdict(world: &World, home: &str, name: &str, verdict: bool) -> Value {
    wait_for(&format!("{home}'s word on {name}"), || {
        image(world, home, name).filter(|image| image["verified"] == verdict)
    })
}

/// `watch --json` in a home.
struct Watch {
    child: Child,
    news: Receiver<Value>,
}

impl Watch {
    /// Returns once it hears.
    fn start(world: &World, home: &str) -> Self {
        let mut child = world
            .home(home)
            .command(&["watch", "--json"])
            .stdout(Stdio::piped())
            .capture_errors()
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let (tell, news) = channel();
        std::thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                if tell.send(serde_json::from_str(&line).unwrap()).is_err() {
                    return;
                }
            }
        });
        // The first lines may be said before it listens.
        wait_for("watch to hear", || {
            world.home(home).ok(&["say", "do you hear me"]);
            news.try_recv().ok()
        });
        Self { child, news }
    }

    fn hear(&self, kind: &str) -> Value {
        loop {
            // Checks take a tenth of the time that commands leave them, so a slow machine needs long.
            let news = self.news.recv_timeout(4 * PATIENCE).unwrap_or_else(|_| panic!("no {kind}"));
            if news["kind"] == kind {
                return news;
            }
        }
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Bob makes an honest version, and publishes another whose pixels, he says, are sepia: they are those of its first
/// step. Alice asks nothing: her node makes both again in its spare time, tells her once who lied and how, shows it in
/// the list and counts it. Asked, it says the same, and it still knows after a restart, without looking again.
#[test]
fn a_lie_is_found_without_being_looked_for() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("lake.bmp", 3);
    alice.ok(&["add-image", "lake.bmp"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["filter", "lake.bmp", "invert"]);
    world.sync(&["alice", "bob"]);
    wait_for_verdict(&world, "alice", "lake.invert.webp", true);

    assert_eq!(peers.pop().unwrap().end(), 0);
    let (mut lie, file) = made(&testkit::bmp(3), "grayscale");
    lie.recipe = "grayscale+blur:2".into();
    let bobs = Still::open(&world, "bob");
    store::Blobs::open(&bobs.home).import(&file).unwrap();
    bobs.publish(entry("lie.webp", lie, &file));
    drop(bobs);
    let watch = Watch::start(&world, "alice");
    peers.push(world.up("bob", &[]));
    let why = "only grayscale was applied, blur:2 was left out";
    let news = watch.hear("version-false");
    assert_eq!(
        [&news["author"], &news["name"], &news["source"], &news["recipe"], &news["why"]],
        ["bob", "lie.webp", "lake.bmp", "grayscale+blur:2", why]
    );
    wait_for_verdict(&world, "alice", "lie.webp", false);
    let counts = &alice.json(&["status"])["versions"];
    assert_eq!((&counts["verified"], &counts["false"]), (&1.into(), &1.into()), "{counts}");

    let asked = alice.run(&["verify", "lie.webp", "--json"], "");
    let told: Value = serde_json::from_str(&asked.out).unwrap();
    assert_eq!((asked.code, &told["error"]["code"]), (1, &"damaged".into()), "{told}");
    assert_eq!(
        (&told["verified"], &told["differs"], &told["why"]),
        (&false.into(), &"pixels".into(), &why.into())
    );
    assert_eq!(told["step"], serde_json::json!({ "number": 2, "recipe": "blur:2" }));

    drop(watch);
    assert_eq!(peers.remove(0).end(), 0);
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), "verify = false\n").unwrap();
    let _alice = world.up("alice", &[]);
    assert_eq!(image(&world, "alice", "lie.webp").unwrap()["verified"], false);
    assert_eq!(image(&world, "alice", "lake.invert.webp").unwrap()["verified"], true);
}

/// Bob filters and is gone for good before anybody took the bytes: carol has the op alone. She has the source, so her
/// node makes the version, which is bob's to the last bit, and gives it on to alice. Of another entry of his the bytes
/// that come out are not those that he names: they are not taken for them. Carol does not want others' versions checked,
/// so those whose bytes are here stay as they are.
#[test]
fn a_version_that_nobody_holds_is_made_again() {
    let world = World::new();
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), "verify = false\n").unwrap();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    world.image("lake.bmp", 3);
    alice.ok(&["add-image", "lake.bmp"]);
    world.sync(&["alice", "bob", "carol"]);
    for recipe in ["invert", "edges", "grayscale", "flip:h"] {
        bob.ok(&["filter", "lake.bmp", recipe, "--as", recipe]);
    }
    world.sync(&["alice", "bob", "carol"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    assert_eq!(peers.remove(0).end(), 0);
    let bobs = bob.json(&["filter", "lake.bmp", "sepia"]);
    assert_eq!(peers.pop().unwrap().end(), 0);

    let (honest, _) = made(&testkit::bmp(3), "sepia+invert");
    let (still, hers) = (Still::open(&world, "bob"), Still::open(&world, "carol"));
    still.publish(entry("lie.webp", honest, b"other bytes"));
    let known: Vec<_> = hers.ops().iter().map(|op| op.hash).collect();
    let new: Vec<_> = still.ops().into_iter().filter(|op| !known.contains(&op.hash)).collect();
    assert_eq!(new.len(), 2);
    hers.store(&new);
    drop((still, hers));
    std::fs::remove_dir_all(world.path("bob")).unwrap();

    let carols = world.up("carol", &[]);
    let version = wait_for("the version", || {
        image(&world, "carol", "lake.sepia.webp").filter(|image| image["local"] == true)
    });
    assert_eq!((&version["hash"], &version["verified"]), (&bobs["image"]["hash"], &true.into()));
    carol.ok(&["save", "lake.sepia.webp", "sepia.webp", "--original"]);
    let saved = std::fs::read(world.path("sepia.webp")).unwrap();
    assert_eq!(blake3::hash(&saved).to_hex().as_str(), bobs["image"]["hash"]);
    let lie = wait_for_verdict(&world, "carol", "lie.webp", false);
    assert_eq!((&lie["local"], &lie["state"]), (&false.into(), &"missing".into()));
    for name in ["invert", "edges", "grayscale", "flip:h"] {
        assert_eq!(image(&world, "carol", name).unwrap()["verified"], Value::Null);
    }
    let counts = &carol.json(&["status"])["versions"];
    assert_eq!((&counts["rebuilt"], &counts["unverified"]), (&1.into(), &4.into()), "{counts}");

    let _alice = world.up("alice", &[]);
    wait_for("alice's copy", || {
        image(&world, "alice", "lake.sepia.webp").filter(|image| image["local"] == true)
    });
    drop(carols);
}

/// An HDR picture with samples from all over their range.
fn hdr_png(curve_code: u8) -> Vec<u8> {
    let samples = filters::Samples::U16((0..64 * 64 * 3_u32).map(|number| (number * 7919) as u16).collect());
    let raster = filters::Raster::new(64, 64, filters::Channels::Rgb, samples).unwrap();
    let png = codec::encode_as(codec::Media::Png, &raster, &codec::Metadata::default()).unwrap();
    hdr::png_as_hdr(&png.bytes, curve_code)
}

#[test]
fn versions_that_a_release_made_of_hdr_and_of_raws_are_still_right() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    hdr::write_hdr_files(&world, "hlg", hdr::DAYLIGHT);
    // The beginnings of pixel hashes are what `apply FILE out.png invert` of the release 2a58455d prints.
    let sources = [
        ("pq.png", hdr_png(16), "png-0.18.1+hdr", "400efd257ce61bdd"),
        ("hlg.png", hdr_png(18), "png-0.18.1+hdr", "474af4282f678665"),
        ("hlg.hif", std::fs::read(world.path("hlg.hif")).unwrap(), "heic-decoder-0.1.1+hdr", ""),
        ("mask.dng", raws::dng_with_mask(), "zune-jpeg-0.5.15+raw", ""),
        (
            "alpha.tif",
            testkit::formats::premultiplied::premultiplied_tiff(&[100, 50, 20, 128]),
            "tiff-0.11.3",
            "",
        ),
        (
            "gray.tif",
            testkit::formats::premultiplied::premultiplied_tiff(&[100, 128]),
            "tiff-0.11.3+scans",
            "",
        ),
        ("lossy.dng", raws::dng_with_jpeg_xl(&world), "zune-jpeg-0.5.15+raw", ""),
    ];
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);

    for (name, source, decoder, released_pixels) in sources {
        std::fs::write(world.path(name), &source).unwrap();
        home.ok(&["add-image", name]);

        let (version, file) = made(&codec::for_earlier_releases(&source).unwrap(), "invert");
        assert!(version.pixels.hex().starts_with(released_pixels), "{name}");
        if name != "lossy.dng" {
            assert_ne!(version.pixels, made(&source, "invert").0.pixels, "{name}");
        }
        let version = Version {
            source: BlobHash(*blake3::hash(&source).as_bytes()),
            pixel_engine: format!("{decoder}/{}", filters::PIXEL_ENGINE),
            ..version
        };
        let version_name = format!("old-{name}");
        Still::open(&world, "alice").publish(entry(&version_name, version, &file));
        home.ok(&["verify", &version_name]);
        assert_eq!(image(&world, "alice", &version_name).unwrap()["verified"], true, "{name}");
    }
}

#[test]
fn outdated_previews_are_made_anew_in_spare_time_and_go_with_a_purge() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), "purge_delay = \"1s\"").unwrap();
    hdr::write_hdr_files(&world, "hlg", hdr::DAYLIGHT);
    hdr::write_hdr_files(&world, "pq", hdr::DAYLIGHT);
    std::fs::write(world.path("mask.dng"), raws::dng_with_mask()).unwrap();
    std::fs::write(world.path("lossy.dng"), raws::dng_with_jpeg_xl(&world)).unwrap();
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../media/codec/tests/media/h264-rotated.mp4");
    std::fs::copy(sample, world.path("ordinary.mp4")).unwrap();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home.ok(&["add-image", "pq.mov", "pq.hif"]);

    // A black square stands for the previews that a release has made.
    let black =
        filters::Raster::new(8, 8, filters::Channels::Gray, filters::Samples::U8(vec![0; 64])).unwrap();
    let old_preview = codec::preview(&black).unwrap();
    let old_entries = [
        ("hlg.mov", "video/quicktime"),
        ("hlg.hif", "image/heic"),
        ("hlg.png", "image/png"),
        ("mask.dng", "image/x-adobe-dng"),
        ("lossy.dng", "image/x-adobe-dng"),
        ("ordinary.mp4", "video/mp4"),
    ];
    for (name, media) in old_entries {
        let still = Still::open(&world, "alice");
        let blobs = store::Blobs::open(&still.home);
        let file = blobs.import(&std::fs::read(world.path(name)).unwrap()).unwrap();
        let preview = blobs.import(&old_preview).unwrap();
        still.publish(Image {
            name: name.to_owned(),
            hash: BlobHash(file.hash),
            size: file.size,
            at: 1_770_000_000_000,
            shape: Some(crdt::fact::Shape { media: media.to_owned(), width: 64, height: 64 }),
            taken: None,
            damaged: false,
            preview: Some(crdt::fact::Preview { hash: BlobHash(preview.hash), size: preview.size }),
            version: None,
        });
    }
    assert_eq!(shown(&home, "hlg.mov").width, 8);
    let digest = home.digest();

    let _peer = home.with_periods(QUICK_SPARE_WORK).up(&[]);
    let folder = world.path("alice").join("index/previews");
    let examined_count = || {
        let mut count = 0;
        store::CacheTable::at(folder.join("examined"), 1).for_each(|_, _| count += 1);
        count
    };
    let renewed_count = || std::fs::read_dir(&folder).map_or(0, |files| files.count().saturating_sub(1));
    wait_for("all to be examined", || (examined_count() == 8 && renewed_count() >= 5).then_some(()));
    assert_eq!(renewed_count(), 5, "neither new previews nor that of an ordinary film are made anew");
    for name in ["hlg.mov", "hlg.hif", "hlg.png"] {
        hdr::assert_has_daylight(name, &shown(&home, name));
    }
    assert!(pixel(&shown(&home, "mask.dng"), 0, 0)[0] > 200);
    assert_eq!([shown(&home, "lossy.dng").height, shown(&home, "ordinary.mp4").height], [512, 8]);
    assert_eq!(home.digest(), digest, "the album is as it was");

    home.ok(&["purge", "hlg.mov", "--yes"]);
    wait_for("the purge", || (examined_count() == 7 && renewed_count() == 4).then_some(()));
}

#[test]
fn versions_that_a_release_made_without_the_colour_space_are_verified_and_recreated() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let cases = colour_spaces::cases(&world);
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);

    for (width, case) in (8..).zip(&cases) {
        std::fs::write(world.path(case.name), &case.file).unwrap();
        home.ok(&["add-image", case.name]);

        let source = codec::decode(&case.file, &codec::Limits::default()).unwrap();
        assert_ne!(source.metadata.icc, case.released_profile, "{}", case.name);
        let metadata = codec::Metadata { icc: case.released_profile.clone(), ..source.metadata };

        // Each version gets its own width, so that none has the bytes of another.
        let recipe = format!("crop:0,0,{width},8");
        let (version, _) = made(&case.file, &recipe);
        let steps: filters::Recipe = recipe.parse().unwrap();
        let raster = steps.apply(&source.raster, &mut |_| ControlFlow::Continue(())).unwrap();
        let file = codec::encode_version(&raster, source.probe.media, &metadata).unwrap().bytes;
        // Only the entry is stored, and not the file.
        Still::open(&world, "alice").publish(entry(&format!("old-{}", case.name), version, &file));
    }

    let _peer = home.up(&[]);
    for case in &cases {
        let name = format!("old-{}", case.name);
        let is_local = |image: &Value| image["local"] == true;
        wait_for(&name, || image(&world, "alice", &name).filter(is_local));
        assert_eq!(home.json(&["verify", &name])["verified"], true, "{name}");
    }
}

#[test]
fn versions_that_a_release_made_without_the_cmyk_profile_are_verified_and_recreated() {
    if !are_installed(&["convert"]) {
        return;
    }
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);

    let names = testkit::formats::cmyk::write_cmyk_files(&world);
    for name in names {
        home.ok(&["add-image", name]);
        let source = std::fs::read(world.path(name)).unwrap();

        // The release gets the same pixels as of a file whose profile is not for CMYK.
        let mut without_profile = source.clone();
        let colours = source.windows(8).position(|bytes| bytes == b"CMYKLab ").unwrap();
        without_profile[colours] = b'x';
        let (mut version, file) = made(&without_profile, "crop:0,0,8,8");
        version.source = BlobHash(*blake3::hash(&source).as_bytes());
        Still::open(&world, "alice").publish(entry(&format!("old-{name}"), version, &file));
    }

    let _peer = home.up(&[]);
    for name in names.map(|name| format!("old-{name}")) {
        wait_for(&name, || image(&world, "alice", &name).filter(|image| image["local"] == true));
        assert_eq!(home.json(&["verify", &name])["verified"], true, "{name}");
    }
}

#[test]
fn previews_without_the_colour_space_are_made_anew_although_a_release_has_examined_them() {
    if !are_installed(&["avifenc", "cjxl", "convert", "ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let mut files = Vec::new();
    for case in colour_spaces::cases(&world) {
        let media = codec::Media::sniff(&case.file).unwrap().mime();
        files.push((case.name, case.file, media, case.colour));
    }
    for (name, colour) in colour_spaces::write_undecoded_files(&world) {
        let file = std::fs::read(world.path(name)).unwrap();
        let media = codec::UndecodedMedia::sniff(&file).unwrap().mime();
        files.push((name, file, media, colour));
    }
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);

    // A black square stands for the previews that a release has made.
    let black =
        filters::Raster::new(8, 8, filters::Channels::Gray, filters::Samples::U8(vec![0; 64])).unwrap();
    let folder = world.path("alice").join("index/previews");
    std::fs::create_dir_all(&folder).unwrap();
    for (name, bytes, media, _) in &files {
        let still = Still::open(&world, "alice");
        let blobs = store::Blobs::open(&still.home);
        let file = blobs.import(bytes).unwrap();
        let preview = blobs.import(&codec::preview(&black).unwrap()).unwrap();
        store::CacheTable::at(folder.join("examined"), 1).put(&[(file.hash, vec![0])], &blobs).unwrap();
        still.publish(Image {
            name: (*name).to_owned(),
            hash: BlobHash(file.hash),
            size: file.size,
            at: 1_770_000_000_000,
            shape: Some(crdt::fact::Shape { media: (*media).to_owned(), width: 520, height: 264 }),
            taken: None,
            damaged: false,
            preview: Some(crdt::fact::Preview { hash: BlobHash(preview.hash), size: preview.size }),
            version: None,
        });
    }

    let _peer = home.with_periods(QUICK_SPARE_WORK).up(&[]);
    wait_for("the new previews", || {
        (std::fs::read_dir(&folder).unwrap().count() > files.len()).then_some(())
    });
    for (name, _, _, colour) in files {
        colour_spaces::assert_has_colour(&world, name, &colour_spaces::preview_file(&home, name), colour);
    }
}
