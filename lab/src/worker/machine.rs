//! Measures how busy the machine is. This works on Linux only. Elsewhere all numbers are 0 but that of the processor cores.

use std::path::Path;
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::container::{self, Memory};
use crate::rpc::{Gpu, MachineLoad};

/// How often the graphics processors are asked. It starts a program each time.
const GPU_INTERVAL: Duration = Duration::from_secs(10);
/// How long that program may take.
const GPU_TIMEOUT: Duration = Duration::from_secs(30);
/// Shortest time over which the processors are measured. Linux counts their time in hundredths of a second.
const MEASURED_MIN: Duration = Duration::from_millis(100);
/// Memory for jobs where it is not known how much is free, in bytes. The largest picture needs as much.
const ASSUMED_MEMORY: u64 = 4 << 30;

/// Measures the load since the last call. Linux only has totals since it was started, so the last ones are kept here.
pub(crate) struct LoadMeter {
    last_times: ProcessorTimes,
    last_measured_at: Instant,
    /// The last answer about the graphics processors. Asking can take seconds, so a task of its own does that.
    gpus: watch::Receiver<Vec<Gpu>>,
}

/// The times of all processors together since Linux was started, in its clock ticks.
struct ProcessorTimes {
    busy: u64,
    total: u64,
}

impl LoadMeter {
    pub(crate) fn new() -> LoadMeter {
        let (sender, gpus) = watch::channel(Vec::new());
        tokio::spawn(keep_asking_gpus(sender));

        LoadMeter { last_times: ProcessorTimes::read(), last_measured_at: Instant::now(), gpus }
    }

    /// Measures as soon as enough time has passed to tell how busy the processors are.
    pub(crate) async fn wait_and_measure(&mut self) -> MachineLoad {
        tokio::time::sleep(MEASURED_MIN.saturating_sub(self.last_measured_at.elapsed())).await;
        self.measure()
    }

    /// Only reads counters of the kernel, so a beat never waits for it.
    pub(crate) fn measure(&mut self) -> MachineLoad {
        self.last_measured_at = Instant::now();
        let times = ProcessorTimes::read();
        let passed = times.total.saturating_sub(self.last_times.total).max(1);
        let cpu = (100 * times.busy.saturating_sub(self.last_times.busy) / passed).min(100) as u8;
        self.last_times = times;

        let memory_info = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
        let of_machine = Memory {
            total: parse_memory_bytes(&memory_info, "MemTotal:"),
            free: parse_memory_bytes(&memory_info, "MemAvailable:"),
        };
        let groups = std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        let memory = container::within_limits(of_machine, &groups, Path::new("/sys/fs/cgroup"));

        MachineLoad {
            cores: std::thread::available_parallelism().map_or(1, usize::from),
            cpu,
            memory_bytes: memory.total,
            memory_used_bytes: memory.total.saturating_sub(memory.free),
            gpus: self.gpus.borrow().clone(),
        }
    }
}

/// Memory that jobs may take together, in bytes: three quarters of what is free.
pub(crate) fn memory_for_jobs(load: &MachineLoad) -> u64 {
    load.free_memory().map_or(ASSUMED_MEMORY, |free| free / 4 * 3)
}

/// This machine's name.
pub(crate) fn host_name() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    if name.is_empty() { format!("worker-{}", std::process::id()) } else { name }
}

impl ProcessorTimes {
    /// Reads the first line of `/proc/stat`; see proc_stat(5).
    fn read() -> ProcessorTimes {
        let stat = std::fs::read_to_string("/proc/stat").unwrap_or_default();
        let line = stat.lines().next().unwrap_or_default();
        // The columns are user, nice, system, idle, iowait, irq, softirq and steal. The guests' times after them are part
        // of user already.
        let columns: Vec<u64> =
            line.split_whitespace().skip(1).take(8).filter_map(|ticks| ticks.parse().ok()).collect();
        let total = columns.iter().sum();
        let idle: u64 = columns.iter().skip(3).take(2).sum();
        ProcessorTimes { busy: total - idle, total }
    }
}

