//! Finds the settings of a connection where psql finds them: in the address, then in the `PG…` variables, and the password also
//! in `~/.pgpass`. The PostgreSQL manual describes them in "Database Connection Control Functions".
//!
//! The client library reads neither variables nor files, refuses most settings of TLS, and does not tell which settings an address
//! leaves open. So the address is taken apart here, and the library gets those settings that it knows.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use platform::dirs::UserFolders;
use postgres::Config;

use super::errors::{explain, wrong_address};
use crate::db::DbError;

/// Each setting that has a variable, with that.
const VARIABLES: [(&str, &str); 16] = [
    ("host", "PGHOST"),
    ("hostaddr", "PGHOSTADDR"),
    ("port", "PGPORT"),
    ("dbname", "PGDATABASE"),
    ("user", "PGUSER"),
    ("password", "PGPASSWORD"),
    ("passfile", "PGPASSFILE"),
    ("options", "PGOPTIONS"),
    ("application_name", "PGAPPNAME"),
    ("connect_timeout", "PGCONNECT_TIMEOUT"),
    ("target_session_attrs", "PGTARGETSESSIONATTRS"),
    ("channel_binding", "PGCHANNELBINDING"),
    ("sslmode", "PGSSLMODE"),
    ("sslrootcert", "PGSSLROOTCERT"),
    ("sslcert", "PGSSLCERT"),
    ("sslkey", "PGSSLKEY"),
];
/// The settings that the library does not get.
const OWN: [&str; 5] = ["passfile", "sslmode", "sslrootcert", "sslcert", "sslkey"];
/// With these, a server whose packets no longer come counts as lost after 10 s. `tcp_user_timeout` is in milliseconds.
const DEFAULTS: [(&str, &str); 7] = [
    ("port", "5432"),
    ("application_name", "calotype-lab"),
    ("connect_timeout", "5"),
    ("tcp_user_timeout", "10000"),
    ("keepalives_idle", "4"),
    ("keepalives_interval", "2"),
    ("keepalives_retries", "3"),
];
/// Where the server's socket is if no host is named: on Debian and Red Hat, and elsewhere.
const SOCKET_FOLDERS: [&str; 2] = ["/var/run/postgresql", "/tmp"];

pub(super) struct Settings {
    values: BTreeMap<String, String>,
    home: Option<PathBuf>,
}

impl Settings {
    /// `address` is a URL, or pairs like `host=db dbname=lab`. `variable` reads the environment.
    pub(crate) fn read(
        address: &str,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Settings, DbError> {
        let address = address.trim();
        let pairs =
            match ["postgres://", "postgresql://"].iter().find_map(|start| address.strip_prefix(start)) {
                Some(url) => split_url(url),
                None => split_pairs(address),
            };
        let pairs = pairs.ok_or_else(|| wrong_address("its address is not understood".into()))?;
        let values = pairs.into_iter().filter(|(_, value)| !value.is_empty()).collect();
        let mut settings =
            Settings { values, home: UserFolders(&|name| variable(name).map(Into::into)).home() };
        VARIABLES.iter().for_each(|(key, name)| settings.fill(key, variable(name)));
        DEFAULTS.iter().for_each(|(key, value)| settings.fill(key, Some((*value).to_owned())));
        settings.fill("user", whoami::username().ok());
        settings.fill("dbname", settings.get("user").map(str::to_owned));
        settings.fill("host", settings.get("hostaddr").map(str::to_owned));
        let socket = format!(".s.PGSQL.{}", settings.get("port").unwrap_or_default());
        let folder = SOCKET_FOLDERS.into_iter().find(|folder| Path::new(folder).join(&socket).exists());
        settings.fill("host", Some(folder.unwrap_or(SOCKET_FOLDERS[0]).to_owned()));
        settings.fill("password", settings.password_in_file());
        Ok(settings)
    }

    fn fill(&mut self, key: &str, value: Option<String>) {
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            self.values.entry(key.to_owned()).or_insert(value);
        }
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(String::as_str)
    }

    /// The file that a setting names, or else this one of the home folder, if it exists.
    pub(crate) fn file(&self, key: &str, in_home: &str) -> Option<PathBuf> {
        let usual_file = || Some(self.home.as_ref()?.join(in_home)).filter(|file| file.exists());
        self.get(key).map(PathBuf::from).or_else(usual_file)
    }

    pub(crate) fn hosts(&self) -> impl Iterator<Item = &str> {
        self.get("host").unwrap_or_default().split(',')
    }

    pub(crate) fn to_config(&self) -> Result<Config, DbError> {
        let pairs = self.values.iter().filter(|(key, _)| !OWN.contains(&key.as_str()));
        let quoted =
            pairs.map(|(key, value)| format!("{key}='{}'", value.replace('\\', r"\\").replace('\'', r"\'")));
        quoted.collect::<Vec<_>>().join(" ").parse().map_err(|error| wrong_address(explain(&error)))
    }

    /// The password of the first line `HOST:PORT:DATABASE:USER:PASSWORD` that fits. `*` fits everything.
    fn password_in_file(&self) -> Option<String> {
        let file = std::fs::read(self.file("passfile", ".pgpass")?).ok()?;
        let is_host = |field: &str| {
            self.hosts().any(|host| host == field || host.starts_with('/') && field == "localhost")
        };
        String::from_utf8_lossy(&file).trim_start_matches('\u{feff}').lines().find_map(|mut line| {
            let mut next_field = || take_until(&mut line, |c| c == ':');
            let [host, port, database, user, password] = [(); 5].map(|()| next_field());
            let fits = |field: &str, key| field == "*" || self.get(key) == Some(field);
            let is_port = port == "*" || self.get("port")?.split(',').any(|own| own == port);
            ((host == "*" || is_host(&host)) && is_port && fits(&database, "dbname") && fits(&user, "user"))
                .then_some(password)
        })
    }
}

