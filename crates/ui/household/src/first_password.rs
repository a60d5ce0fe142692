//! The random password with which a person's account is made. Nobody types it. It stays in their home only until they have kept
//! their recovery words, which it unlocks. From then on the words set a password if one is needed.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use cli::api::{Result, Secret};
use node::household::FIRST_PASSWORD;
use platform::disk::{self, Readers, Synced};

use crate::file_failure;

/// The file with that password. Another home has one only if a script has registered there without a password.
pub struct FirstPassword {
    home: PathBuf,
}

impl FirstPassword {
    /// That of this home.
    pub fn of(home: &Path) -> Self {
        FirstPassword { home: home.to_owned() }
    }

    /// `None` once the person has their words.
    pub fn read(&self) -> Option<Secret> {
        std::fs::read_to_string(self.home.join(FIRST_PASSWORD)).ok().map(Secret)
    }

    /// Deletes it, so that a phone that is stolen later cannot show the words.
    pub fn forget(&self) -> Result<()> {
        match platform::scratch::remove_file(self.home.join(FIRST_PASSWORD)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(file_failure(&self.home, &error)),
            _ => Ok(()),
        }
    }

    /// The password of an earlier try, or a new one. It is durable before an account is made with it.
    pub fn read_or_make(&self) -> Result<Secret> {
        if let Some(password) = self.read() {
            return Ok(password);
        }

        let password = Secret(cli::sharing::new_secret());
        let file = self.home.join(FIRST_PASSWORD);
        disk::write_whole(&file, password.0.as_bytes(), Readers::Owner, Synced::ContentAndName)
            .map_err(|error| file_failure(&self.home, &error))?;
        Ok(password)
    }
}
