//! `watch`: shows news as it happens, or repeats a command, as in `/watch 2s /status`.
//!
//! Effects of `watch`: none.

use crate::cli::{PromptCommand, names};
use commands_core::command::Watched;
use commands_core::prelude::*;

/// Shortest time between two runs of a repeated command.
const INTERVAL_MIN: Duration = Duration::from_millis(100);

/// Show events as they happen, or repeat a command, until stopped
///
/// With a time and a command, such as /watch 2s /status, it repeats that command and updates the output in place, until you
/// press q or Ctrl-C. Only commands that change nothing can be repeated.
///
/// With --json, each event is printed as one object on its own line. The object has the keys at, kind and album, and
/// further keys that depend on the kind. An event about a change also has the key since. Give the last one to --since, and
/// a program that starts again first gets what it has missed.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype watch --json
  /watch
  /watch 2s /status")]
pub(crate) struct Arguments {
    /// First show what has arrived after this change; give it once for each album
    #[arg(long, value_name = "ID", conflicts_with = "every")]
    pub since: Vec<String>,
    /// Time between two runs of the command, as in 2s or 500ms
    #[arg(value_name = "TIME", requires = "command", value_parser = commands_core::arguments::when::parse_duration)]
    pub every: Option<Duration>,
    /// Command to repeat, with its arguments
    #[arg(value_name = "COMMAND", trailing_var_arg = true, allow_hyphen_values = true)]
    pub command: Vec<String>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let Some(every) = self.every else {
            return Ok(DoorTask::Watch(Watched::News { since: self.since }));
        };
        let heading = self.command.join(" ");
        let typed_name = self.command.first().cloned().unwrap_or_default();
        let mut words = self.command;
        if let Some(first) = words.first_mut() {
            *first = names::in_known_case(first.trim_start_matches('/'), names::Spelling::Slash).to_owned();
        }
        let (parsed, _) = crate::cli::parse::parse_line(&words).map_err(|error| {
            let mut failure = crate::cli::usage::failure(&error, names::Spelling::Slash);
            // A message is printed as it is, and in the shell a command has no slash.
            if words.first().is_some_and(|name| crate::cli::parse::prompt_command(name).is_none()) {
                failure.message = format!("unknown command {}", typed_name.escape_debug());
            }
            failure
        })?;
        // The other flags are about questions and passwords. No command that can be repeated needs them.
        let (album, json) = (parsed.flags.album, parsed.flags.json);
        // Only a request to the node that changes nothing can be repeated.
        let repeatable_request = match parsed.command {
            PromptCommand::Common(command) => {
                match context.for_inner_line(album, |context| command.into_meaning(context))? {
                    DoorTask::Ask(request) if request.only_looks() => Some(request),
                    _ => None,
                }
            }
            _ => None,
        };
        let Some(request) = repeatable_request else {
            let message = format!("{} cannot be repeated: it may change something", clean(&typed_name));
            return Err(Failure::new(Code::Usage, message, "for example \0/watch 2s status"));
        };
        Ok(DoorTask::Repeat { every: every.max(INTERVAL_MIN), line: heading, request, json })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{GetMetadata, Peers, Request, Status};
    use commands_core::arguments::flags::{GlobalFlags, NodeFlags, ProcessFlags};
    use commands_core::settings::Settings;

    fn task_of(line: &[&str]) -> Result<DoorTask> {
        let (dir, flags) = (std::path::Path::new("/"), GlobalFlags::default());
        let settings = Settings::read(&ProcessFlags::default(), &NodeFlags::default(), dir, &|name| {
            (name == "HOME").then(|| "/home/a".into())
        });
        let (parsed, _) = crate::cli::parse::parse_line(line)
            .map_err(|wrong| crate::cli::usage::failure(&wrong, names::Spelling::Slash))?;
        let PromptCommand::Common(command) = parsed.command else { panic!("{line:?}") };
        command.into_task(&Context::new(&flags, &settings.unwrap(), dir, None))
    }

    #[test]
    fn only_commands_that_change_nothing_can_be_repeated() {
        let check = |line: &[&str], expect: (u64, Request, bool)| match task_of(line).unwrap() {
            DoorTask::Repeat { every, request, json, .. } => {
                assert_eq!((every.as_millis() as u64, request, json), expect, "{line:?}");
            }
            other => panic!("{other:?}"),
        };
        check(&["watch", "2s", "/status"], (2000, Status::default().in_current_album().into(), false));
        check(&["watch", "1ms", "peers", "--json"], (100, Peers {}.into(), true));
        let album = Some("trip".into());
        let select = crate::api::SelectFlags { twins: true, ..Default::default() };
        check(
            &["watch", "1m", "/get-metadata", "--album", "trip"],
            (60_000, GetMetadata { select, ..Default::default() }.in_album(album).into(), false),
        );
        assert_eq!(task_of(&["watch"]).unwrap(), DoorTask::Watch(Watched::News { since: Vec::new() }));
        let refused = |line: &[&str]| task_of(line).unwrap_err();
        for line in [
            ["watch", "2s", "/removeImage", "a.jpg"],
            ["watch", "2s", "/watch", "2s"],
            ["watch", "2s", "/filter", "a.jpg"],
            ["watch", "soon", "/status", ""],
        ] {
            assert_eq!(refused(&line).code, Code::Usage, "{line:?}");
        }
        let why = refused(&["watch", "2s", "/removeImage", "a.jpg"]);
        assert!(why.message.starts_with("/removeImage cannot be repeated"), "{why:?}");
        assert_eq!(why.hint, "for example \0/watch 2s status");
        assert!(refused(&["watch", "2s", "rm", "a.jpg"]).message.starts_with("rm cannot be repeated"));
        assert_eq!(refused(&["watch", "2s"]).code, Code::Usage);
        assert_eq!(
            refused(&["watch", "2s", "/stats"]).hint,
            "did you mean \0/status? \0/help lists the commands"
        );
    }
}