/// The value of a line of `/proc/meminfo`, in bytes; see proc_meminfo(5).
fn parse_memory_bytes(memory_info: &str, name: &str) -> u64 {
    let line = memory_info.lines().find_map(|line| line.strip_prefix(name));
    let kibibytes = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    kibibytes.unwrap_or(0) << 10
}

/// Asks for as long as somebody listens. If no answer comes in time, the last one stays, and with it the worker's tag `gpu`.
async fn keep_asking_gpus(gpus: watch::Sender<Vec<Gpu>>) {
    while !gpus.is_closed() {
        if let Ok(answer) = tokio::time::timeout(GPU_TIMEOUT, ask_gpus()).await {
            gpus.send_replace(answer);
        }
        tokio::time::sleep(GPU_INTERVAL).await;
    }
}

/// Asks `nvidia-smi`, which comes with NVIDIA's driver. Other graphics processors are not listed.
async fn ask_gpus() -> Vec<Gpu> {
    let query = tokio::process::Command::new("nvidia-smi")
        .args(["--query-gpu=uuid,name,utilization.gpu", "--format=csv,noheader,nounits"])
        .kill_on_drop(true)
        .output();
    let output = match query.await {
        Ok(output) if output.status.success() => output,
        _ => return Vec::new(),
    };
    let visible = std::env::var("CUDA_VISIBLE_DEVICES").ok();
    usable_gpus(&String::from_utf8_lossy(&output.stdout), visible.as_deref())
}

/// `nvidia-smi` lists all cards of the computer. `visible` is the value of `CUDA_VISIBLE_DEVICES`, by which people give each worker its own.
fn usable_gpus(listing: &str, visible: Option<&str>) -> Vec<Gpu> {
    let parse_card = |line| {
        let (uuid, rest) = str::split_once(line, ',')?;
        let (name, busy) = rest.rsplit_once(',')?;
        Some((uuid, Gpu { name: name.trim().to_owned(), busy: busy.trim().parse().unwrap_or(0) }))
    };
    let cards: Vec<(&str, Gpu)> = listing.lines().filter_map(parse_card).collect();

    // The listing does not tell on which card a partition (MIG) is.
    let Some(visible) = visible.filter(|visible| !visible.starts_with("MIG-")) else {
        return cards.into_iter().map(|(_, gpu)| gpu).collect();
    };

    // A card is named by its index, or by the beginning of its UUID. CUDA ignores all that follows a name which fits none.
    let card_named = |name: &str| match name.parse::<usize>() {
        Ok(index) => cards.get(index),
        Err(_) => cards.iter().find(|(uuid, _)| name.starts_with("GPU-") && uuid.starts_with(name)),
    };
    visible.split(',').map_while(|name| card_named(name.trim())).map(|(_, gpu)| gpu.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_reports_only_the_cards_that_it_may_use() {
        let listing = "GPU-8932f937-d72c, idle, 0\nGPU-1b2c3d4e-5f60, busy, 97\n";

        for (visible, names) in [
            (None, "idle busy"),
            (Some("1"), "busy"),
            (Some("GPU-8932"), "idle"),
            (Some("1,-1,0"), "busy"),
            (Some(""), ""),
            (Some("MIG-41b3359c"), "idle busy"),
        ] {
            let found: Vec<String> = usable_gpus(listing, visible).into_iter().map(|gpu| gpu.name).collect();
            assert_eq!(found.join(" "), names, "{visible:?}");
        }
    }

    #[test]
    fn a_machine_of_unknown_memory_can_work_on_any_picture() {
        let limits = codec::Limits::default();
        // As `records::add_image` estimates it. The queue rounds it up to a power of two.
        let largest = (limits.decoded_bytes_max * 4 + limits.file_bytes_max).next_power_of_two();
        assert!(memory_for_jobs(&MachineLoad::default()) >= largest);
        let load =
            MachineLoad { memory_bytes: 12 << 30, memory_used_bytes: 4 << 30, ..MachineLoad::default() };
        assert_eq!(memory_for_jobs(&load), 6 << 30);
    }
}
