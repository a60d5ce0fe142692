//! Timers and watches as file descriptors: timerfd_create(2), inotify(7) and rtnetlink(7).

#![allow(unsafe_code)]

use std::io;
use std::os::fd::{AsRawFd as _, FromRawFd as _, OwnedFd};
use std::path::PathBuf;
use std::time::Duration;

use rustix::fs::inotify::{self, CreateFlags, WatchFlags};
use rustix::net::netlink::SocketAddrNetlink;
use rustix::net::{AddressFamily, SocketFlags, SocketType};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// A descriptor that can be read when something has happened.
pub(super) struct Events(AsyncFd<OwnedFd>);

impl Events {
    fn new(descriptor: OwnedFd) -> io::Result<Self> {
        // SAFETY: an `OwnedFd` stays open and the same until it is dropped, and nothing here replaces it.
        let registered = unsafe { AsyncFd::register_with_interest(descriptor, Interest::READABLE) }?;
        Ok(Events(registered))
    }

    /// Waits for an event, and discards its content.
    pub(super) async fn next(&self) -> io::Result<()> {
        let read = |descriptor: &OwnedFd| -> io::Result<()> {
            // inotify needs room for an event with the longest name of a file.
            let mut buffer = [0_u8; 512];
            rustix::io::read(descriptor, &mut buffer[..])?;
            Ok(())
        };
        self.0.async_io(Interest::READABLE, read).await
    }
}

/// A timer that expires whenever the system's monotonic clock is at a multiple of `period`.
pub(super) fn timer(period: Duration) -> io::Result<Events> {
    // SAFETY: the call takes no pointer.
    let number = checked(unsafe {
        libc::timerfd_create(libc::CLOCK_MONOTONIC, libc::TFD_NONBLOCK | libc::TFD_CLOEXEC)
    })?;
    // SAFETY: the descriptor is new, so nothing else owns it.
    let descriptor = unsafe { OwnedFd::from_raw_fd(number) };

    let mut now = timespec(Duration::ZERO);
    // SAFETY: `now` outlives the call.
    checked(unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC, &mut now) })?;
    let first = super::time_to_multiple(Duration::new(now.tv_sec as u64, now.tv_nsec as u32), period);

    let times = libc::itimerspec { it_interval: timespec(period), it_value: timespec(first) };
    // SAFETY: `times` outlives the call, and the last argument may be null.
    checked(unsafe { libc::timerfd_settime(descriptor.as_raw_fd(), 0, &times, std::ptr::null_mut()) })?;
    Events::new(descriptor)
}

fn timespec(duration: Duration) -> libc::timespec {
    // SAFETY: it consists of integers. On some targets these include private padding.
    let mut time: libc::timespec = unsafe { std::mem::zeroed() };
    time.tv_sec = duration.as_secs() as _;
    time.tv_nsec = duration.subsec_nanos() as _;
    time
}

fn checked(result: libc::c_int) -> io::Result<libc::c_int> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

pub(super) fn folder_changes(folders: &[PathBuf]) -> io::Result<Events> {
    let of_files = WatchFlags::CREATE
        | WatchFlags::DELETE
        | WatchFlags::MODIFY
        | WatchFlags::MOVED_FROM
        | WatchFlags::MOVED_TO;
    let of_folder = WatchFlags::DELETE_SELF | WatchFlags::MOVE_SELF;

    let descriptor = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC)?;
    for folder in folders {
        inotify::add_watch(&descriptor, folder.as_path(), of_files | of_folder)?;
    }
    Events::new(descriptor)
}

pub(super) fn network_changes() -> io::Result<Events> {
    let groups = libc::RTMGRP_LINK | libc::RTMGRP_IPV4_IFADDR | libc::RTMGRP_IPV6_IFADDR;
    let flags = SocketFlags::NONBLOCK | SocketFlags::CLOEXEC;

    // The default protocol is NETLINK_ROUTE.
    let socket = rustix::net::socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, None)?;
    rustix::net::bind(&socket, &SocketAddrNetlink::new(0, groups as u32))?;
    Events::new(socket)
}
