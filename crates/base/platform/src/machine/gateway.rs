//! Finds the *default gateway*: the router to which this machine sends IPv4 packets for the internet. Nothing is sent.

use std::net::Ipv4Addr;

/// The address of the default gateway. `None` if there is no default route, or if it leads into a tunnel without a gateway.
/// This may start a program, so async code calls it on a thread for blocking work.
pub fn default_gateway() -> Option<Ipv4Addr> {
    ask_system().filter(|gateway| !gateway.is_unspecified())
}

#[cfg(not(any(windows, target_os = "macos")))]
fn ask_system() -> Option<Ipv4Addr> {
    gateway_in_table(&std::fs::read_to_string("/proc/net/route").ok()?)
}

/// Reads Linux's table of routes. Of several default routes, the one with the lowest metric is in use.
#[cfg(not(any(windows, target_os = "macos")))]
fn gateway_in_table(table: &str) -> Option<Ipv4Addr> {
    let default_route = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let [_, "00000000", gateway, _, _, _, metric, "00000000", ..] = columns[..] else { return None };

        // The kernel prints the four bytes of the address as one number of this processor.
        let gateway = Ipv4Addr::from(u32::from_str_radix(gateway, 16).ok()?.to_ne_bytes());
        Some((metric.parse::<u32>().ok()?, gateway))
    };

    let (_, gateway) = table.lines().filter_map(default_route).min_by_key(|(metric, _)| *metric)?;
    Some(gateway)
}

#[cfg(target_os = "macos")]
fn ask_system() -> Option<Ipv4Addr> {
    let output = std::process::Command::new("/sbin/route").args(["-n", "get", "default"]).output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().find_map(|line| line.trim().strip_prefix("gateway:")?.trim().parse().ok())
}

#[cfg(windows)]
#[allow(unsafe_code)]
fn ask_system() -> Option<Ipv4Addr> {
    use windows_sys::Win32::NetworkManagement::IpHelper::{GetBestRoute, MIB_IPFORWARDROW};

    /// The type of a route whose next hop is a router.
    const INDIRECT: u32 = 4;

    // No machine has this address (RFC 5737), so only the default route leads there.
    let destination = u32::from_ne_bytes([192, 0, 2, 1]);
    let mut route = MIB_IPFORWARDROW::default();
    // SAFETY: there is room for one route, and both fields of the union are numbers of the same size.
    let has_router = unsafe {
        GetBestRoute(destination, 0, &mut route) == 0 && route.Anonymous1.dwForwardType == INDIRECT
    };
    has_router.then(|| Ipv4Addr::from(route.dwForwardNextHop.to_ne_bytes()))
}

#[cfg(all(test, target_os = "linux", target_endian = "little"))]
mod tests {
    use super::*;

    #[test]
    fn the_default_route_with_the_lowest_metric_counts() {
        let table = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
                     wlan0\t00000000\t0102A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0\n\
                     eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0\n\
                     eth0\t0001A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n";
        assert_eq!(gateway_in_table(table), Some(Ipv4Addr::new(192, 168, 1, 1)));
        assert_eq!(gateway_in_table(""), None);
    }
}
