//! Reads the lines that a person types at the prompt, with readline (the crate `rustyline`).
//!
//! Readline blocks, so it has a thread of its own. That thread reads one line or paste for each call of [`Reader::start_line`], and rests in
//! between, so that a running command has the terminal to itself. [`Reader::next`] returns the line.
//!
//! Readline can neither change its prompt nor handle Ctrl-Z as we need it while it waits for keys. In both cases one of our
//! callbacks leaves it by unwinding with a [`LeftReadline`]. [`read_line`] catches that, and starts readline again with the same
//! text.

use std::any::Any;
use std::io::{self, IsTerminal as _, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use platform::tty::RawMode;
use rustyline::config::Configurer as _;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{
    Cmd, ColorMode, CompletionType, ConditionalEventHandler, Config, Editor, Event, EventContext,
    EventHandler, ExternalPrinter, KeyEvent, RepeatCount,
};
use tokio::sync::mpsc;

use super::completion_source::CompletionSource;
use super::helper::Helper;
use super::hints::usages;
use super::history;
use super::live_prompt::{LeftReadline, LivePrompt, TypedText};
use super::paste_end::PasteEnd;
use super::slips::{self, InputLine};
use cli::api::{Code, Failure, Result};
use cli::ui::Paint;

/// Prints above the line that is being typed.
pub(crate) type Printer = Box<dyn ExternalPrinter + Send>;

/// If more completions than this fit, readline asks before it lists them.
const COMPLETIONS_LISTED_MAX: usize = 100;
/// How long to wait after sending the signal that suspends the process, as another thread may receive it first.
const SUSPEND_WAIT: Duration = Duration::from_millis(50);
/// How long the rest of a paste may take to arrive when it is thrown away.
const DISCARD_PAUSE: Duration = Duration::from_millis(50);

/// What the person typed, or how they ended the line.
pub(crate) enum ReadResult {
    Input(Input),
    /// Ctrl-C was pressed.
    Interrupted {
        line_is_empty: bool,
    },
    /// The terminal sent a byte that is no UTF-8. `typed` stood in the line before it.
    NotUtf8 {
        typed: String,
    },
    /// Ctrl-D, or the terminal was closed.
    End,
}

/// What came in one go: a typed line, or the lines of a paste.
pub(crate) struct Input {
    pub lines: Vec<InputLine>,
    /// What followed the last end of a line.
    pub begun: String,
}

/// How one call of readline has ended.
enum LineEnd {
    Line(String),
    /// The keys of a paste have stopped coming, after this beginning of a line.
    Paused(String),
    Interrupted,
    NotUtf8,
    End,
}

/// Reads lines through the readline thread.
pub(crate) struct Reader {
    /// Each message has the thread read one line, which begins with that text.
    line_requests: std::sync::mpsc::Sender<String>,
    results: mpsc::UnboundedReceiver<ReadResult>,
    pub completion_source: Arc<CompletionSource>,
    pub live_prompt: Arc<LivePrompt>,
}

impl Reader {
    /// Starts the thread. `history` is the file with earlier lines. The printer is `None` if the terminal's cursor cannot be moved.
    pub(crate) fn start(
        completion_source: CompletionSource,
        history: &Path,
        paint: Paint,
    ) -> Result<(Self, Option<Printer>)> {
        let completion_source = Arc::new(completion_source);
        let live_prompt = Arc::new(LivePrompt::default());
        let helper = Helper {
            completion_source: completion_source.clone(),
            live_prompt: live_prompt.clone(),
            usages: usages(),
            paint,
        };
        let mut editor = new_editor(helper)?;
        let _ = editor.load_history(history);
        let printer = editor.create_external_printer().ok().map(|p| Box::new(p) as Printer);
        let paste_printer = editor.create_external_printer().ok().map(|p| Box::new(p) as Printer);
        let mut line_editor = LineEditor {
            editor,
            live_prompt: live_prompt.clone(),
            completion_source: completion_source.clone(),
            paste_end: paste_printer.map(|printer| PasteEnd::start(live_prompt.clone(), printer)),
            history: history.to_owned(),
            has_ended: false,
        };

        let (line_requests, request_queue) = std::sync::mpsc::channel();
        let (result_sender, results) = mpsc::unbounded_channel();
        std::thread::spawn(move || {
            while let Ok(begun) = request_queue.recv() {
                if result_sender.send(line_editor.read_input(begun)).is_err() {
                    return;
                }
            }
        });
        Ok((Reader { line_requests, results, completion_source, live_prompt }, printer))
    }

    /// Starts to read a line after this prompt, with `begun` typed already. [`Reader::next`] returns it.
    pub(crate) fn start_line(&self, prompt: String, begun: String) {
        self.live_prompt.set_prompt(prompt);
        let _ = self.line_requests.send(begun);
    }

    pub(crate) async fn next(&mut self) -> ReadResult {
        self.results.recv().await.unwrap_or(ReadResult::End)
    }
}

fn new_editor(helper: Helper) -> Result<Editor<Helper, FileHistory>> {
    let no_terminal = |e: ReadlineError| {
        let hint = "give commands one by one (calotype --help), or as a script on standard input";
        Failure::new(Code::Usage, format!("this terminal cannot be used: {e}"), hint)
    };
    let config = Config::builder()
        .completion_type(CompletionType::List)
        .completion_prompt_limit(COMPLETIONS_LISTED_MAX)
        .auto_add_history(false)
        .history_ignore_dups(true)
        .and_then(|c| c.max_history_size(history::LINES_MAX))
        .map_err(no_terminal)?
        .build();
    let mut editor: Editor<Helper, FileHistory> = Editor::with_config(config).map_err(no_terminal)?;
    // With synchronized output the terminal would wait for the end of a drawing. But a prompt that changes leaves readline in
    // the middle of one (see `live_prompt`).
    editor.enable_synchronized_output(false);
    // With NO_COLOR readline would not call the helper when it draws, and so could not be left. The helper paints nothing then.
    if io::stdout().is_terminal() {
        editor.set_color_mode(ColorMode::Forced);
    }
    editor.set_helper(Some(helper));
    if platform::tty::CAN_SUSPEND {
        editor.bind_sequence(KeyEvent::ctrl('Z'), EventHandler::Conditional(Box::new(SuspendHandler)));
    }
    Ok(editor)
}

/// What readline's thread works with.
struct LineEditor {
    editor: Editor<Helper, FileHistory>,
    live_prompt: Arc<LivePrompt>,
    completion_source: Arc<CompletionSource>,
    /// `None` if the terminal's cursor cannot be moved.
    paste_end: Option<PasteEnd>,
    /// The file with earlier lines.
    history: PathBuf,
    /// Whether the input has ended right after the last lines.
    has_ended: bool,
}

impl LineEditor {
    /// Reads a line, and those that come with it. The terminal stays in raw mode all the time, so that no key gets lost in between.
    fn read_input(&mut self, begun: String) -> ReadResult {
        if self.has_ended {
            return ReadResult::End;
        }

        let mut raw_mode = self.paste_end.is_some().then(RawMode::begin);
        let mut texts = Vec::new();
        let mut line_end = read_line(&mut self.editor, &self.live_prompt, begun, &mut raw_mode);
        let begun = loop {
            match line_end {
                LineEnd::Line(text) => texts.push(text),
                LineEnd::Paused(begun) => break begun,
                LineEnd::Interrupted => {
                    return ReadResult::Interrupted { line_is_empty: self.live_prompt.line().is_empty() };
                }
                LineEnd::NotUtf8 => {
                    // Readline has dropped what it had read ahead. A paste with a hole in it must not be run.
                    discard_unread_keys();
                    let typed = if texts.is_empty() { self.live_prompt.line() } else { String::new() };
                    return ReadResult::NotUtf8 { typed };
                }
                LineEnd::End if texts.is_empty() => return ReadResult::End,
                LineEnd::End => {
                    self.has_ended = true;
                    break String::new();
                }
            }

            let mut read_next =
                || read_line(&mut self.editor, &self.live_prompt, String::new(), &mut raw_mode);
            line_end = match &self.paste_end {
                Some(paste_end) => paste_end.until_pause(texts.len(), read_next),
                // Such a terminal gives whole lines, and readline reads none ahead.
                None if platform::tty::has_unread_keys() => read_next(),
                None => LineEnd::Paused(String::new()),
            };
        };
        drop(raw_mode);

        let lines = slips::examine(&texts.join("\n"), &|word| self.completion_source.is_name(word));
        self.add_to_history(&lines);
        ReadResult::Input(Input { lines, begun })
    }

    /// Errors are ignored, as the prompt works without a history.
    fn add_to_history(&mut self, lines: &[InputLine]) {
        for entry in history::lines_to_keep(lines) {
            if self.editor.add_history_entry(entry).unwrap_or(false) {
                let _ = self.editor.append_history(&self.history);
            }
        }
    }
}

/// Reads one line. If the prompt changes meanwhile, the window grows, or the process was suspended and continued, readline starts
/// again with the text typed so far.
fn read_line(
    editor: &mut Editor<Helper, FileHistory>,
    live_prompt: &LivePrompt,
    begun: String,
    raw_mode: &mut Option<RawMode>,
) -> LineEnd {
    // Keys that were typed while the last command waited for the terminal's answers have been read with those.
    let left = format!("{begun}{}", terminal_images::take_typed_text());
    let mut typed_text = TypedText { left, right: String::new() };
    loop {
        let prompt = live_prompt.take_prompt();
        let initial_text = (typed_text.left.as_str(), typed_text.right.as_str());
        let result = catch_unwind(AssertUnwindSafe(|| editor.readline_with_initial(&prompt, initial_text)));
        let panic = match result {
            Ok(Ok(line)) => return LineEnd::Line(line),
            Ok(Err(ReadlineError::Interrupted)) => return LineEnd::Interrupted,
            Ok(Err(ReadlineError::Io(error))) if error.kind() == io::ErrorKind::InvalidData => {
                return LineEnd::NotUtf8;
            }
            Ok(Err(_)) => return LineEnd::End,
            Err(panic) => panic,
        };
        // `LeftReadline` is no real panic, but the way out of readline (see `live_prompt`).
        let Ok(left_readline) = (panic as Box<dyn Any>).downcast::<LeftReadline>() else {
            return LineEnd::End;
        };
        typed_text = match *left_readline {
            LeftReadline::PromptChanged(typed_text) => typed_text,
            LeftReadline::Paused(typed_text) => return LineEnd::Paused(typed_text.left + &typed_text.right),
            LeftReadline::Widened { typed_text, eraser } => {
                let mut out = io::stdout();
                let _ = out.write_all(eraser.as_bytes()).and_then(|()| out.flush());
                typed_text
            }
            LeftReadline::Suspended(typed_text) => {
                *raw_mode = None;
                suspend();
                *raw_mode = Some(RawMode::begin());
                typed_text
            }
        };
    }
}

/// Throws away the keys that wait, until no more come.
fn discard_unread_keys() {
    let mut keys = [0; 4096];
    loop {
        if !platform::tty::has_unread_keys() {
            std::thread::sleep(DISCARD_PAUSE);
        }
        if !platform::tty::has_unread_keys() || platform::tty::read_unbuffered(&mut keys).is_err() {
            return;
        }
    }
}

/// Handles Ctrl-Z by leaving readline. Readline itself would leave the terminal in raw mode.
struct SuspendHandler;

impl ConditionalEventHandler for SuspendHandler {
    fn handle(&self, _: &Event, _: RepeatCount, _: bool, context: &EventContext<'_>) -> Option<Cmd> {
        let typed_text = TypedText::split(context.line(), context.pos())?;
        resume_unwind(Box::new(LeftReadline::Suspended(typed_text)))
    }
}

/// Suspends the process, as the terminal does for Ctrl-Z. Returns when the process is continued.
fn suspend() {
    let _ = writeln!(io::stdout());
    if platform::tty::suspend().is_ok() {
        std::thread::sleep(SUSPEND_WAIT);
    }
}
