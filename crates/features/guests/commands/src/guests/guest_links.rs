//! `guest-links`: lists the guest links that were made on this machine, and ends them.
//!
//! Effects of `guest-links`: ends a right.

use super::guest_link::GuestLinkEntry;
use crate::tv::TvEntry;
use commands_core::entrances::shared_album::album_with_label;
use commands_core::entrances::shared_album::shared_album;
use commands_core::entrances::{
    Guest, Television, URL_COLUMNS, folder_of, guest_keeper, time_text, unserved_note,
};
use commands_core::prelude::*;

/// List this computer's guest links, or end one
///
/// Lists the links of all albums, or of the album that you give with --album. When you end a link, its guests lose access
/// immediately, but keep what they have downloaded. TVs are listed and ended in the same way.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype guest-links --json
  /guestLinks --end 3f2a9c1b")]
pub struct GuestLinks {
    /// End the link with this id; `all` ends every link that would be listed
    #[arg(long, value_name = "ID")]
    pub end: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestLinkList {
    /// The oldest first.
    pub links: Vec<GuestLinkEntry>,
    /// The TVs that see an album, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tvs: Vec<TvEntry>,
    /// Ids of those that this command has ended.
    pub ended: Vec<String>,
}

impl Typed for GuestLinks {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Self { ..self }.in_album(context.album_flag()).into()))
    }
}

impl Command for GuestLinks {
    const NAME: &str = "guest-links";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfAlbum;
    type Reply = GuestLinkList;

    fn only_looks(&self) -> bool {
        self.end.is_none()
    }

    /// Also ends the links whose maker has lost the album, so that they stay dead if the maker gets it back.
    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let folder = folder_of(call.node).await?;
        guest_keeper::catch_up(call.node, &folder).await?;

        let reader = folder.clone();
        let record = blocking(move || reader.read()).await?;
        let (label, which) = (call.album, self.end.map(|which| which.to_lowercase()));
        let look = move |node: &mut Node| {
            let chosen = label.map(|label| node.album_id(Some(&label))).transpose()?;
            let (mut names, mut lost) = (BTreeMap::new(), BTreeSet::new());
            let guests =
                record.guests.iter().filter_map(|guest| Some((&guest.id, guest.album?, guest.maker)));
            let tvs = record.televisions.live(clock_ms()).map(|tv| (&tv.id, tv.album, tv.maker));
            for (id, album_id, maker) in guests.chain(tvs) {
                match shared_album(node, album_id, maker) {
                    Ok(album) => drop(names.insert(album_id, album.name().to_owned())),
                    Err(failure) if failure.code == Code::Denied => drop(lost.insert(id.clone())),
                    Err(_) => {}
                }
            }
            Ok::<_, Failure>((chosen.map(Hex), names, lost))
        };
        let (chosen, names, lost) = call.node.with(look).await??;
        let list = move || {
            let now = clock_ms();
            let is_listed =
                |guest: &Guest| guest.is_live(now) && chosen.is_none_or(|id| Some(id) == guest.album);
            let is_listed_tv =
                |tv: &Television| now < tv.until && chosen.as_ref().is_none_or(|id| *id == tv.album);
            let (record, ended) = folder.change(|record| {
                let mut ended = Vec::new();
                for guest in &mut record.guests {
                    if is_listed(guest) && which.as_ref().is_some_and(|it| it == "all" || *it == guest.id) {
                        ended.push(guest.id.clone());
                        guest.end(now);
                    } else if lost.contains(&guest.id) {
                        guest.end(now);
                    }
                }

                let ends_all = which.as_deref() == Some("all");
                let is_named = |tv: &Television| ends_all || which.as_ref() == Some(&tv.id);
                ended.extend(record.televisions.end(|tv| is_listed_tv(tv) && is_named(tv)));
                record.televisions.end(|tv| lost.contains(&tv.id));
                if ends_all {
                    record.televisions.close_invitation();
                }
                Ok((record.clone(), ended))
            })?;
            if let Some(id) = which.filter(|it| it != "all" && ended.is_empty()) {
                let why = format!("no open guest link has the id \"{}\"", shorten(&id, USER_NAME_COLUMNS));
                return Err(Failure::new(Code::NotFound, why, "\0/guestLinks lists them"));
            }
            let name = |album: &Hex<AlbumId>| {
                names.get(album).cloned().unwrap_or_else(|| human::short_id(&album.hex()))
            };
            let entry = |guest: &Guest| {
                let album = guest.album?;
                Some(GuestLinkEntry::new(
                    &record,
                    guest,
                    album,
                    name(&album),
                    folder.is_served(guest.address),
                ))
            };
            let links = record.guests.iter().filter(|guest| is_listed(guest)).filter_map(entry).collect();
            let tv_entry = |tv: &Television| TvEntry::new(tv, name(&tv.album), folder.is_served(tv.address));
            let tvs = record.televisions.live(now).filter(|tv| is_listed_tv(tv)).map(tv_entry).collect();
            Ok(GuestLinkList { links, tvs, ended })
        };
        let reply = blocking(list).await?;

        guest_keeper::catch_up(call.node, &folder_of(call.node).await?).await?;
        Ok(reply)
    }
}

impl Show for GuestLinkList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("links tvs ended"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let id = |id: &str| shorten(id, USER_NAME_COLUMNS);
        let mut out: String =
            self.ended.iter().map(|it| format!("ended the guest link {}\n", id(it))).collect();
        let row = |link: &str, album: &str, label: Option<&str>, what: String, until: &str, url: &str| {
            let (link, title) = (paint.bold(&id(link)), album_with_label(album, label));
            format!("{link}  {title}: {what}, until {}\n  {}\n", time_text(until), shorten(url, URL_COLUMNS))
        };
        for link in &self.links {
            out += &row(
                &link.id,
                &link.album,
                link.label.as_deref(),
                link.rights_text(),
                &link.until,
                &link.url,
            );
        }
        for tv in &self.tvs {
            let what = format!("the TV at {}", shorten(&tv.machine, REASON_COLUMNS));
            out += &row(&tv.id, &tv.album, tv.label.as_deref(), what, &tv.until, &tv.url);
        }

        let unserved = self.links.iter().filter(|link| !link.served);
        let mut notes: String = unserved.map(|link| unserved_note(&link.id)).collect();
        if self.links.iter().any(|link| !link.served && link.reach == "lan") {
            notes += "if this computer has a new address, guests need a new link\n";
        }
        notes.extend(self.tvs.iter().filter(|tv| !tv.served).map(|tv| unserved_note(&tv.id)));

        let is_empty = self.links.is_empty() && self.tvs.is_empty();
        if is_empty {
            notes += "no guest link is open\n";
        }
        Page { out, notes, next: is_empty.then(|| "\0/guestLink".to_owned()) }
    }
}