/// Takes the text before the first character that `is_end`, and drops that one. A backslash keeps the next character from being it.
fn take_until(text: &mut &str, is_end: fn(char) -> bool) -> String {
    let (mut taken, mut chars) = (String::new(), text.chars());
    while let Some(c) = chars.next().filter(|c| !is_end(*c)) {
        taken.push(if c == '\\' { chars.next().unwrap_or(c) } else { c });
    }
    *text = chars.as_str();
    taken
}

/// Reads `KEY=VALUE KEY='VALUE WITH SPACES' …`.
fn split_pairs(mut text: &str) -> Option<Vec<(String, String)>> {
    let mut pairs = Vec::new();
    while !text.is_empty() {
        let (key, rest) = text.split_once('=')?;
        let rest = rest.trim_start();
        text = rest.strip_prefix('\'').unwrap_or(rest);
        let is_end = if rest.starts_with('\'') { |c| c == '\'' } else { char::is_whitespace };
        pairs.push((checked_key(key.trim())?, take_until(&mut text, is_end)));
        text = text.trim_start();
    }
    Some(pairs)
}

/// Anything else may be a piece of a password, which no message must repeat.
fn checked_key(key: &str) -> Option<String> {
    (!key.is_empty() && key.chars().all(|c| c.is_ascii_lowercase() || c == '_')).then(|| key.to_owned())
}

/// Reads `USER:PASSWORD@HOST:PORT,HOST:PORT/DATABASE?KEY=VALUE&…`, of which each part may be missing.
fn split_url(url: &str) -> Option<Vec<(String, String)>> {
    // A password may have a `/` or a `?` that nobody has escaped, and a value after the `?` an `@`.
    let has_query = |text: &str| {
        text.split_once('?').is_some_and(|(path, query)| path.contains('/') && query.contains('='))
    };
    let (login, url) = url.split_once('@').filter(|(login, _)| !has_query(login)).unwrap_or(("", url));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let (url, query) = url.split_once('?').unwrap_or((url, ""));
    let (servers, database) = url.split_once('/').unwrap_or((url, ""));
    let split_server = |server| match str::rsplit_once(server, ':') {
        Some((host, port)) if !port.ends_with(']') => (host.trim_matches(['[', ']']), port),
        _ => (server.trim_matches(['[', ']']), ""),
    };
    let (hosts, ports): (Vec<&str>, Vec<&str>) = servers.split(',').map(split_server).unzip();
    let ports = if ports.concat().is_empty() { String::new() } else { ports.join(",") };
    let hosts = hosts.join(",");
    let mut pairs = vec![
        ("user", user),
        ("password", password),
        ("host", &hosts),
        ("port", &ports),
        ("dbname", database),
    ];
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        pairs.push(pair.split_once('=')?);
    }
    let decode = |(key, value)| {
        Some((
            checked_key(key)?,
            percent_encoding::percent_decode_str(value).decode_utf8().ok()?.into_owned(),
        ))
    };
    pairs.into_iter().map(decode).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(address: &str, variables: &[(&str, &str)]) -> Settings {
        let variable = |name: &str| variables.iter().find(|it| it.0 == name).map(|it| it.1.to_owned());
        Settings::read(address, variable).unwrap()
    }

    /// The library's own reader is the judge, for the addresses that it takes.
    #[test]
    fn addresses_mean_what_they_mean_to_the_library() {
        for address in [
            "postgres://ann:p%40ss%27%5C@db:5433/lab?options=-c%20a%3Db",
            "postgresql://ann:un/esc?aped@[::1]:1,db:2/lab",
            "postgres://ann@%2Frun%2Fpg:5432/lab",
            r"host = db port=7 user=ann password='it\'s \\ so' dbname=a\ b",
        ] {
            let (ours, theirs): (Config, Config) =
                (read(address, &[]).to_config().unwrap(), address.parse().unwrap());
            let parts = |it: &Config| {
                let login = (it.get_user(), it.get_password());
                format!("{:?}", (login, it.get_hosts(), it.get_ports(), it.get_dbname(), it.get_options()))
            };
            assert_eq!(parts(&ours), parts(&theirs));
        }
        for wrong in ["mysql://ann:secret@db/lab?a=b", "lab", "postgres://db/lab?sslmode"] {
            assert!(!Settings::read(wrong, |_| None).err().unwrap().to_string().contains("secret"));
        }
    }

    #[test]
    fn variables_and_the_password_file_fill_what_the_address_leaves_open() {
        let home = tempfile::tempdir().unwrap();
        let lines =
            "\u{feff}db:5432:*:ann:other port\r\n# note\r\n\r\ndb:7:*:ann:a\\:b\\\\\r\nlocalhost:*:*:*:local";
        std::fs::write(home.path().join(".pgpass"), lines).unwrap();
        let variables = [
            ("HOME", home.path().to_str().unwrap()),
            ("PGPORT", "7"),
            ("PGUSER", "ann"),
            ("PGDATABASE", "x"),
        ];
        let settings = read("postgres://db/lab?sslrootcert=/a@b", &variables);
        let found =
            ["port", "user", "dbname", "password", "sslrootcert"].map(|key| settings.get(key).unwrap());
        assert_eq!(found, ["7", "ann", "lab", r"a:b\", "/a@b"]);
        assert_eq!(read("postgres:///lab", &variables).get("password"), Some("local"));
        assert_eq!(read("postgres://elsewhere/lab", &variables).get("password"), None);
    }
}
