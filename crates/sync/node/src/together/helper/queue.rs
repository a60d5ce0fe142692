//! Limits how many parts (some rows of a filtered image each) other devices may have waiting on this machine. The queue is only a
//! count for each device: the parts themselves wait in their own tasks.

use std::sync::Arc;

use crdt::id::PublicKey;
use shared_work::{Refusal, RefusalCode};

use super::{HelperService, refusal};
use crate::together::limits::{PARTS_MAX, PARTS_PER_DEVICE_MAX};

impl HelperService {
    /// Takes a part of this device into the queue, unless the queue is full.
    pub(super) fn queue_part(this: &Arc<Self>, device: PublicKey) -> Result<QueuedPart, Refusal> {
        let mut queued_parts = this.queued_parts.lock();
        let of_all_devices: usize = queued_parts.values().sum();
        let of_device = queued_parts.entry(device).or_default();
        if *of_device >= PARTS_PER_DEVICE_MAX || of_all_devices >= PARTS_MAX {
            queued_parts.retain(|_, of_device| *of_device > 0);
            return Err(refusal(RefusalCode::Busy, "enough is waiting here"));
        }
        *of_device += 1;
        Ok(QueuedPart { service: this.clone(), device })
    }
}

/// Counts a part of a device as queued until it is dropped.
pub(super) struct QueuedPart {
    pub service: Arc<HelperService>,
    pub device: PublicKey,
}

impl Drop for QueuedPart {
    fn drop(&mut self) {
        let mut queued_parts = self.service.queued_parts.lock();
        if let Some(of_device) = queued_parts.get_mut(&self.device) {
            *of_device -= 1;
        }
        queued_parts.retain(|_, of_device| *of_device > 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_queue_is_limited_for_each_device_and_for_all() {
        let service = Arc::new(HelperService::default());
        let device = |n: usize| PublicKey([n as u8; 32]);
        let queue_part = |n: usize| HelperService::queue_part(&service, device(n));
        let mut queued_parts: Vec<QueuedPart> = Vec::new();
        for n in 0..PARTS_MAX {
            queued_parts.push(queue_part(n / PARTS_PER_DEVICE_MAX).ok().unwrap());
        }
        assert_eq!(queue_part(200).err().unwrap().code, RefusalCode::Busy);
        queued_parts.pop();
        assert!(queue_part(0).is_err(), "the first has all that one may have");
        queued_parts.push(queue_part(200).ok().unwrap());
        queued_parts.clear();
        assert!(service.queued_parts.lock().is_empty());
    }
}
