//! `browse`: an album in the full terminal. The crate `browse` decides what the keys do and what is shown. This is the loop around it,
//! with all that touches the world:
//!
//! | file | what it does |
//! |---|---|
//! | `full_screen.rs` | takes over the terminal, and gives it back |
//! | `keyboard.rs` | reads keys |
//! | `requests.rs` | reads the list from the node, and runs the commands of keys |
//! | `loader.rs` | makes pictures |
//!
//! The loop waits for nothing but its events. Requests and pictures are tasks of their own, so a key is answered at once.

mod full_screen;
mod keyboard;
mod loader;
mod requests;

use std::time::{Duration, Instant};

use browse::{
    Action, Browser, CloseUpPicture, CloseUpRequest, Control as TerminalControl, Detail, Outcome, Page,
    PictureWish, Pictures, Screen,
};
use cli::api::InAlbum;
use cli::api::{Code, ContactSheet, Failure, News, Notice, Result, SheetPage};
use cli::control::{Control, NewsStream};
use cli::ui::{Ui, notice};
use platform::signals::Signal;
use platform::tty;
use terminal_images::input::Input;
use terminal_images::{Cells, Display, SETTLE_TIME, TypedAhead};
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use self::full_screen::FullScreen;
use self::keyboard::Keyboard;
use self::loader::Loader;
use self::requests::{BrowsedAlbum, failure_text};
use super::interrupt::listen;
use super::perform::{CommandError, ask_with_progress};
use super::repl::news_feed::{is_left_out, is_own_action};

/// How long news is collected, so that an import by another member costs few pages and makes one line.
const NEWS_COLLECT_TIME: Duration = Duration::from_millis(200);
/// How many events may wait for the loop.
const EVENTS_MAX: usize = 16;
/// While further keys or pictures are coming, the screen is drawn only this often.
const BUSY_FRAME_TIME: Duration = Duration::from_millis(100);
/// How long the commands that are still running at the end usually take at most.
const LEAVING_TIME: Duration = Duration::from_millis(500);
/// How long to wait after sending the signal that suspends the process, as another thread may receive it first.
const SUSPEND_WAIT: Duration = Duration::from_millis(50);

/// What a task tells the loop.
enum Event {
    /// With the serial number of its request.
    Page(u64, Result<Page>),
    /// With the hash of their photo.
    Details(String, Vec<Detail>),
    CloseUp(CloseUpRequest, Result<CloseUpPicture>),
    ActionEnded(Outcome),
    News(Vec<Notice>),
    NodeEnded,
}

/// Shows the images that `sheet` chooses, until the person leaves.
pub(crate) async fn run(
    sheet: InAlbum<ContactSheet>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let mut news = control.watch().await?;
    news.wait_until_accepted().await?;

    // The first page is read before the terminal is touched, so that a wrong name fails as in any command.
    let mut album = BrowsedAlbum::new(control.clone(), sheet);
    let mut browser = Browser::new(window_size(), Display::of_terminal(ui.out.has_color()));
    browser.set_narrowed(!album.sheet.which.names.is_empty() || album.sheet.which.select.narrows());

    let request = browser.take_page_request().expect("a new browser has no page");
    let page: SheetPage = ask_with_progress(album.page_request(&request), control, ui, stop).await?.take()?;

    album.sheet.album = Some(page.album_id.into());
    album.sheet.allows_missing = true;
    let user = page.user.clone();
    browser.page_arrived(request.serial, album.to_page(page, &request.scope));

    let (event_sender, events) = mpsc::channel(EVENTS_MAX);
    let _news_task = AbortOnDropHandle::new(platform::tasks::spawn(forward_news(
        news,
        control.clone(),
        event_sender.clone(),
    )));
    let mut session = Session {
        browser,
        loader: Loader::new(album.clone()),
        album,
        user,
        wants_color: ui.out.has_color(),
        display: Display::of_terminal(ui.out.has_color()),
        pictures: Pictures::default(),
        wanted: Vec::new(),
        event_sender,
        events,
        page_task: None,
        details_task: None,
        action_task: None,
        close_up_task: None,
    };

    while session.run_on_terminal().await? == TerminalControl::Suspend {
        if tty::suspend().is_ok() {
            std::thread::sleep(SUSPEND_WAIT);
        }
    }
    Ok(())
}

