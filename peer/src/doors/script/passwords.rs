//! Passwords in a script that names no password file.
//!
//! The line after the command answers the question, as it would at the prompt, unless that line is a command, a comment or empty.
//! If `/register` gets no answer, the home keeps a generated password. In a home without an account, `/login` with a free name then
//! does the same, since the prompt would offer that account.
//!
//! A line without a slash is otherwise chat. Any such line after a question may be a password, so there is no chat until the next
//! valid command.

use std::path::Path;
use std::time::Duration;

use cli::api::Command as _;
use household::FirstPassword;

use super::Script;
use crate::doors::password::{self, NoPassword};
use crate::doors::{CANCELLED, Invocation, report_failure};
use cli::ParsedLine;
use cli::api::{Cause, Code, Failure, PromptFacts, Register, Result, Secret};
use cli::command_line::TypedLine;
use cli::ui::{Ui, clean};
use cli::{
    DoorTask, GlobalFlags, OwnerProof, PasswordCommand, PasswordSource, PromptCommand, RecoveryWordsSource,
    command_line,
};

/// How long a command waits for the next line if it can also do without an answer. Whoever writes into the pipe may be waiting
/// for the command's reply.
const ANSWER_WAIT: Duration = Duration::from_millis(500);

const CHAT_HINT: &str = "if it is meant as chat, begin the line with \0/say";

/// A command that asks for a password.
pub(crate) struct Question {
    /// What to do if the next lines answer. [`PasswordSource::Stdin`] stands for those lines.
    if_answered: Result<DoorTask>,
    /// What to do if they do not.
    otherwise: Result<DoorTask>,
    /// The generated password that the command replaces. The script need not give it, but may.
    generated_old: Option<Secret>,
}

impl Question {
    /// `task` is what the `words` of a line come to with its `flags`. Returns `None` if the line asks nothing.
    pub(crate) fn of(
        task: &Result<DoorTask>,
        words: &[String],
        invocation: &Invocation,
        flags: &GlobalFlags,
    ) -> Option<Self> {
        let needs_password = match task {
            Ok(task) => password::source_of(task).is_some(),
            Err(failure) => {
                failure.code == Code::Auth || failure.code == Code::Exists && words[0] == "register"
            }
        };
        if !needs_password || flags.password_file.is_some() {
            return None;
        }

        let PromptCommand::Common(command) = cli::parse_line(words).ok()?.0.command else {
            return None;
        };
        let flags_with_input =
            GlobalFlags { password_stdin: true, password_is_inherited: false, ..flags.clone() };
        let mut if_answered = command.into_task(&invocation.context(&flags_with_input));

        // As at the prompt, nobody is asked for an old password that was generated.
        let mut generated_old = None;
        if let Ok(DoorTask::NeedsPassword { command, .. }) = &mut if_answered
            && let PasswordCommand::ChangePassword(OwnerProof::Password(old)) = command
            && let Some(generated) = invocation.context(flags).generated_password()
        {
            *old = generated;
            generated_old = FirstPassword::of(&invocation.settings.home.value).read();
        }

        // `--password-stdin` without a password ends as `auth`, whatever else is wrong.
        let otherwise = match task.clone() {
            Err(failure) if failure.code == Code::Exists => Err(Failure { code: Code::Auth, ..failure }),
            task => task,
        };
        Some(Question { if_answered, otherwise, generated_old })
    }

    /// How many lines answer it.
    fn answer_count(&self) -> usize {
        let Ok(task) = &self.if_answered else { return 0 };
        let change = PasswordCommand::ChangePassword(OwnerProof::Password(PasswordSource::Stdin));
        let asks_for_old = matches!(task, DoorTask::NeedsPassword { command, .. } if *command == change);

        usize::from(asks_for_old) + usize::from(password::source_of(task) == Some(&PasswordSource::Stdin))
    }

    /// Whether its last answer is a new password.
    fn asks_for_new(&self) -> bool {
        let Ok(DoorTask::NeedsPassword { command, from }) = &self.if_answered else { return false };
        *from == PasswordSource::Stdin && command.sets_new_password()
    }

    /// The name to register, if the line is a `/register` that names no source of a password.
    fn new_user(&self) -> Option<String> {
        match (&self.if_answered, &self.otherwise) {
            (Ok(DoorTask::NeedsPassword { command: PasswordCommand::Register(user), .. }), Err(_)) => {
                Some(user.clone())
            }
            _ => None,
        }
    }

    /// The name, if the line is a `/login` that names no source of a password, in a home without an account.
    fn login_without_account(&self, home: &Path) -> Option<String> {
        match (&self.if_answered, &self.otherwise) {
            (Ok(DoorTask::NeedsPassword { command: PasswordCommand::Login(user), .. }), Err(_)) => {
                cli::new_user_name(user).ok().filter(|_| !node::has_account(home))
            }
            _ => None,
        }
    }
}

