//! `get-metadata`: shows members and images with everything that is known about them.
//!
//! Effects of `get-metadata`: none.

use commands_core::selection::entries::taken_text;
use node::images::view::describe;

use crate::albums::about::AboutAlbum;
use commands_core::changes::moment::{Moment, read_album_at};
use commands_core::prelude::*;
use commands_core::selection::entries::{ListPart, hold_note, rating_text, remarks};
use commands_core::selection::select::SelectFlags;
use search_index::camera_facts;
use search_index::camera_facts::PlaceAndCamera;

/// Lines that one image takes on the screen at most.
const LINES_PER_IMAGE: usize = 6;

/// Show the members, and all metadata of each image
///
/// For each image, the command shows its size and format, and who added it and when. It shows when, where and with which
/// camera the image was taken, and its rating, caption, tags and comments. For a version, it also shows the source. /help
/// getImages explains the flags that select images.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype get-metadata --json
  /getMetadata
  /getMetadata --name 'IMG*' --by bob")]
pub struct GetMetadata {
    /// Names or patterns such as 'IMG*' (default: all images)
    #[arg(value_name = "NAME")]
    // The request has them in `select`.
    #[serde(skip)]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
    /// Show the album as it was at a change's ID, a dot or a time, or as a member has it (see /diff)
    #[arg(long, value_name = "MOMENT")]
    pub at: Option<Moment>,
}

