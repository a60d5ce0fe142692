//! `set-date`: mends when images were taken.
//!
//! Effects of `set-date`: none.

use crdt::ImageView;
use crdt::note::{Field, RoughDate};
use jiff::civil::DateTime;
use jiff::{SignedDuration, Span};
use node::photos::library_with;
use node::stacks::Reach;
use serde_json::json;

use crate::notes::in_sight::InSight;
use crate::notes::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};
use commands_core::selection::typed_dates::{first_moment, parse_date};

/// Length of `YYYY-MM-DD`.
const DAY_LENGTH: usize = 10;

/// Correct the date on which photos were taken
///
/// --to sets the date, for example of a scan. It may be only a decade, a year or a month. If you give a day without a time,
/// each image keeps its time of day. --shift corrects the dates from a camera whose clock was wrong. --align works that shift out: name
/// one of the selected photos, and then a photo of another camera that shows the same moment.
///
/// The stored files do not change. Saved files and sidecars get the new dates.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(group = clap::ArgGroup::new("change").required(true).args(["to", "shift", "align", "clear"]))]
#[command(after_help = "Example:
  calotype set-date --by bob --taken 2024-07 --shift -7h
  /setDate --by ben --align IMG_0007.JPG DSC_0012.JPG
  /setDate 'scan_*' --to 1974-08-17")]
pub struct SetDate {
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    /// The date: 1970s, 1974, 1974-08, 1974-08-17 or '1974-08-17 18:30'
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    pub to: Option<String>,
    /// Shift the dates by this amount: -7h, 30m, '1d 2h', 2mo, -1y
    #[arg(long, value_name = "TIME", value_parser = check_shift, allow_hyphen_values = true)]
    pub shift: Option<String>,
    /// Shift the dates so that the first of these images gets the time of the second
    #[arg(long, value_names = ["IMAGE", "IMAGE"], num_args = 2, action = clap::ArgAction::Set)]
    #[arg(conflicts_with = "all_albums")]
    pub align: Vec<String>,
    /// Use the dates that are stored in the files again
    #[arg(long)]
    pub clear: bool,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
    /// The photos whose albums disagree. Each of these albums then has what the user meant.
    #[arg(skip)]
    pub in_sight: InSight,
    /// The time from which a shift by months is measured, if photos of other albums are shifted too. Otherwise it is the earliest photo's.
    #[arg(skip)]
    pub shift_from: Option<String>,
}

impl Typed for SetDate {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Self { ..self }.in_album(self.albums.label(context)).into()))
    }
}

fn parse_shift(text: &str) -> Result<Span, String> {
    text.trim()
        .parse()
        .map_err(|_| "write a time with its unit, such as -7h, 30m, '1d 2h', 2mo or -1y".to_owned())
}

fn check_shift(text: &str) -> Result<String, String> {
    parse_shift(text).map(|_| text.to_owned())
}