/// The terminal while the browser has it.
struct Terminal {
    // The keyboard has to be dropped before the full screen.
    keyboard: Keyboard,
    full_screen: FullScreen,
    screen: Screen,
    display: Display,
    /// Whether another window of tmux is shown, over which our pictures would be drawn.
    is_hidden: bool,
}

impl Terminal {
    /// Clears the screen, and forgets what it showed.
    fn clear(&mut self) -> std::io::Result<()> {
        // tmux hands on nothing from a hidden window, and Kitty's pictures would stay above the window that it shows instead.
        if self.is_hidden {
            terminal_images::write_around_tmux(&self.screen.forget(&self.display.without_tmux()));
        }
        self.full_screen.write(&format!("{}\x1b[0m\x1b[H\x1b[2J", self.screen.forget(&self.display)))?;
        if self.display.goes_past_tmux() {
            std::thread::sleep(SETTLE_TIME);
        }
        Ok(())
    }

    fn show(&mut self, frame: &browse::Frame) -> std::io::Result<()> {
        let changes = if self.is_hidden { String::new() } else { self.screen.update(frame, &self.display) };
        // Between these two sequences a terminal shows nothing half done. tmux would end that by drawing over our pictures.
        if changes.is_empty() || self.display.goes_past_tmux() {
            return self.full_screen.write(&changes);
        }
        self.full_screen.write(&format!("\x1b[?2026h{changes}\x1b[?2026l"))
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.full_screen.write(&self.screen.forget(&self.display));
    }
}

struct Session {
    browser: Browser,
    album: BrowsedAlbum,
    /// The name of the user, whose own doings are no news.
    user: Option<String>,
    wants_color: bool,
    /// How the `pictures` are drawn.
    display: Display,
    pictures: Pictures,
    /// The pictures that the last frame has wanted.
    wanted: Vec<PictureWish>,
    loader: Loader,
    event_sender: mpsc::Sender<Event>,
    events: mpsc::Receiver<Event>,
    // A new task takes the place of the last one of its kind, and so stops it.
    page_task: Option<AbortOnDropHandle<()>>,
    details_task: Option<AbortOnDropHandle<()>>,
    action_task: Option<AbortOnDropHandle<()>>,
    close_up_task: Option<AbortOnDropHandle<()>>,
}

