//! What lets one into a bucket or a share. It comes from a file or the environment, never from arguments, which others can see.

use std::fmt;

use serde::{Deserialize, Serialize};
use trust::Fingerprint;

use crate::address::{nextcloud_share, parse_url, split_scheme, usage};
use crate::{Result, key_table};

/// Stands before the fingerprint in [`Credentials::token`]. Session tokens are Base64, and have no blank.
const CERTIFICATE_MARK: &str = " certificate ";

/// The default is none, as for a folder or an open share.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credentials {
    /// The user's name, or the id of an S3 key.
    pub user: String,
    /// The password, or the secret of an S3 key.
    pub secret: String,
    /// The session token of a temporary S3 key.
    ///
    /// For a vault, the fingerprint of its server's confirmed certificate may follow. Homes have stored it so, and here it stays
    /// with the secret that it protects, wherever that is passed on.
    pub token: Option<String>,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Credentials").finish_non_exhaustive()
    }
}

impl Credentials {
    /// Those for `place` as it was typed: from the text of a `file` if there is one, else from the environment.
    ///
    /// The file has `USER:SECRET`, or the two on a line each, or is one of Amazon's: a profile, or the CSV of a new key. For the
    /// link of a Nextcloud share it has only the password.
    pub fn find(
        place: &str,
        file: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Credentials> {
        let Some((scheme, _)) = split_scheme(place) else { return Ok(Credentials::default()) };
        let setting = |name: &str| variable(name).filter(|value| !value.trim().is_empty());
        let password = setting("CALOTYPE_WEBDAV_PASSWORD").unwrap_or_default();
        if let Some((_, token)) = parse_url(place).ok().as_ref().and_then(nextcloud_share) {
            let secret = file.and_then(|text| lines(text).pop()).unwrap_or(&password);
            return Ok(Credentials::new(&token, secret));
        }
        match file {
            Some(text) if key_table::is_table(text) => {
                let (user, secret) = key_table::read(text).ok_or_else(|| {
                    let why =
                        "the table in the file of secrets does not have exactly one key with its secret";
                    usage(why, "it needs the columns `Access key ID` and `Secret access key`, and one row")
                })?;
                Ok(Credentials::new(&user, &secret))
            }
            Some(text) => Credentials::parse(text).ok_or_else(|| {
                let hint = "write one line into it, in UTF-8: USER:PASSWORD, or for a bucket KEY_ID:SECRET";
                usage("the file of secrets does not have one user and one secret", hint)
            }),
            None if scheme == "s3" => Credentials::from_aws_settings(setting).ok_or_else(|| {
                let hint = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to those of the object store";
                usage("there are no keys for the object store", hint)
            }),
            None => Ok(Credentials::new(&setting("CALOTYPE_WEBDAV_USER").unwrap_or_default(), &password)),
        }
    }

    /// The session token alone.
    pub fn session_token(&self) -> Option<&str> {
        let token = self.token.as_deref()?.split(CERTIFICATE_MARK).next()?;
        (!token.is_empty()).then_some(token)
    }

    /// The certificate that a person has confirmed for the server.
    pub fn certificate(&self) -> Option<Fingerprint> {
        Fingerprint::parse(self.token.as_deref()?.split_once(CERTIFICATE_MARK)?.1)
    }

    /// The same login with this confirmed certificate, or with none.
    #[must_use]
    pub fn with_certificate(&self, certificate: Option<Fingerprint>) -> Credentials {
        let mut token = self.session_token().map(str::to_owned);
        if let Some(certificate) = certificate {
            token = Some(format!("{}{CERTIFICATE_MARK}{certificate}", token.unwrap_or_default()));
        }
        Credentials { token, ..self.clone() }
    }

    /// Whether both are equal apart from their certificates.
    pub fn is_same_login(&self, other: &Credentials) -> bool {
        self.with_certificate(None) == other.with_certificate(None)
    }

    /// Whether it has more than a certificate.
    pub fn has_login(&self) -> bool {
        !self.is_same_login(&Credentials::default())
    }

    /// This login, or that of `known` if there is none. The same goes for the certificate, but only together with the login: the
    /// `known` certificate may be somebody else's word, and must not decide who gets this secret.
    #[must_use]
    pub fn or_known(&self, known: &Credentials) -> Credentials {
        if self.has_login() {
            return self.clone();
        }
        known.with_certificate(self.certificate().or(known.certificate()))
    }

    fn new(user: &str, secret: &str) -> Credentials {
        Credentials { user: user.trim().to_owned(), secret: secret.to_owned(), token: None }
    }

    fn from_aws_settings(setting: impl Fn(&str) -> Option<String>) -> Option<Credentials> {
        let (user, secret) = (setting("AWS_ACCESS_KEY_ID")?, setting("AWS_SECRET_ACCESS_KEY")?);
        Some(Credentials { user, secret, token: setting("AWS_SESSION_TOKEN") })
    }

    fn parse(text: &str) -> Option<Credentials> {
        // UTF-16, as PowerShell writes it.
        if text.contains('\0') {
            return None;
        }
        let lines = lines(text);
        if text.to_ascii_uppercase().contains("AWS_ACCESS_KEY_ID") {
            return Credentials::from_aws_settings(|name| profile_setting(&lines, name));
        }

        let (user, secret) = match lines[..] {
            [line] => line.split_once(':')?,
            // A password may begin with `#` and a user's name may not, so only here it is a comment.
            [comment, line] if comment.starts_with('#') => line.split_once(':')?,
            // With a separator, the first line is the head of a table that is not Amazon's.
            [user, secret] if !user.contains([',', ';', '\t', '|']) => (user, secret),
            _ => return None,
        };
        Some(Credentials::new(user, secret.trim()))
    }
}

/// The value of `NAME = VALUE` in a profile, or in a script that sets the environment.
fn profile_setting(lines: &[&str], name: &str) -> Option<String> {
    let pairs = lines.iter().filter_map(|line| line.trim_start_matches("export ").split_once('='));
    let mut values = pairs.filter(|(key, _)| key.trim().eq_ignore_ascii_case(name));
    // Of several profiles none is guessed: the wrong key might be passed on to other people.
    let (_, value) = values.next().filter(|_| values.next().is_none())?;

    let value = value.trim();
    let value = match value.chars().next()? {
        quote @ ('"' | '\'') => value[1..].split(quote).next()?,
        _ => without_comment(value),
    };
    (!value.is_empty()).then(|| value.to_owned())
}

/// A comment begins with `#` or `;` behind a blank. Without the blank the sign is part of the secret.
fn without_comment(value: &str) -> &str {
    let mut signs = value.match_indices(['#', ';']).map(|(position, _)| &value[..position]);
    signs.find(|before| before.ends_with(char::is_whitespace)).map_or(value, str::trim_end)
}

fn lines(text: &str) -> Vec<&str> {
    text.trim_start_matches('\u{feff}')
        .split(['\n', '\r'])
        .map(str::trim)
        .filter(|line| !line.is_empty())
        .collect()
}
