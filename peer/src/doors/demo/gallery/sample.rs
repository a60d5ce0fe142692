//! The sample album of `calotype demo --gallery`: who adds which photo, and what the three say of them.

use std::path::{Path, PathBuf};

use cli::api::Command as _;
use codec::Limits;
use rayon::prelude::*;

use super::super::world::World;
use super::super::{pictures, samples};
use cli::api::{
    AddUser, Caption, Code, Comment, CreateAlbum, DescribeAlbum, EnterAlbum, Failure, Filter, RateImage,
    Request, Result, Say, SelectFlags, SetCover, SetPlace, Tag,
};
use cli::host::run_blocking;

pub(crate) const ALBUM: &str = "Journeys";
/// Places in [`World::all`].
const ALICE: usize = 0;
const BOB: usize = 1;
const CAROL: usize = 2;
/// In place of a day: today's, some years ago, for "on this day".
const THIS_DAY: &str = "";

struct Photo {
    /// The name of its sample.
    sample: &'static str,
    /// When it was taken, as `20250614` and `183000`.
    day: &'static str,
    time: &'static str,
    added_by: usize,
    /// Of alice, bob and carol; 0 for none.
    stars: [u8; 3],
    tag: &'static str,
    caption: &'static str,
}

macro_rules! photos {
    ($($file:literal $day:expr, $time:literal $added_by:ident $stars:tt $tag:literal $caption:literal;)*) => {
        [$(Photo {
            sample: concat!($file, ".webp"),
            day: $day, time: $time, added_by: $added_by, stars: $stars, tag: $tag, caption: $caption,
        }),*]
    };
}

/// The newest first.
const PHOTOS: [Photo; 17] = photos! {
    "lake-sherburne" "20250614", "183000" ALICE [5, 5, 4] "mountains" "The lake, after nine hours on foot";
    "perched-osprey" "20250614", "151200" BOB [0, 4, 0] "animals" "";
    "dragonfly-on-lavender" "20250614", "114500" CAROL [4, 0, 5] "flowers" "";
    "kitten-on-lawn" "20250614", "091000" CAROL [5, 5, 5] "animals" "The kitten came to breakfast every day";
    "singaporean-cityscape" "20241103", "191500" BOB [0, 0, 0] "cities" "";
    "orange-hallway" "20241103", "140500" ALICE [5, 4, 0] "cities" "";
    "tea-gardens" "20241103", "073000" ALICE [0, 0, 0] "mountains" "Tea as far as we could see";
    "extreme-desert-hike" "20240317", "171000" BOB [5, 5, 0] "mountains" "One more dune, they said";
    "the-spices-of-life" "20240317", "103000" CAROL [0, 0, 4] "food" "";
    "canyon-wren" "20240317", "080500" BOB [0, 0, 0] "animals" "";
    "roman-colosseum" "20230922", "164000" ALICE [4, 0, 0] "cities" "";
    "casa-mila" "20230922", "120000" CAROL [0, 5, 4] "cities" "Look up";
    "solaris-grapes" "20230922", "094500" ALICE [0, 0, 0] "food" "";
    "beacon-street-sunset" THIS_DAY, "174500" BOB [4, 4, 0] "cities" "From the roof, on the first evening";
    "oakland-zoo-otters" "20190511", "143000" ALICE [0, 0, 5] "animals" "";
    "blue-periwinkle" "20190511", "110000" CAROL [0, 0, 0] "flowers" "";
    "high-trestle-trail" "20190510", "213000" BOB [0, 3, 0] "" "";
};
/// Latitude and longitude, and which of [`PHOTOS`] the map shows there.
const PLACES: [(&str, &[usize]); 9] = [
    ("48.820,-113.580", &[0, 1, 2, 3]),
    ("1.287,103.854", &[4, 5]),
    ("4.470,101.380", &[6]),
    ("31.100,-4.010", &[7, 8, 9]),
    ("41.890,12.492", &[10]),
    ("41.395,2.162", &[11, 12]),
    ("42.355,-71.075", &[13]),
    ("37.751,-122.147", &[14, 15]),
    ("41.868,-93.869", &[16]),
];
/// Who, on which of [`PHOTOS`], and what.
const COMMENTS: [(usize, usize, &str); 4] = [
    (BOB, 0, "Worth every blister."),
    (CAROL, 0, "This one goes on my wall."),
    (ALICE, 3, "We should have taken her home."),
    (CAROL, 7, "Which of the dots am I?"),
];
/// Who, of which of [`PHOTOS`], and by which recipe.
const VERSIONS: [(usize, usize, &str); 3] =
    [(BOB, 0, "oil:4"), (CAROL, 5, "grayscale+vignette:40"), (ALICE, 10, "sepia")];
/// Which of [`PHOTOS`] the second album has too.
const IN_CALENDAR: [usize; 3] = [3, 7, 10];
const CHAT: [(usize, &str); 3] = [
    (ALICE, "June is in. Did I miss anything?"),
    (BOB, "I made a painting of the lake, have a look"),
    (CAROL, "Stars, please: the best twelve go into the calendar"),
];

