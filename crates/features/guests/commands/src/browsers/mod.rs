//! `browsers`: lists the browsers and phones that are paired with this machine's gallery, and ends pairings.
//!
//! Effects of `browsers`: ends a right.

use commands_core::entrances::{THIS_MACHINE, change_record, time_text};
use commands_core::prelude::*;

/// List browsers and phones paired with the gallery, or unpair one
///
/// A browser is paired when it opens the link that /gallery prints. It stays paired until you unpair it, or until it has
/// not opened the gallery for 400 days. The gallery listens in the local network only while a phone is paired there.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype browsers
  /browsers --end 3f2a9c1b
  /browsers --end phones")]
pub struct Browsers {
    /// Unpair the browser with this id; `phones` unpairs those on other devices, and `all` turns the gallery off
    #[arg(long, value_name = "ID")]
    pub end: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BrowserList {
    /// The oldest first.
    pub browsers: Vec<BrowserEntry>,
    /// Those that this command has ended.
    pub ended: Vec<BrowserEntry>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BrowserEntry {
    pub id: String,
    /// What it says it is, such as `Safari on iPhone`.
    pub name: String,
    /// Whether it comes through the local network.
    pub phone: bool,
    /// Where it finds the gallery.
    pub address: String,
    /// Whether the gallery listens there now.
    pub served: bool,
    pub first_seen: String,
    /// Up to five minutes early.
    pub last_seen: String,
    /// When it ends, if it was paired for a limited time.
    pub until: Option<String>,
}

impl Typed for Browsers {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Browsers {
    const NAME: &str = "browsers";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = BrowserList;

    fn access(&self) -> Access {
        if self.only_looks() { Access::PairedTemporarily } else { Self::ACCESS }
    }

    fn only_looks(&self) -> bool {
        self.end.is_none()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let which = self.end.map(|which| which.to_lowercase());
        let (folder, kept, ended) = change_record(call.node, move |folder, record| {
            let is_meant = |id: &str, address: std::net::SocketAddr| match which.as_deref() {
                Some("all") => true,
                Some("phones") => address.ip() != THIS_MACHINE,
                which => which == Some(id),
            };
            let ended: Vec<_> = record.browsers.extract_if(.., |it| is_meant(&it.id, it.address)).collect();
            let links = record.links.extract_if(.., |it| !it.is_used && is_meant(&it.id, it.address)).count();
            match which.as_deref() {
                Some("all") => record.ports.page = 0,
                Some(id) if id != "phones" && ended.is_empty() && links == 0 => {
                    let why = format!("no paired browser has the id \"{}\"", shorten(id, USER_NAME_COLUMNS));
                    return Err(Failure::new(Code::NotFound, why, "\0/browsers lists them"));
                }
                _ => {}
            }
            Ok((folder.clone(), record.browsers.clone(), ended))
        })
        .await?;
        let list = move || {
            let entries = |mut browsers: Vec<commands_core::entrances::Browser>| {
                browsers.retain(|browser| browser.is_live(clock_ms()));
                browsers.sort_by_key(|browser| browser.first_seen);
                let entry = |browser: commands_core::entrances::Browser| BrowserEntry {
                    phone: browser.entrance().is_in_lan(),
                    address: browser.entrance().origin(),
                    served: folder.is_served(browser.address),
                    first_seen: rfc3339(browser.first_seen),
                    last_seen: rfc3339(browser.last_seen),
                    until: browser.until.map(rfc3339),
                    id: browser.id,
                    name: browser.name,
                };
                browsers.into_iter().map(entry).collect()
            };
            BrowserList { browsers: entries(kept), ended: entries(ended) }
        };
        Ok(blocking(list).await)
    }
}

impl Show for BrowserList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("browsers ended"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let name = |entry: &BrowserEntry| shorten(&entry.name, DEVICE_NAME_COLUMNS);
        let row = |entry: &BrowserEntry| {
            let place = if entry.phone { shorten(&entry.address, 48) } else { "this computer".to_owned() };
            let until = entry.until.as_ref().map(|until| format!(", until {}", time_text(until)));
            let (first, last) = (time_text(&entry.first_seen), time_text(&entry.last_seen));
            vec![
                left(shorten(&entry.id, USER_NAME_COLUMNS)).paint(|t| paint.bold(t)),
                left(name(entry)),
                left(place),
                left(format!("paired {first}, last seen {last}{}", until.unwrap_or_default()))
                    .paint(|t| paint.dim(t)),
            ]
        };
        let mut out: String =
            self.ended.iter().map(|it| format!("ended the pairing of {}\n", name(it))).collect();
        out += &lay_out_rows("", &self.browsers.iter().map(row).collect::<Vec<_>>());
        let unserved: BTreeSet<_> =
            self.browsers.iter().filter(|it| !it.served).map(|it| &it.address).collect();
        let mut notes: String =
            unserved.into_iter().map(|address| commands_core::entrances::unserved_note(address)).collect();
        if self.browsers.is_empty() {
            notes += "no browser is paired\n";
        }
        Page { out, notes, next: self.browsers.is_empty().then(|| "\0/gallery".to_owned()) }
    }
}

/// How a browser on a phone can recognise the page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PhonePage {
    /// SHA-256 of the certificate, as browsers show it.
    pub fingerprint: String,
    /// When the pairing ends, RFC 3339 UTC. Without `--for`, each visit puts that off.
    pub until: String,
    /// The same link by the home's local name. A phone that is paired by it stays so when the address changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lasting_url: Option<String>,
}
