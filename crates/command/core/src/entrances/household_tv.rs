//! One TV for a whole household. Each home serves TVs on a port of its own, but the TV has only one bookmark.
//!
//! So while one home awaits a TV, all homes that ever had one give digits. Whoever types them takes the TV over with its secret, and
//! the address at which it waits sends it on. No home serves the album of another.
//!
//! All of these block, and must be called without the lock of the home's own record. A home that cannot be read or written is left out.

use std::net::{IpAddr, SocketAddr};

use super::televisions::{Television, WaitingCode, entrance_at};
use super::{GalleryFolder, Record};
use crate::prelude::*;

impl GalleryFolder {
    pub fn invite_tv_at_other_homes(&self, ip: IpAddr) {
        for (folder, record) in self.other_homes_with_tv_port() {
            let address = SocketAddr::new(ip, record.ports.televisions);
            let _ = folder.change(|record| {
                record.televisions.invite_for_other_home(address, clock_ms());
                Ok(())
            });
        }
    }

    /// The code of a TV that shows these digits at another home's address, and this computer's address in the TV's network.
    pub fn tv_code_at_other_home(&self, digits: &str) -> Option<(WaitingCode, IpAddr)> {
        self.other_homes_with_tv_port().into_iter().find_map(|(_, record)| {
            let code = record.televisions.code_with(digits, clock_ms())?;
            Some((code.clone(), record.televisions.invited_at(clock_ms())?.ip()))
        })
    }

    /// Tells the other homes that this one has let a TV in.
    pub fn take_tv_from_other_homes(&self, tv: &Television) {
        for (folder, _) in self.other_homes_with_tv_port() {
            let _ = folder.change(|record| {
                record.televisions.give_up(tv, clock_ms());
                Ok(())
            });
        }
    }

    /// The origin at which another home serves the TV with this secret now. `record` is this home's.
    pub fn origin_of_moved_tv(&self, record: &Record, secret: &str) -> Option<String> {
        record.televisions.forwards_at(clock_ms())?;

        self.other_homes_with_tv_port().into_iter().find_map(|(folder, record)| {
            let address = record.televisions.with_secret(secret, clock_ms())?.address;
            folder.is_served(address).then(|| entrance_at(address).origin())
        })
    }

    fn other_homes_with_tv_port(&self) -> Vec<(GalleryFolder, Record)> {
        let with_record = |folder: GalleryFolder| {
            let record = folder.read().ok()?;
            (record.ports.televisions != 0).then_some((folder, record))
        };
        self.siblings().into_iter().filter_map(with_record).collect()
    }
}
