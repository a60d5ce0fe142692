//! Facts about a Mac.

#![allow(unsafe_code)]

/// A text that tells this machine from others: its hardware's UUID. Empty if the system does not tell.
pub fn id() -> String {
    let mut uuid = [0_u8; 16];
    let wait = libc::timespec { tv_sec: 5, tv_nsec: 0 };
    // SAFETY: there is room for a UUID.
    match unsafe { libc::gethostuuid(uuid.as_mut_ptr(), &wait) } {
        0 => format!("{:032x}", u128::from_be_bytes(uuid)),
        _ => String::new(),
    }
}