impl Session {
    /// Takes the terminal, until the browser ends or is suspended.
    async fn run_on_terminal(&mut self) -> Result<TerminalControl, CommandError> {
        let mut end_signals = listen(&[Signal::Terminate, Signal::TerminalClosed])?;
        let mut size_changes = listen(&[Signal::TerminalResized])?;
        let mut seconds = interval(Duration::from_secs(1));
        seconds.set_missed_tick_behavior(MissedTickBehavior::Delay);

        let mut terminal = self.open_terminal()?;
        if let Some(coarseness) = self.display.coarseness() {
            self.browser.explain_coarseness(coarseness);
        }
        terminal_images::take_typed_input().into_iter().for_each(|input| self.browser.input(input));

        let mut last_frame_time = Instant::now();
        let mut has_new_picture = false;
        let mut has_freed_memory = false;
        let mut leaving_since: Option<Instant> = None;
        loop {
            self.start_requests();
            match self.browser.take_control() {
                Some(TerminalControl::Redraw) => self.fit_to(&mut terminal)?,
                Some(TerminalControl::Suspend) if !tty::CAN_SUSPEND => {}
                Some(control) => return Ok(control),
                None => {}
            }

            // To draw after each key of many, or after each picture of a screen, would cost more than these themselves.
            let is_more_coming = tty::has_unread_keys() || (has_new_picture && !self.loader.is_idle());
            let is_frame_put_off = is_more_coming && last_frame_time.elapsed() < BUSY_FRAME_TIME;
            if !is_frame_put_off {
                self.draw(&mut terminal)?;
                last_frame_time = Instant::now();
            }
            has_new_picture = false;

            // What is typed after `q` is for the prompt. Only if the last commands take long is a Ctrl-C looked for.
            leaving_since = self.browser.is_leaving().then(|| leaving_since.unwrap_or_else(Instant::now));
            let reads_keys = leaving_since.is_none_or(|since| since.elapsed() > LEAVING_TIME);

            tokio::select! {
                input = terminal.keyboard.next(), if reads_keys => match input {
                    Some(Input::Focus(_)) => self.follow_tmux(&mut terminal)?,
                    Some(input) => self.browser.input(input),
                    None => return Ok(TerminalControl::Quit),
                },
                Some(event) = self.events.recv() => {
                    has_freed_memory |= matches!(event, Event::CloseUp(..));
                    self.take_event(event)?;
                }
                (wish, picture) = self.loader.next() => {
                    self.pictures.insert(wish, picture);
                    self.loader.work_on(&self.wanted, &self.pictures, self.display);
                    has_new_picture = true;
                    has_freed_memory = true;
                }
                () = sleep_until((last_frame_time + BUSY_FRAME_TIME).into()), if is_frame_put_off => {}
                () = size_changes.received() => self.fit_to(&mut terminal)?,
                () = end_signals.received() => return Ok(TerminalControl::Quit),
                _ = seconds.tick() => {
                    self.browser.tick();
                    self.pictures.retry_absent();
                    // Pictures are made on many threads, and the allocator would keep the peak of each.
                    if std::mem::take(&mut has_freed_memory) {
                        platform::process::release_free_memory();
                    }
                    // tmux tells of the focus only if its option `focus-events` is on.
                    self.follow_tmux(&mut terminal)?;
                }
            }
        }
    }

    fn open_terminal(&mut self) -> std::io::Result<Terminal> {
        let full_screen = FullScreen::enter()?;
        if self.wants_color {
            terminal_images::ask(TypedAhead::Take);
        }

        let keyboard = Keyboard::start();
        let mut terminal = Terminal {
            keyboard,
            full_screen,
            screen: Screen::default(),
            display: self.display,
            is_hidden: false,
        };
        self.fit_to(&mut terminal)?;
        Ok(terminal)
    }

    /// Starts on an empty screen, with the size that the terminal and its font have now.
    fn fit_to(&mut self, terminal: &mut Terminal) -> std::io::Result<()> {
        let display = Display::of_terminal(self.wants_color);
        if display != self.display {
            self.display = display;
            self.pictures = Pictures::default();
            self.loader.stop_all();
        }
        self.browser.resize(window_size(), display);

        terminal.display = display;
        terminal.is_hidden = display.is_hidden_by_tmux();
        terminal.clear()
    }

    /// tmux knows nothing of pictures that went past it. It neither hides them with their window, nor brings them back.
    fn follow_tmux(&mut self, terminal: &mut Terminal) -> std::io::Result<()> {
        if self.display.is_hidden_by_tmux() != terminal.is_hidden {
            self.fit_to(terminal)?;
        }
        Ok(())
    }

    fn draw(&mut self, terminal: &mut Terminal) -> std::io::Result<()> {
        let frame = self.browser.frame(&self.pictures);
        terminal.show(&frame)?;

        self.pictures.keep(&frame.wanted);
        self.loader.work_on(&frame.wanted, &self.pictures, self.display);
        self.wanted = frame.wanted;
        Ok(())
    }