/// Writes the sample's photos into `dir`, unless the user has brought their `own`. Returns the files for the album.
pub(crate) async fn write_photos(dir: PathBuf, own: Vec<PathBuf>) -> Result<Vec<PathBuf>> {
    if !own.is_empty() {
        return Ok(own);
    }
    run_blocking(move || PHOTOS.par_iter().map(|photo| photo.write(&dir)).collect()).await?
}

/// Makes the album of these files, and a small second one. Returns when all three have everything.
pub(crate) async fn fill(world: &mut World, files: Vec<PathBuf>) -> Result<()> {
    let (peers, has_own_photos) = (world.all()?, !world.photos.is_empty());
    share(world, CAROL, "Calendar", "Next year's, for the kitchen").await?;
    if !has_own_photos {
        peers[CAROL].add_all(IN_CALENDAR.map(|photo| files[photo].clone()).into()).await?;
    }
    share(world, ALICE, ALBUM, "Wherever the three of us went").await?;
    if has_own_photos {
        peers[ALICE].add_all(files.clone()).await?;
    }
    for (member, peer) in peers.iter().enumerate().filter(|_| !has_own_photos) {
        let own = PHOTOS.iter().zip(&files).filter(|(photo, _)| photo.added_by == member);
        peer.add_all(own.map(|(_, file)| file.clone()).collect()).await?;
    }
    world.cast.settle().await?;

    let names: Vec<String> =
        files.iter().filter_map(|file| Some(file.file_name()?.to_string_lossy().into_owned())).collect();
    if !has_own_photos {
        for (member, request) in remarks(&names) {
            world.all()?[member].ask(request).await?;
        }
    }
    for (member, text) in CHAT.into_iter().filter(|_| !has_own_photos) {
        world.all()?[member].ask(Say::new(None, text)).await?;
        // The next line answers this one.
        world.cast.settle().await?;
    }
    Ok(())
}

/// Makes an album that all three have entered.
async fn share(world: &World, owner: usize, name: &str, description: &str) -> Result<()> {
    let owner = world.all()?[owner];
    owner.ask(CreateAlbum::new(name)).await?;
    owner.ask(DescribeAlbum { text: Some(description.into()) }.in_current_album()).await?;
    for peer in world.all()?.into_iter().filter(|peer| peer.name != owner.name) {
        owner.ask(AddUser::new(peer.name.clone()).in_current_album()).await?;
        peer.ask(EnterAlbum::new(name)).await?;
    }
    Ok(())
}

/// Who sends which request about the photos, which have these names.
fn remarks(names: &[String]) -> Vec<(usize, Request)> {
    let mut requests = vec![(ALICE, SetCover { name: Some(names[0].clone()) }.in_current_album().into())];
    let (select, stacks) = (SelectFlags::default, Default::default());
    for (photo, name) in PHOTOS.iter().zip(names) {
        if !photo.tag.is_empty() {
            let (word, names) = (photo.tag.into(), vec![name.clone()]);
            requests.push((
                photo.added_by,
                Tag { word, names, albums: Default::default(), select: select(), stacks }
                    .in_current_album()
                    .into(),
            ));
        }
        if !photo.caption.is_empty() {
            let words = vec![name.clone(), photo.caption.into()];
            let caption = Caption {
                words,
                clear: false,
                albums: Default::default(),
                replaces_unasked: true,
                select: select(),
                stacks,
            }
            .in_current_album();
            requests.push((photo.added_by, caption.into()));
        }
        let ratings = photo.stars.into_iter().enumerate().filter(|(_, stars)| *stars > 0);
        requests.extend(ratings.map(|(member, stars)| {
            (member, RateImage::new(name.clone(), Some(stars)).in_current_album().into())
        }));
    }
    for (position, photos) in PLACES {
        let names = photos.iter().map(|photo| names[*photo].clone()).collect();
        let to = Some(position.to_owned());
        requests.push((
            ALICE,
            SetPlace { names, to, select: select(), stacks, ..SetPlace::default() }.in_current_album().into(),
        ));
    }
    for (member, photo, recipe) in VERSIONS {
        let (name, recipe) = (names[photo].clone(), recipe.into());
        requests.push((member, Filter { name, recipe, ..Filter::default() }.in_current_album().into()));
    }
    for (member, photo, text) in COMMENTS {
        let words = vec![names[photo].clone(), text.into()];
        requests.push((member, Comment { words, select: select(), to_link: None }.in_current_album().into()));
    }
    requests
}

impl Photo {
    /// Writes it as a JPEG with a name as phones give it, which tells its date.
    fn write(&self, dir: &Path) -> Result<PathBuf> {
        let day = if self.day == THIS_DAY { this_day_of_2020() } else { self.day.to_owned() };
        let path = dir.join(format!("IMG_{day}_{}.jpg", self.time));
        let decoded = codec::decode(samples::named(self.sample).unwrap_or_default(), &Limits::default())
            .map_err(|error| {
                Failure::new(Code::Internal, format!("a sample photo: {error}"), "please report this")
            })?;
        pictures::write(&path, &pictures::jpeg(&decoded.raster)?)?;
        Ok(path)
    }
}

/// That leap year has every day.
fn this_day_of_2020() -> String {
    let today = terminal::time::date(&node::run::rfc3339(node::run::clock_ms()));
    format!("2020{}", today.get(5..).unwrap_or_default().replace('-', ""))
}
