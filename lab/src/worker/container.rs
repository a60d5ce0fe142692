//! Finds out how much memory a worker has in a container, or in a systemd unit with a limit. `/proc/meminfo` tells only that of
//! the whole machine.
//!
//! Linux keeps such limits in *control groups*, which are nested folders; see cgroups(7). The limits of the process's own group
//! and of all groups above it apply.

use std::path::Path;

/// Amounts of memory, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Memory {
    pub total: u64,
    pub free: u64,
}

/// The names in one of the two versions of control groups.
struct Layout {
    folder: &'static str,
    limit_file: &'static str,
    usage_file: &'static str,
    /// The lines of `memory.stat` that count cached files. These are part of the usage, but make room when it is needed.
    cache_lines: [&'static str; 2],
}

const VERSION_1: Layout = Layout {
    folder: "memory",
    limit_file: "memory.limit_in_bytes",
    usage_file: "memory.usage_in_bytes",
    cache_lines: ["total_active_file", "total_inactive_file"],
};
const VERSION_2: Layout = Layout {
    folder: "",
    limit_file: "memory.max",
    usage_file: "memory.current",
    cache_lines: ["active_file", "inactive_file"],
};

/// Lowers the machine's memory to what this process may use. `groups` is the text of `/proc/self/cgroup`, and `mount` the folder
/// with the groups.
pub(super) fn within_limits(mut memory: Memory, groups: &str, mount: &Path) -> Memory {
    for (layout, own_group) in groups.lines().filter_map(parse_group) {
        // A container may see only its own group, at the top, although the path is that on the host. The folders below the top
        // are then missing.
        for group in own_group.ancestors() {
            if let Some(limited) = read_group(&mount.join(layout.folder).join(group), layout) {
                memory.total = memory.total.min(limited.total);
                memory.free = memory.free.min(limited.free);
            }
        }
    }
    memory
}

/// Reads a line `NUMBER:CONTROLLERS:/PATH`, if it is about memory. Version 2 names no controllers.
fn parse_group(line: &str) -> Option<(&'static Layout, &Path)> {
    let (_, rest) = line.split_once(':')?;
    let (controllers, path) = rest.split_once(":/")?;

    match controllers {
        "" => Some((&VERSION_2, Path::new(path))),
        "memory" => Some((&VERSION_1, Path::new(path))),
        _ => None,
    }
}

/// `None` if there is no such group, or if its limit is the word `max`.
fn read_group(folder: &Path, layout: &Layout) -> Option<Memory> {
    let read = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap_or_default();
    let total: u64 = read(layout.limit_file).trim().parse().ok()?;
    let mut used: u64 = read(layout.usage_file).trim().parse().ok()?;

    for (name, bytes) in read("memory.stat").lines().filter_map(|line| line.split_once(' ')) {
        if layout.cache_lines.contains(&name) {
            used = used.saturating_sub(bytes.parse().unwrap_or(0));
        }
    }
    Some(Memory { total, free: total.saturating_sub(used) })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MACHINE: Memory = Memory { total: 9_000, free: 5_000 };

    fn memory_with(groups: &str, files: &[(&str, &str)]) -> Memory {
        let mount = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = mount.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, format!("{text}\n")).unwrap();
        }
        within_limits(MACHINE, groups, mount.path())
    }

    #[test]
    fn the_limit_of_an_outer_group_counts_and_cached_files_are_free() {
        let files = [
            ("pod/worker/memory.max", "max"),
            ("pod/worker/memory.current", "100"),
            ("pod/memory.max", "1000"),
            ("pod/memory.current", "900"),
            ("pod/memory.stat", "anon 400\nfile 500\ninactive_file 300\nactive_file 200"),
        ];
        assert_eq!(memory_with("0::/pod/worker\n", &files), Memory { total: 1_000, free: 600 });
        assert_eq!(memory_with("0::/other\n", &files), MACHINE);
    }

    #[test]
    fn a_container_of_version_1_has_its_group_at_the_top() {
        let with_limit = |limit| {
            let files = [("memory/memory.limit_in_bytes", limit), ("memory/memory.usage_in_bytes", "300")];
            memory_with("5:cpu,cpuacct:/docker/1f\n4:memory:/docker/1f\n0::/\n", &files)
        };
        assert_eq!(with_limit("1000"), Memory { total: 1_000, free: 700 });
        assert_eq!(with_limit("9223372036854771712"), MACHINE);
    }
}
