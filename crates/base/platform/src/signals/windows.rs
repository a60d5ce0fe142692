//! Signals on Windows, which has none: events of the console, the end of the session, and a named event by which one process asks
//! another to end.

#![allow(unsafe_code)]

use std::io;
use std::os::windows::io::AsRawHandle as _;
use std::ptr::{null, null_mut};
use std::sync::{LazyLock, Once};
use std::time::Duration;

use tokio::sync::watch;
use windows_sys::Win32::Foundation::{
    ERROR_ALREADY_EXISTS, GetLastError, HWND, LPARAM, LRESULT, WAIT_OBJECT_0, WPARAM,
};
use windows_sys::Win32::System::Console::{
    CTRL_BREAK_EVENT, CTRL_C_EVENT, CTRL_CLOSE_EVENT, CTRL_SHUTDOWN_EVENT, SetConsoleCtrlHandler,
};
use windows_sys::Win32::System::Threading::{
    CreateEventW, EVENT_MODIFY_STATE, INFINITE, OpenEventW, SetEvent, WaitForSingleObject,
};
use windows_sys::Win32::UI::WindowsAndMessaging::{
    CreateWindowExW, DefWindowProcW, DispatchMessageW, GetMessageW, MSG, RegisterClassW, WM_CLOSE,
    WM_ENDSESSION, WNDCLASSW,
};
use windows_sys::core::{BOOL, w};

use super::Signal;
use crate::windows::{OnlyThisUser, check, owned, wide};

/// How long Windows lets a process live after its console was closed or the session has ended.
const GRACE: Duration = Duration::from_secs(5);
/// How often the console's size is looked at. Windows tells of a change only to whoever reads the keys.
const SIZE_INTERVAL: Duration = Duration::from_millis(250);

/// For each [`Signal`], what wakes its listeners.
static SENDERS: LazyLock<[watch::Sender<()>; 4]> = LazyLock::new(Default::default);

/// Listens for some signals. While it does, they do not end the process.
pub struct Signals(Vec<watch::Receiver<()>>);

impl Signals {
    /// A closed console ends the process whatever it does, so here that is also [`Signal::Terminate`].
    pub fn listen(signals: &[Signal]) -> io::Result<Self> {
        static CONSOLE: Once = Once::new();
        static STARTED: [Once; 4] = [const { Once::new() }; 4];
        let receivers = signals.iter().map(|signal| SENDERS[*signal as usize].subscribe()).collect();
        let mut result = Ok(());
        // SAFETY: the handler is a function, which stays.
        CONSOLE.call_once(|| result = check(unsafe { SetConsoleCtrlHandler(Some(on_console_event), 1) }));
        for signal in signals {
            STARTED[*signal as usize].call_once(|| match signal {
                Signal::Terminate => {
                    // Without the event the process still ends in all other ways.
                    let _ = listen_for_requests();
                    std::thread::spawn(watch_session);
                }
                Signal::TerminalResized => drop(std::thread::spawn(watch_size)),
                Signal::Interrupt | Signal::TerminalClosed => {}
            });
        }
        result.map(|()| Signals(receivers))
    }

    /// Waits for any of them. Returns at once if one came since the last call. No signal is lost if the future is dropped.
    pub async fn received(&mut self) {
        use std::task::Poll;
        let mut changes: Vec<_> = self.0.iter_mut().map(|receiver| Box::pin(receiver.changed())).collect();
        std::future::poll_fn(|context| {
            let has_come = changes.iter_mut().any(|change| change.as_mut().poll(context).is_ready());
            if has_come { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

/// Returns whether anybody listens.
fn raise(signal: Signal) -> bool {
    SENDERS[signal as usize].send(()).is_ok()
}

/// Windows ends the process as soon as it has its answer. So the answer waits, while the process ends by itself.
fn end_in_order() {
    if raise(Signal::Terminate) | raise(Signal::TerminalClosed) {
        std::thread::sleep(GRACE);
    }
}

extern "system" fn on_console_event(event: u32) -> BOOL {
    match event {
        CTRL_C_EVENT | CTRL_BREAK_EVENT => return raise(Signal::Interrupt).into(),
        CTRL_CLOSE_EVENT | CTRL_SHUTDOWN_EVENT => end_in_order(),
        _ => {}
    }
    0
}

fn event_name(process_id: u32) -> Vec<u16> {
    wide(format!(r"Global\calotype-end-{process_id}"))
}

/// Raises [`Signal::Terminate`] in a process of this user that listens for it.
pub(crate) fn ask_to_end(process_id: u32) -> io::Result<()> {
    // SAFETY: the name ends with a zero, and the handle is new.
    unsafe {
        let event = owned(OpenEventW(EVENT_MODIFY_STATE, 0, event_name(process_id).as_ptr()))?;
        check(SetEvent(event.as_raw_handle()))
    }
}

fn listen_for_requests() -> io::Result<()> {
    let (name, rights) = (event_name(std::process::id()), OnlyThisUser::new()?);
    // SAFETY: the name ends with a zero, the rights outlive the call, and the handle is new.
    let (event, code) =
        unsafe { (owned(CreateEventW(&rights.attributes(), 0, 0, name.as_ptr()))?, GetLastError()) };
    // Another user may have made it, to end this process at will.
    if code == ERROR_ALREADY_EXISTS {
        return Err(io::ErrorKind::AlreadyExists.into());
    }
    std::thread::spawn(move || {
        // SAFETY: the event is open.
        while unsafe { WaitForSingleObject(event.as_raw_handle(), INFINITE) } == WAIT_OBJECT_0 {
            raise(Signal::Terminate);
        }
    });
    Ok(())
}

/// A program that uses `user32.dll` hears of a logoff or a shutdown only through a window. This one is never shown.
fn watch_session() {
    let name = w!("calotype");
    let class = WNDCLASSW { lpfnWndProc: Some(on_window_message), lpszClassName: name, ..Default::default() };
    let mut message = MSG::default();
    // SAFETY: the class's name and function are static, and the window is used on this thread only.
    unsafe {
        RegisterClassW(&class);
        let window =
            CreateWindowExW(0, name, name, 0, 0, 0, 0, 0, null_mut(), null_mut(), null_mut(), null());
        while !window.is_null() && GetMessageW(&mut message, window, 0, 0) > 0 {
            DispatchMessageW(&message);
        }
    }
}

extern "system" fn on_window_message(window: HWND, message: u32, first: WPARAM, second: LPARAM) -> LRESULT {
    match message {
        WM_ENDSESSION if first != 0 => end_in_order(),
        // From `taskkill`, or from an installer that wants to replace the program.
        WM_CLOSE => drop(raise(Signal::Terminate)),
        // SAFETY: the message is passed on as it came.
        _ => return unsafe { DefWindowProcW(window, message, first, second) },
    }
    0
}

fn watch_size() {
    let mut size = crate::tty::size(io::stdout());
    loop {
        std::thread::sleep(SIZE_INTERVAL);
        let former = std::mem::replace(&mut size, crate::tty::size(io::stdout()));
        if size != former {
            raise(Signal::TerminalResized);
        }
    }
}

/// Always `false`: Windows ends a process whose console is closed.
pub fn outlasts_terminal() -> bool {
    false
}
