//! Facts about a machine with Windows.

#![allow(unsafe_code)]

use std::ptr::null_mut;

use windows_sys::Win32::System::Registry::{
    HKEY_LOCAL_MACHINE, RRF_RT_REG_SZ, RRF_SUBKEY_WOW6464KEY, RegGetValueW,
};
use windows_sys::Win32::System::SystemInformation::{ComputerNameDnsHostname, GetComputerNameExW};
use windows_sys::core::w;

/// The machine's name.
pub fn host_name() -> String {
    // SAFETY: there is room for as many units as is said.
    read_text(|text| unsafe {
        GetComputerNameExW(ComputerNameDnsHostname, text.as_mut_ptr(), &mut (text.len() as u32)) != 0
    })
}

/// A text that tells this installation of the system from others; empty if it has none.
pub fn id() -> String {
    let (key, name, kind) =
        (w!(r"SOFTWARE\Microsoft\Cryptography"), w!("MachineGuid"), RRF_RT_REG_SZ | RRF_SUBKEY_WOW6464KEY);
    read_text(|text| {
        let mut bytes = size_of_val(text) as u32;
        // SAFETY: there is room for as many bytes as is said.
        unsafe {
            RegGetValueW(
                HKEY_LOCAL_MACHINE,
                key,
                name,
                kind,
                null_mut(),
                text.as_mut_ptr().cast(),
                &mut bytes,
            ) == 0
        }
    })
}

/// The text that `fill` writes; empty if it fails.
fn read_text(fill: impl FnOnce(&mut [u16]) -> bool) -> String {
    let mut text = [0; 256];
    let len = if fill(&mut text) { text.iter().take_while(|unit| **unit != 0).count() } else { 0 };
    String::from_utf16_lossy(&text[..len])
}