/// What the lines after a question mean, if they are no commands.
#[derive(Default)]
pub(crate) enum AfterQuestion {
    /// They are chat, as anywhere else.
    #[default]
    Nothing,
    /// This new password was set before the next line had come. That line may repeat it.
    Repetition(Secret),
    /// The command needs no further answer, has failed, or has not waited. The lines are skipped.
    UnusedAnswers,
    /// The account was made with a generated password before the next line had come. An answer replaces that password.
    LateAnswer,
}

/// Whether a line begins with a command that may ask for a password, even if it is misspelt or the rest of it is wrong.
pub(crate) fn may_ask(line: &str) -> bool {
    let first_word = command_line::trim_invisible(line).split_whitespace().next().unwrap_or_default();
    let command = cli::bare::command_named(first_word.trim_start_matches('/'));

    let asking_commands = cli::commands_asking_for_password();
    let is_misspelt = |typed| terminal::nearest(typed, &asking_commands).is_some();
    let asks = match command {
        Some("set-role") => line.split_whitespace().any(|word| word == "owner"),
        Some(name) => asking_commands.iter().any(|asking| asking == name),
        None => first_word.strip_prefix('/').is_some_and(is_misspelt),
    };
    asks && !line.contains("--password-file")
}

impl Script<'_> {
    /// Gets the answer to a question, and carries out its command. Returns the exit code.
    pub(super) async fn run_question(&mut self, mut question: Question, ui: &Ui) -> u8 {
        if question.answer_count() > 0 || question.generated_old.is_some() {
            self.after_question = AfterQuestion::UnusedAnswers;
        }

        let new_user = question.new_user();
        let free_login_name = match Box::pin(self.check_unknown_login(&mut question)).await {
            Ok(name) => name,
            Err(failure) => return report_failure(ui, &failure),
        };
        let may_generate = match &new_user {
            Some(user) => match self.uses_built_in_central(user).await {
                Ok(is_built_in) => is_built_in,
                Err(failure) => return report_failure(ui, &failure),
            },
            None => free_login_name.is_some(),
        };
        let has_generated =
            matches!(question.otherwise.as_ref().map(password::source_of), Ok(Some(PasswordSource::File(_))));

        let mut answers = Vec::new();
        while answers.len() < question.answer_count() {
            tokio::select! {
                biased;
                () = self.lines.wait_for_next() => {}
                () = tokio::time::sleep(ANSWER_WAIT), if may_generate || has_generated => {}
                () = self.interrupt.pressed() => return CANCELLED,
            }
            let Some(answer) = self.lines.next_as(as_answer) else { break };
            self.answer_lines += 1;

            let is_generated_old =
                question.generated_old.take().is_some_and(|old| old.0.trim() == answer.0.trim());
            if !is_generated_old {
                answers.push(answer);
            }
        }

        let has_new_password = question.asks_for_new() && answers.len() == question.answer_count();
        // A password means that the script expects an account, so its name is then more likely mistyped than new.
        let free_login_name = free_login_name.filter(|_| answers.is_empty());
        if let Some(user) = &free_login_name {
            ui.print_message(&format!("there is no account {} yet, so it is made now\n", clean(user)));
        }
        let new_user = new_user.or(free_login_name);

        let code = match (answers.last(), &new_user) {
            (Some(answer), _) if has_new_password => {
                let task = self.confirm_new_password(answer, ui).await.and(question.if_answered);
                self.run_answered(task, &answers, ui).await
            }
            (Some(_), _) => self.run_answered(question.if_answered, &answers, ui).await,
            (None, Some(user)) if may_generate => {
                self.after_question = AfterQuestion::LateAnswer;
                self.register_with_generated_password(user.clone(), ui).await
            }
            (None, _) => self.run_answered(question.otherwise.map_err(mention_next_line), &[], ui).await,
        };

        if code != 0 {
            self.after_question = AfterQuestion::UnusedAnswers;
        }
        self.is_first_run |= code == 0 && new_user.is_some();
        code
    }

    /// Compares the new password that was just read with its repetition, if one follows. Errors: `usage` if they differ.
    async fn confirm_new_password(&mut self, password: &Secret, ui: &Ui) -> Result<()> {
        let line_number = self.line_number + self.answer_lines;
        let _ = tokio::time::timeout(ANSWER_WAIT, self.lines.wait_for_next()).await;

        if let Some(repetition) = self.lines.next_as(as_answer) {
            self.answer_lines += 1;
            if repetition != *password {
                return Err(passwords_differ("neither was set"));
            }
        } else {
            self.after_question = AfterQuestion::Repetition(password.clone());
        }

        ui.print_message(&format!("line {line_number} is taken as the new password\n"));
        Ok(())
    }

    /// Deals with a line that still belongs to the last question, and returns its exit code. Returns `None` for any other line.
    pub(super) async fn run_rest_of_answer(&mut self, line: &str, ui: &Ui) -> Option<u8> {
        if matches!(self.after_question, AfterQuestion::Nothing) {
            return None;
        }

        let expected = std::mem::replace(&mut self.after_question, AfterQuestion::UnusedAnswers);
        match (expected, as_answer(line)) {
            (AfterQuestion::Repetition(password), Some(answer)) if password == answer => Some(0),
            (AfterQuestion::Repetition(_), Some(_)) => {
                Some(report_failure(ui, &passwords_differ("the first one was set before the second came")))
            }
            (AfterQuestion::LateAnswer, Some(answer)) => {
                let file = self.invocation.settings.home.value.join(node::household::FIRST_PASSWORD);
                let command =
                    PasswordCommand::ChangePassword(OwnerProof::Password(PasswordSource::File(file)));
                let task = DoorTask::NeedsPassword { command, from: PasswordSource::Stdin };

                let task = self.confirm_new_password(&answer, ui).await.map(|()| task);
                Some(self.run_answered(task, &[answer], ui).await)
            }
            (_, None) if !is_chat_with_slash(line) => None,
            _ => {
                ui.print_message(&format!(
                    "line {} is skipped, because it may be a password; {CHAT_HINT}\n",
                    self.line_number
                ));
                Some(0)
            }
        }
    }

    async fn run_answered(&mut self, task: Result<DoorTask>, answers: &[Secret], ui: &Ui) -> u8 {
        match task.and_then(|task| complete(task, answers)) {
            Ok(task) => Box::pin(self.run_task(task, &ParsedLine::default(), ui)).await,
            Err(failure) => report_failure(ui, &failure),
        }
    }

    /// Opens the home in which `user` will be registered, and asks its node. That may belong to another process, with other settings.
    async fn uses_built_in_central(&mut self, user: &str) -> Result<bool> {
        let register = Register { user: user.to_owned(), password: Secret::default() };
        let control = self.connect_for(&DoorTask::Ask(register.into())).await?;

        let facts: PromptFacts = control.get(cli::api::Prompt::default().in_current_album()).await?;
        Ok(facts.central_name.as_deref() == Some(node::account::EMBEDDED))
    }

    /// For a `/login` in a home without an account: returns the name if the built-in central lacks it, so that it can be registered.
    /// If the name is taken, the question gets a failure that says what to do, for the case that no password follows.
    async fn check_unknown_login(&mut self, question: &mut Question) -> Result<Option<String>> {
        let Some(user) = question.login_without_account(&self.invocation.settings.home.value) else {
            return Ok(None);
        };

        if !self.uses_built_in_central(&user).await? {
            return Ok(None);
        }

        // The line above has opened the home.
        let Some(host) = &self.host else { return Ok(None) };
        match host.control.get(cli::api::CheckNewName { user: user.clone() }).await.map(drop) {
            Ok(()) => return Ok(Some(user)),
            Err(failure) if failure.code == Code::Exists => {
                let message = format!("{}, but not in this home", failure.message);
                question.otherwise = Err(Failure::new(Code::Auth, message, failure.hint));
            }
            Err(failure) if failure.code == Code::Unreachable => return Err(failure),
            // The command itself reports it.
            Err(_) => {}
        }
        Ok(None)
    }

    async fn register_with_generated_password(&mut self, user: String, ui: &Ui) -> u8 {
        let password = FirstPassword::of(&self.invocation.settings.home.value).read_or_make();
        let task = password.map(|password| DoorTask::Ask(Register { user, password }.into()));

        let code = self.run_answered(task, &[], ui).await;
        if code == 0 {
            ui.print_message(
                "no password was given, so this home keeps a generated one; \0/changePassword replaces it\n",
            );
        }
        code
    }
}

