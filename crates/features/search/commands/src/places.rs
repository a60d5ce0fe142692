//! `places`: lists where the photos of an album were taken.
//!
//! Effects of `places`: none.

use search_index::places;

use crate::selecting::read_atlas;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, Meant};
use commands_core::selection::entries::heads;

/// List the towns where photos were taken
///
/// The towns are looked up from the GPS locations in the files, without using the network. Photos that were added with
/// --strip-gps have no location. A photo counts once, together with its RAW file, its Live Photo video and its versions.
/// For a location that is far from any town, the region is shown.
///
/// The data is from GeoNames (CC BY 4.0), Natural Earth and the OpenStreetMap contributors (ODbL).
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype places --json
  /places")]
pub struct Places {
    #[command(flatten)]
    #[serde(skip)]
    pub all: AllAlbumsFlag,
}

impl Typed for Places {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.all.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlaceList {
    pub album: String,
    /// Those with the most images first.
    pub places: Vec<PlaceCount>,
    /// Number of files whose position is not known yet: they are not here, and no member has told it.
    pub waiting: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlaceCount {
    pub town: String,
    pub country: String,
    /// Of the town, in degrees.
    pub latitude: f64,
    pub longitude: f64,
    pub images: u64,
}

impl Command for Places {
    const NAME: &str = "places";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfAlbum;
    type Reply = PlaceList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album).await?;
        let album = meant.read(call.node, |shelf| Ok(shelf.name())).await?;
        let (atlas, waiting) = read_atlas(call.node, &meant, call.progress).await?;
        let count = |it: places::PlaceCount| PlaceCount {
            town: it.place.town,
            country: it.place.country,
            latitude: it.position.latitude(),
            longitude: it.position.longitude(),
            images: it.images as u64,
        };
        let places = blocking(move || atlas.places()).await.into_iter().map(count).collect();
        Ok(PlaceList { album, places, waiting })
    }
}

impl Show for PlaceList {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes = match self.waiting {
            0 => String::new(),
            n => format!(
                "not known yet for {}: a member who has the originals has to be online\n",
                human::count(n, "file", "files")
            ),
        };
        let Some(first) = self.places.first() else {
            notes.insert_str(0, &format!("no photo in {} tells where it was taken\n", clean(&self.album)));
            return Page { notes, ..Page::default() };
        };
        let row = |it: &PlaceCount| {
            vec![
                left(shorten(&it.town, 40)),
                left(shorten(&it.country, 40)),
                right(human::group_digits(it.images)),
            ]
        };
        let mut rows = vec![heads(paint, [left("town"), left("country"), right("files")])];
        rows.extend(self.places.iter().map(row));
        let next = format!(
            "\0/getImages --place {}{}",
            quote_if_needed(&first.town),
            AllAlbumsFlag::for_hint(&self.album)
        );
        Page { out: lay_out_rows("", &rows), notes, next: Some(next) }
    }
}
