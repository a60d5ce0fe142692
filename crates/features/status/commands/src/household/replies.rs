//! The replies of `household`.

use node::health::jobs::JobKind;

use crate::health::{LibraryHealth, jobs};
use commands_core::prelude::*;
use guests_commands::browsers::PhonePage;
use members_commands::account::recovery_words_text;
use phones_commands::connections::ConnectionList;

/// Width to which a link or a path is cut, in columns.
const ADDRESS_COLUMNS: usize = 400;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HouseholdList {
    /// The user of the first home, and then the others by name.
    pub people: Vec<HouseholdPerson>,
    /// The size of all homes together. A file that several of them share counts once.
    pub bytes: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HouseholdPerson {
    pub name: String,
    pub home: String,
    /// Whether this is the first home, which has the others in it.
    pub is_first: bool,
    /// Whether a calotype keeps running in the home, so that phones reach it.
    pub running: bool,
    /// When the last file came from one of their phones.
    pub last_upload: Option<String>,
    pub warnings: Vec<String>,
    /// The size of the home, and of those files in it that another home shares.
    pub bytes: u64,
    pub shared_bytes: u64,
}

impl HouseholdPerson {
    /// Takes in what the person's own node has answered.
    pub fn note_state(&mut self, list: ConnectionList, health: &LibraryHealth) {
        for connection in list.connections {
            // Times in RFC 3339 and UTC sort as their texts do.
            self.last_upload = self.last_upload.take().max(connection.last_file);

            // If the home is not running, that is why nothing answers at the connection's address.
            self.warnings.extend(connection.unserved_warning.filter(|_| self.running));
            self.warnings.extend(connection.warnings);
        }

        // Connections have spoken for themselves, and a failing home is shown at its own person.
        let problems = jobs::needing_attention(&health.jobs).into_iter();
        let problems = problems.filter(|group| !matches!(group.first.kind, JobKind::Phone | JobKind::Home));
        self.warnings.extend(problems.map(|group| group.line()));

        if !health.safety.risks.is_empty() {
            let details = &health.details;
            let line =
                health.safety.line(&details.cautions, &details.missing_albums, &details.further_copies);
            self.warnings.push(line);
        }
    }

    fn text(&self, paint: Paint) -> String {
        let mut facts = match &self.last_upload {
            Some(time) => format!("last upload {}", shorten(&terminal::time::date_and_time(time), 40)),
            None => "no upload yet".to_owned(),
        };
        facts += &format!(", {}", human::bytes(self.bytes));
        if self.shared_bytes > 0 {
            facts += &format!(" ({} shared with other homes)", human::bytes(self.shared_bytes));
        }
        if !self.running {
            facts += ", not running";
        }

        let mut text = format!("{}  {facts}\n", paint.bold(&shorten(&self.name, USER_NAME_COLUMNS)));
        for warning in &self.warnings {
            text += &format!("  {}\n", shorten_advice(warning, REASON_COLUMNS));
        }
        text
    }
}

impl Show for HouseholdList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("people bytes"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut out: String = self.people.iter().map(|person| person.text(paint)).collect();
        if self.people.iter().all(|person| person.is_first) {
            let notes = "nobody else has a home here\n".to_owned();
            return Page { out, notes, next: Some("calotype household add NAME".to_owned()) };
        }

        out += &format!("together {} on this computer\n", human::bytes(self.bytes));
        let is_nothing_running = self.people.iter().all(|person| !person.running);
        Page { out, notes: if is_nothing_running { not_running_note() } else { String::new() }, next: None }
    }
}

fn not_running_note() -> String {
    "phones reach their homes only while calotype runs here: \0calotype service install\n".to_owned()
}

/// The code that pairs a person's phone with their home.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PersonsCode {
    /// The name of their account.
    pub name: String,
    pub home: String,
    /// Whether this command has added the person, and the albums to which it has.
    pub added: bool,
    pub albums: Vec<String>,
    /// It pairs one browser, within ten minutes.
    pub url: String,
    /// `None` if this computer is in no network or keeps out of it. Then the link works only here.
    pub phone: Option<PhonePage>,
    /// Whether something answers at the link now.
    pub served: bool,
    /// Whether nothing answers although calotype runs on this computer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub home_fails: bool,
    /// Why a vault for all albums does not cover the person who was added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vault_error: Option<String>,
}

impl Show for PersonsCode {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("name home added albums url phone served home_fails vault_error"))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let name = shorten(&self.name, USER_NAME_COLUMNS);
        let mut out = String::new();
        if self.added && self.albums.is_empty() {
            out += &format!("added {name}\n");
        } else if self.added {
            out += &format!("added {name}, who can add to {}\n", human::list_names(&self.albums, 10));
        }

        let mut notes = match &self.phone {
            None => "no phone can open the link: there is no local network, or access to it is turned off\n"
                .to_owned(),
            Some(phone) => {
                let code = terminal::qr::qr(phone.lasting_url.as_ref().unwrap_or(&self.url), paint, columns);
                let how = if code.is_some() { "scan the code" } else { "open the link" };
                out += &code.unwrap_or_default();
                format!(
                    "{how} with the phone of {name}, and with no other; it works once, for ten minutes\n\
                     The phone will warn that it does not know the certificate. It is the right one if its SHA-256 \
                     fingerprint is\n{}\n",
                    shorten(&phone.fingerprint, 100)
                )
            }
        };
        out += &format!("{}\n", shorten(&self.url, ADDRESS_COLUMNS));

        notes.extend(self.warning());
        Page { out, notes, next: Some("calotype household".to_owned()) }
    }

    fn warning(&self) -> Option<String> {
        let mut notes = String::new();
        if self.home_fails {
            let name = shorten(&self.name, USER_NAME_COLUMNS);
            notes += &format!(
                "the home of {name} has not started, so the link does not open; `calotype household` says why\n"
            );
        } else if !self.served {
            notes += &not_running_note();
        }
        if let Some(error) = &self.vault_error {
            notes += &format!(
                "their albums are in no vault yet ({}); give `calotype add-vault PLACE --all-albums` again\n",
                shorten_advice(error, REASON_COLUMNS)
            );
        }
        (!notes.is_empty()).then_some(notes)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RemovedPerson {
    pub name: String,
    /// The folder with the backup that they take along.
    pub backup: Option<String>,
    /// The number of files that were set aside in the first home.
    pub set_aside: u64,
    /// Only if the person has never confirmed that they have them.
    pub recovery_words: Option<String>,
}

impl Show for RemovedPerson {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("name backup set_aside recovery_words"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let name = shorten(&self.name, USER_NAME_COLUMNS);
        let mut out = format!("removed the home of {name}\n");
        if let Some(words) = &self.recovery_words {
            let words = recovery_words_text(&name, &shorten(words, ADDRESS_COLUMNS), None);
            out += &format!("{name} has not kept the recovery words yet. Pass them on:\n{words}");
        }

        let mut notes = String::new();
        if let Some(backup) = &self.backup {
            let backup = shorten(backup, ADDRESS_COLUMNS);
            notes += &format!("the account and the photos are in {backup}, for `calotype restore-backup`\n");
            notes += "the household's vaults stay behind: on the new computer, `calotype add-vault` makes another\n\
                      to go on syncing with it, this computer accepts members from the network, as after an invitation\n";
        }
        if self.set_aside > 0 {
            notes += &format!(
                "set aside, as no other member proved a copy: {}; \0/storage shows where\n",
                human::count(self.set_aside, "file", "files")
            );
        }
        notes += &format!("{name} is still a member of your albums; \0/removeUser ends that\n");
        Page { out, notes, next: None }
    }
}