/// The password in a line that follows a question, if the line is one. Only a slash makes it a command, since a password may
/// begin with a command's name, as `open sesame` does.
fn as_answer(line: &str) -> Option<Secret> {
    let text = command_line::trim_invisible(line);
    let is_answer = !text.is_empty() && !text.starts_with(['#', '/']);
    is_answer.then(|| Secret(line.to_owned()))
}

fn is_chat_with_slash(line: &str) -> bool {
    command_line::trim_invisible(line).starts_with('/')
        && matches!(command_line::read(line), Ok(TypedLine::Chat(_)))
}

fn passwords_differ(outcome: &str) -> Failure {
    let hint = format!("the line after a new password has to repeat it; {CHAT_HINT}");
    Failure::new(Code::Usage, format!("the two passwords differ, and {outcome}"), hint)
}

/// Adds the other way to a hint that asks for a password file.
fn mention_next_line(mut failure: Failure) -> Failure {
    if failure.cause() == Some(&Cause::PasswordNeeded) {
        failure.hint.push_str("; or write the password into the script's next line");
    }
    failure
}

/// Gives a command its passwords, if it needs any: from the files that it names, or from these answers.
pub(crate) fn complete(task: DoorTask, answers: &[Secret]) -> Result<DoorTask> {
    if let DoorTask::NeedsPassword {
        command: PasswordCommand::Recover { words: RecoveryWordsSource::Stdin, .. },
        ..
    } = &task
    {
        let why = "standard input is the script, so it cannot be the recovery words as well";
        return Err(Failure::new(Code::Usage, why, "give them with --words-file FILE"));
    }

    match password::complete_task_with_answers(task, answers) {
        Ok(task) => Ok(task),
        Err(NoPassword::Failure(failure)) => Err(failure),
        Err(NoPassword::Cancelled) => Err(Failure::new(Code::Auth, "no password was given", "try again")),
    }
}