    fn start_requests(&mut self) {
        if let Some(action) = self.browser.take_action() {
            if let Action::Say(text) = &action
                && requests::why_not_said(text).is_none()
            {
                self.browser.show_news(&format!("you: {text}"));
            }
            let album = self.album.clone();
            self.action_task = Some(self.spawn(async move { Event::ActionEnded(album.run(&action).await) }));
        }

        if let Some(request) = self.browser.take_page_request() {
            let album = self.album.clone();
            let read_page = async move { Event::Page(request.serial, album.read_page(&request).await) };
            self.page_task = Some(self.spawn(read_page));
        }

        if let Some(target) = self.browser.take_details_request() {
            let album = self.album.clone();
            let read_details =
                async move { Event::Details(target.hash.clone(), album.read_details(&target).await) };
            self.details_task = Some(self.spawn(read_details));
        }

        if let Some(request) = self.browser.take_close_up_request() {
            let picture = self.loader.close_up(request.clone());
            self.close_up_task = Some(self.spawn(async move { Event::CloseUp(request, picture.await) }));
        } else if !self.browser.shows_close_up() {
            self.close_up_task = None;
            self.loader.end_close_up();
        }
    }

    fn spawn(&self, work: impl Future<Output = Event> + Send + 'static) -> AbortOnDropHandle<()> {
        let event_sender = self.event_sender.clone();
        AbortOnDropHandle::new(platform::tasks::spawn(async move {
            let _ = event_sender.send(work.await).await;
        }))
    }

    fn take_event(&mut self, event: Event) -> Result<()> {
        match event {
            Event::Page(serial, Ok(page)) => self.browser.page_arrived(serial, page),
            Event::Page(serial, Err(failure)) => {
                if !self.browser.page_failed(serial, &failure_text(&failure)) {
                    return Err(failure);
                }
            }
            Event::Details(hash, details) => self.browser.details_arrived(hash, details),
            Event::CloseUp(request, picture) => {
                self.browser.close_up_arrived(request, picture.map_err(|failure| failure.message));
            }
            Event::ActionEnded(outcome) => self.browser.action_ended(outcome),
            Event::News(notices) => self.take_news(notices),
            Event::NodeEnded => {
                let why = "the calotype that ran here has ended";
                return Err(Failure::new(Code::Unreachable, why, "\0/browse goes on with a new one"));
            }
        }
        Ok(())
    }

    fn take_news(&mut self, mut notices: Vec<Notice>) {
        // News names its album, so that of a new name does not look like ours.
        notices.retain(|notice| {
            notice.album.as_deref() == Some(self.browser.album())
                || matches!(notice.news, News::AlbumRenamed { .. })
        });
        if notices.iter().any(|notice| !matches!(notice.news, News::Chat { .. })) {
            self.browser.album_changed();
        }

        for notice in &notices {
            match &notice.news {
                News::ImageRemoved { hash, by, .. } => self.browser.photo_removed(hash, by),
                News::ImageAdded { hash, .. } => self.browser.photo_added(hash),
                _ => {}
            }
        }

        notices.retain(|notice| !is_left_out(notice) && !is_own_action(notice, self.user.as_deref()));
        for line in notice::summary(&notices) {
            self.browser.show_news(&line);
        }
    }
}

fn window_size() -> Cells {
    let (columns, rows) = tty::size(std::io::stdout()).unwrap_or_default();
    Cells { columns: columns.max(1), rows: rows.max(1) }
}

async fn forward_news(news: NewsStream, control: Control, event_sender: mpsc::Sender<Event>) {
    let mut news = super::lasting_news::LastingNews::new(news);
    while let Ok(Some(first)) = news.next().await {
        let mut notices = vec![first];
        let deadline = tokio::time::Instant::now() + NEWS_COLLECT_TIME;
        while let Ok(Ok(Some(notice))) = timeout_at(deadline, news.next()).await {
            notices.push(notice);
        }
        let notices = super::recipe_names::with_image_names(notices, &control).await;
        let _ = event_sender.send(Event::News(notices)).await;
    }
    let _ = event_sender.send(Event::NodeEnded).await;
}
