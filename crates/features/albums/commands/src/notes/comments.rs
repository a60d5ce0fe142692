//! `comments`: shows the comments on an image, or removes one.
//!
//! Effects of `comments`: none.

use node::images::view::{CommentEntry, comment_entries};

use commands_core::prelude::*;
use commands_core::selection::entries::word_lines;
use commands_core::selection::select::parse_count;

/// Show the comments on an image
///
/// The oldest comment comes first, and each comment has a number. You can remove your own comments. A curator can also
/// remove those of other members.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype comments sunset.jpg --remove 2
  /comments sunset.jpg")]
pub struct Comments {
    /// Name of the image
    pub name: String,
    /// Remove the comment with this number
    #[arg(long, value_name = "N", value_parser = parse_count)]
    pub remove: Option<usize>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CommentList {
    pub album: String,
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// The oldest first.
    pub comments: Vec<CommentEntry>,
    /// The comment that the command removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed: Option<CommentEntry>,
    /// Id of the command, hex, if it wrote something.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
}

impl Command for Comments {
    const NAME: &str = "comments";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(ReadsFacts);

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("comments", |page| {
        Ok(Comments { name: page.one_image()?, remove: page.get("remove")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = CommentList;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        if self.remove.is_some() {
            return None;
        }
        Some(TypedNames::new([&mut self.name]))
    }

    fn only_looks(&self) -> bool {
        self.remove.is_none()
    }

    fn changes(&self) -> bool {
        self.remove.is_some()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let find = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            Ok::<_, Failure>((album.id(), image_named(album, &self.name)?, self))
        };
        let (album, view, this) = call.node.read_snapshot(find).await??;
        let (list, edit) = call.node.with(move |node| this.list_and_remove(node, album, view)).await??;
        let id = stored_command(edit).await?.map(|command| command.hex());
        Ok(CommentList { id, ..list })
    }
}

impl Typed for Comments {
    arguments_are!([One(Image)]);
    asks_as_typed!();
}

impl Comments {
    fn list_and_remove(
        self,
        node: &mut Node,
        id: AlbumId,
        view: crdt::ImageView,
    ) -> Result<(CommentList, Option<PlannedWrite>)> {
        let (album, file) = (album_here(node, id)?, view.image.hash);
        let comments = comment_entries(node, album, &file);
        let mut list = CommentList {
            album: album.name().to_owned(),
            name: view.name,
            hash: file.into(),
            comments,
            removed: None,
            id: None,
        };
        let Some(number) = self.remove else { return Ok((list, None)) };
        let index = number.wrapping_sub(1);
        let Some(comment) = album.comments(&file).into_iter().nth(index) else {
            let message = format!("{:?} has no comment {number}", list.name);
            return Err(Failure::new(
                Code::NotFound,
                message,
                format!("\0/comments {} numbers them", as_argument(&list.name)),
            ));
        };
        rights::require_role(
            node,
            album,
            if Some(comment.user) == node.user() { Role::Viewer } else { Role::Curator },
        )?;
        list.removed = Some(list.comments.remove(index));
        Ok((list, write_edit_by(node, Origin::Person, id, Vec::new(), vec![comment.id])?))
    }
}

/// Comments with their numbers, authors and times; the text of each stands below, whole.
pub(crate) fn comment_lines(comments: &[CommentEntry], indent: &str, paint: Paint) -> String {
    let block = |(number, comment): (usize, &CommentEntry)| {
        let time = shorten(&terminal::time::date_and_time(&comment.at), 24);
        let readers = if comment.is_answer { ", to guests too" } else { "" };
        let user = shorten(&comment.user, USER_NAME_COLUMNS);
        let head = paint.dim(&format!("{number}. {user} {time}{readers}"));
        let lines = word_lines(&comment.text).map(|line| format!("{indent}   {line}\n"));
        format!("{indent}{head}\n{}", lines.collect::<String>())
    };
    (1..).zip(comments).map(block).collect()
}

impl Show for CommentList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album name hash comments removed id"))
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let name = shorten(&self.name, IMAGE_NAME_COLUMNS);
        if let Some(CommentEntry { user, text, .. }) = &self.removed {
            let (album, user, text) =
                (clean(&self.album), shorten(user, USER_NAME_COLUMNS), shorten(text, 60));
            return format!("{album}: removed what {user} said about {name}: \"{text}\"\n").into();
        }
        if self.comments.is_empty() {
            let next = Some(format!("\0/comment {} TEXT", as_argument(&self.name)));
            return Page { notes: format!("{name} has no comments yet\n"), next, ..Page::default() };
        }
        comment_lines(&self.comments, "", paint).into()
    }
}