impl Typed for GetMetadata {
    arguments_are!([Any(Image)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.select.typed_names = std::mem::take(&mut self.names);
        Ok(DoorTask::Ask(self.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Metadata {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub owner: String,
    #[serde(flatten)]
    pub about: AboutAlbum,
    pub members: Vec<MemberEntry>,
    /// This field and the following ones are as in `get-images`.
    pub images: Vec<DescribedImage>,
    pub total: u64,
    pub offset: u64,
    pub in_album: u64,
    pub held: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DescribedImage {
    #[serde(flatten)]
    pub image: ImageEntry,
    #[serde(flatten)]
    pub facts: PlaceAndCamera,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberEntry {
    pub user: String,
    pub role: String,
    /// Whether one of their devices is connected with this node; for this user always true.
    pub online: bool,
}

impl Command for GetMetadata {
    const NAME: &str = "get-metadata";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFiles);

    selects_by!(select);
    completes_names_in!(select.typed_names);

    type Scope = OfAlbum;
    type Reply = Metadata;

    fn lay_out(&mut self, layout: Layout) {
        let images_per_page = layout.lines_per_page.map(|lines| (lines / LINES_PER_IMAGE).max(1));
        self.select.limit_to_page(images_per_page);
    }

    fn next_page(&self, page: &Metadata) -> Option<Self> {
        let select = self.select.next_page(page.images.len(), page.total)?;

        Some(Self { select, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (label, at) = (call.album.clone(), self.at.clone());
        if at.is_some() {
            super::get_images::refuse_for_the_past(label.as_deref(), &self.select)?;
        }

        let read_metadata = move |node: &Snapshot, album: &Album| {
            let mut selected = self.select.find(node, album)?;
            let mut images = selected.take_entries(node, album);
            images.iter_mut().for_each(|image| describe(node, album, image));
            let me = node.user();
            let members = album.members().filter(|member| member.is_listed());
            let members = members.map(|member| MemberEntry {
                user: node.name_of(&member.user),
                role: rights::known_role(node, album, member.user).to_string(),
                online: Some(member.user) == me || node.engine.is_online(&album.id(), &member.user),
            });
            let owner = album.owner().map(|owner| node.name_of(&owner));
            let metadata = Metadata {
                album: album.name().to_owned(),
                album_id: album.id().into(),
                owner: owner.unwrap_or_default(),
                about: AboutAlbum::of(album),
                members: members.collect(),
                images: Vec::new(),
                total: selected.total,
                offset: selected.offset,
                in_album: self.select.count_in(album),
                held: album.held_images(),
            };
            Ok::<_, Failure>((metadata, album.id(), images))
        };
        let (metadata, album, images) = read_album_at(call.node, label, at, read_metadata).await?;
        let facts = camera_facts::read(call.node, album, &images, call.progress).await;
        let images = images.into_iter().zip(facts).map(|(image, facts)| DescribedImage { image, facts });
        Ok(Metadata { images: images.collect(), ..metadata })
    }
}

impl Show for Metadata {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let (album, owner) = (paint.bold(&clean(&self.album)), clean(&self.owner));
        let id = paint.dim(&clean(&self.album_id.hex()));
        let members = human::count(self.members.len() as u64, "member", "members");
        let row = |member: &MemberEntry| {
            let state = if member.online { "online" } else { "offline" };
            vec![
                left(shorten(&member.user, USER_NAME_COLUMNS)),
                left(&member.role),
                left(state).paint(|t| paint.dim(t)),
            ]
        };
        let member_table = lay_out_rows("  ", &self.members.iter().map(row).collect::<Vec<_>>());
        let shown_count = self.images.len() as u64;
        let all_images = human::files(self.in_album);
        let heading = if shown_count == self.in_album {
            all_images
        } else {
            format!("{} of {all_images}", human::group_digits(shown_count))
        };
        let about = self.about.lines();
        let mut out = format!("{album}  of {owner}  {id}\n{about}\n{members}\n{member_table}\n{heading}\n");
        out.extend(self.images.iter().map(|image| image_block(image, paint)));
        let Self { offset, total, in_album, .. } = *self;
        let part = ListPart { album: &self.album, shown_count, offset, total, in_album, photos: None };
        // The heading says already if the album has no images. The step that `note_and_next` suggests is left out, since it is about
        // `/getImages`. The next page does not depend on it: see `GetMetadata::next_page`.
        let note = if in_album == 0 { String::new() } else { part.note_and_next().0 };
        Page { out, notes: note + &hold_note(self.held), next: None }
    }
}

/// All that is known about an image, in several lines.
fn image_block(DescribedImage { image, facts }: &DescribedImage, paint: Paint) -> String {
    let mut properties = vec![human::bytes(image.size)];
    if let (Some(width), Some(height)) = (image.width, image.height) {
        properties.push(format!("{width}×{height}"));
    }
    let media = image.media.as_deref();
    properties.push(shorten(media.unwrap_or("kind not known yet"), 40));
    properties.push(match image.rating.count {
        0 => "not rated".to_owned(),
        _ => format!("rating {}", rating_text(&image.rating)),
    });
    let author = shorten(&image.author, USER_NAME_COLUMNS);
    let added = shorten(&terminal::time::date_and_time(&image.added), 24);
    let mut lines = vec![properties.join("  "), format!("added by {author} {added}")];
    let when = image.taken.as_ref().map(|taken| format!(" {}", shorten(&taken_text(taken), 30)));
    let place = facts.place.as_ref().map(|place| format!(" in {}", shorten(&place.to_string(), 80)));
    let camera = facts.camera.as_ref().map(|camera| format!(" with {}", shorten(camera, 64)));
    let taken: String = [when, place, camera].into_iter().flatten().collect();
    if !taken.is_empty() {
        lines.push(format!("taken{taken}"));
    }
    lines.extend(image.caption.iter().flatten().map(|caption| format!("\"{}\"", shorten(caption, 200))));
    if let Some(tags @ [_, ..]) = image.tags.as_deref() {
        lines.push(format!("tags {}", human::list_names(tags, 10)));
    }
    if let Some(comments @ [_, ..]) = image.comments.as_deref() {
        lines.push(human::count(comments.len() as u64, "comment", "comments"));
    }
    lines.extend(Some(remarks(image)).filter(|remarks| !remarks.is_empty()));
    lines.push(format!("blake3 {}", clean(&image.hash.hex())));
    let mut out = format!("  {}\n", paint.bold(&shorten(&image.name, 70)));
    out.extend(lines.iter().map(|line| format!("    {line}\n")));
    out
}