impl Command for SetDate {
    const NAME: &str = "set-date";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);

    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("set-date", |page| {
        let (to, shift, clear): (Option<_>, Option<_>, _) =
            (page.get("to")?, page.get("shift")?, page.get("clear")?);
        if [to.is_some(), shift.is_some(), clear].iter().filter(|is_given| **is_given).count() != 1 {
            return Err(Failure::new(Code::Usage, "a date or a shift is needed", "give one of them"));
        }

        let (album, select, in_sight) = (page.album()?, page.select()?, page.get("in_sight")?);
        let shift_from = page.get("shift_from")?;
        Ok(SetDate { to, shift, clear, select, in_sight, shift_from, ..SetDate::default() }
            .in_album(album)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(self.names.iter_mut().chain(&mut self.align)))
    }

    fn for_photos(&self) -> Option<ForPhotos> {
        let which = ImageChoice { names: self.names.clone(), select: self.stacks.apply(self.select.clone()) };
        let fields = json!({"to": self.to, "shift": self.shift, "clear": self.clear});
        Some(ForPhotos { command: "set-date", fields, which })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // clap has checked these, but anything can be written to the socket.
        let refusal = |hint: String| {
            Failure::new(Code::Usage, "the date cannot be read", hint).because(Reason::UnreadableDate)
        };
        let to = self.to.as_deref().map(parse_date).transpose().map_err(refusal)?;
        let shift = self.shift.as_deref().map(parse_shift).transpose().map_err(refusal)?;
        let which = ImageChoice { names: self.names, select: self.stacks.apply(self.select) };
        let which = which.refuse_if_empty("\0/setDate scan.jpg --to 1974-08-17")?;
        write_notes(call.node, call.album, Field::Taken, move |node, album, plan| {
            let stacks = which.select.stacks_that_count(node, album);
            let mut views = which.find_chosen(node, album)?;
            // A film without a date, or with one in UTC, is selected by that of its photo.
            if which.select.taken.is_some() {
                views.retain(|view| {
                    stacks.photo_of_pair(&view.image.hash).is_none_or(|it| it == view.image.hash)
                });
            }
            let views = which.select.add_stacked(node, album, views, Reach::Beneath);
            let shift = match &self.align[..] {
                [moved, fixed] => Some(shift_to_align(album, &views, moved, fixed)?),
                [] => {
                    let dates = views.iter().filter_map(|view| exact_time(view.image.taken.as_deref()));
                    let from = exact_time(self.shift_from.as_deref()).or_else(|| dates.min());
                    shift.map(|shift| as_duration(shift, from)).transpose()?
                }
                _ => return Err(refusal("--align takes two images".to_owned())),
            };
            let library = library_with(node, album);
            let times: BTreeMap<_, _> =
                views.iter().map(|it| (it.image.hash, it.image.taken.as_deref())).collect();
            for view in &views {
                // The files of a pair stay one only if they get one time of day.
                let photo = stacks.photo_of_pair(&view.image.hash).filter(|_| to.is_some());
                let taken =
                    photo.and_then(|it| times.get(&it).copied()).unwrap_or(view.image.taken.as_deref());
                let seen = self.in_sight.photo_of(&stacks, view.image.hash).map(|(_, seen)| seen);
                let taken = seen.map_or(taken, |seen| seen.taken.as_deref());

                let time = match (&to, shift, exact_time(taken)) {
                    (Some(day), _, Some(was)) if day.len() == DAY_LENGTH => {
                        Some(format!("{day}T{}", was.time()))
                    }
                    (Some(date), ..) => {
                        Some(RoughDate::parse(date).map_or_else(|| first_moment(date), RoughDate::to_taken))
                    }
                    (None, Some(shift), Some(was)) => Some(shifted(was, shift, &view.name)?),
                    (None, Some(_), None) => {
                        plan.reply.undated.push(view.name.clone());
                        continue;
                    }
                    (None, None, _) => None,
                };

                plan.set_detail(&library, album, view, time);
            }
            Ok(())
        })
        .await
    }
}

/// `None` if there is no date, or only a rough one.
fn exact_time(taken: Option<&str>) -> Option<DateTime> {
    taken.filter(|taken| RoughDate::of(taken).is_none())?.parse().ok()
}

/// A clock is wrong by one duration, while months differ in length. So the shift is measured once, and the photos keep their distances.
fn as_duration(shift: Span, from: Option<DateTime>) -> Result<SignedDuration> {
    let Some(from) = from else { return Ok(SignedDuration::ZERO) };
    let to = from.checked_add(shift).map_err(|_| out_of_range("the photos"))?;
    Ok(to.duration_since(from))
}

/// The shift that gives the image `moved` the time of the image `fixed`. Only the first may be among the `selected` ones, or else the
/// two would not meet.
fn shift_to_align(album: &Album, selected: &[ImageView], moved: &str, fixed: &str) -> Result<SignedDuration> {
    let time_of = |name: &str, has_to_be_selected: bool| {
        let image = image_named(album, name)?.image;
        if selected.iter().any(|view| view.image.hash == image.hash) != has_to_be_selected {
            let fault = if has_to_be_selected { "is not" } else { "is itself" };
            let hint = "name one of the selected images first, and then one whose time is right";
            return Err(Failure::new(
                Code::Usage,
                format!("{name:?} {fault} among the images to shift"),
                hint,
            ));
        }
        let time = exact_time(image.taken.as_deref());
        time.ok_or_else(|| {
            Failure::new(Code::Usage, format!("{name:?} has no exact date"), "name another image")
        })
    };
    let (from, to) = (time_of(moved, true)?, time_of(fixed, false)?);

    Ok(to.duration_since(from))
}

fn shifted(time: DateTime, shift: SignedDuration, name: &str) -> Result<String> {
    let time = time.checked_add(shift).ok().filter(|time| time.year() >= 1000);
    let time = time.ok_or_else(|| out_of_range(&format!("{name:?}")))?;
    Ok(RoughDate::avoided_by(time.strftime("%Y-%m-%dT%H:%M:%S").to_string()))
}

fn out_of_range(what: &str) -> Failure {
    let message = format!("the shift takes {what} out of the years 1000 to 9999");
    Failure::new(Code::Usage, message, "m are minutes, mo months and y years")
}
