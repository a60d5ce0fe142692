//! `gallery`: shows an album in a browser. The crate `gallery-server` serves the page. This file has the command's arguments,
//! its reply with the link, and the request by which the page reads about one image: [`Details`].
//!
//! Effects of `gallery`: adds a right.
//! Effects of `Details`: none.

use albums_commands::images::details::{details_among, details_of};
use commands_core::arguments::when;
use commands_core::command::LinkWish;
use commands_core::entrances::PAIRING_LIFE;
use commands_core::outsiders::{Grant, Outside};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{ALL_ALBUMS, Meant, Shelf};
use commands_core::settings::Settings;
use editing_commands::viewing::picture_of::image_with_hash;
use guests_commands::browsers::PhonePage;

pub use albums_commands::images::details::{ImageDetails, UserRating};
pub use albums_commands::images::writing::archive_time;
pub use editing_commands::viewing::picture_of::{PictureOf, TriedSteps};

/// The longest time for which `--for` lets a phone in: a week.
const PHONE_PAGE_LIFETIME_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Open your albums in a web browser, or pair a phone
///
/// Prints a link and opens it. The link pairs one browser, which gives that browser access to the gallery. The browser can
/// then open the gallery at the same address whenever calotype is running on this computer: at the prompt, as calotype up,
/// or as calotype gallery, which runs until you press Ctrl-C.
///
/// /browsers lists the paired browsers, and can unpair them. With --json, the command prints one object, which has the link
/// under the key url.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype gallery
  calotype gallery --album trip --port 8080
  /gallery --phone")]
pub struct Gallery {
    /// Port to listen on from now on (default: the previous port, or a free port)
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub port: u16,
    /// Pair a phone: show a QR code, and serve the gallery to the local network over TLS
    #[arg(long)]
    pub phone: bool,
    /// How long the phone stays paired
    #[arg(long = "for", value_name = "TIME", default_value = "ever", requires = "phone", value_parser = parse_lifetime)]
    pub lasts: Duration,
    /// Put this computer's IP address into the QR code, for a phone that cannot resolve .local names
    #[arg(long, requires = "phone")]
    pub by_address: bool,
}

fn parse_lifetime(text: &str) -> Result<Duration, String> {
    if text == "ever" {
        return Ok(PAIRING_LIFE);
    }
    let lifetime = when::parse_duration(text)?;
    let fits = lifetime <= PHONE_PAGE_LIFETIME_MAX;
    fits.then_some(lifetime).ok_or_else(|| {
        "it can be a week at most: write a time such as 8h or 7d, or leave --for out".to_owned()
    })
}

impl Gallery {
    /// The wish for a link that pairs a phone until somebody ends that.
    pub fn wish_for_phone(settings: &Settings) -> LinkWish {
        Gallery { port: 0, phone: true, lasts: PAIRING_LIFE, by_address: false }.wish(settings, None)
    }

    pub fn wish(&self, settings: &Settings, album: Option<AlbumLabel>) -> LinkWish {
        LinkWish {
            home: settings.home.value.clone(),
            lan: settings.start_choices().lan_address,
            album,
            port: self.port,
            phone: self.phone,
            by_name: settings.mdns.value && !self.by_address,
            lasts: Some(self.lasts).filter(|lasts| self.phone && *lasts < PAIRING_LIFE),
        }
    }

    /// The task of `/gallery`, at the prompt or in a script.
    pub fn into_task(self, context: &Context<'_>) -> DoorTask {
        DoorTask::Gallery(self.wish(context.settings, context.album()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GalleryPage {
    /// Empty if the page opens with no album.
    pub album: String,
    /// Address of the page. Its token works for one browser.
    pub url: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phone: Option<PhonePage>,
}

/// Asks for everything that the page shows about one image.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Details {
    pub hash: Hex<BlobHash>,
    /// For a guest: what the link grants. All else is left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest: Option<Grant>,
}

impl Show for GalleryPage {
    /// The address is alone on its line, so that it can be passed on to another program.
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let url = clean(&self.url);
        let of_album =
            if self.album.is_empty() { String::new() } else { format!(" of {}", clean(&self.album)) };
        let Some(phone) = &self.phone else {
            let notes = format!(
                "gallery{of_album}: the link pairs one browser on this computer; bookmark the page there\n"
            );
            return Page { out: format!("{url}\n"), notes, next: None };
        };
        let code = terminal::qr::qr(phone.lasting_url.as_ref().unwrap_or(&self.url), paint, columns);
        let wide = match (&code, &phone.lasting_url) {
            (None, _) => "a wider window shows a code to scan\n",
            (_, Some(_)) => {
                "if the phone does not find the name in the code, open the link, or pair it with --by-address\n"
            }
            _ => "",
        };
        let until = shorten(&terminal::time::date_and_time(&phone.until), 40);
        Page {
            out: format!("{}{url}\n", code.unwrap_or_default()),
            notes: format!(
                "{wide}gallery{of_album}: the link pairs one phone in this network, until {until}\n\
                 The phone will warn that it does not know the certificate. It is the right one if its SHA-256 fingerprint is\n{}\n",
                clean(&phone.fingerprint)
            ),
            next: None,
        }
    }
}

impl Command for Details {
    const NAME: &str = "details";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = ImageDetails;

    fn access(&self) -> Access {
        if self.guest.is_some() { Access::Guest } else { Access::PairedTemporarily }
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.guest.is_none() && call.album.as_deref() == Some(ALL_ALBUMS) {
            let read = move |shelf: &Shelf<'_>| {
                let details = details_among(shelf, self.hash.0);
                details.ok_or_else(|| {
                    Failure::new(Code::NotFound, "no album has this image", "it may be in the trash")
                })
            };
            return Meant::by(call.node, call.album).await?.read(call.node, read).await;
        }

        let read_details = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let view = image_with_hash(album, &self.hash)?;
            let mut details = details_of(node, album, &view);
            if let Some(grant) = self.guest {
                details.limit_to(&Outside::of(node, album, grant.clone()), &grant);
            }
            Ok(details)
        };
        call.node.read_snapshot(read_details).await?
    }
}

impl Details {
    /// Asks only for what a link grants.
    pub fn for_guest(album: AlbumLabel, hash: Hex<BlobHash>, grant: Grant) -> InAlbum<Self> {
        Details { hash, guest: Some(grant) }.in_album(Some(album))
    }
}
