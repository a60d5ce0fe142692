//! Links debug builds for x86-64 Linux at a fixed address. Else each start relocates some 300,000 pointers, and the tests start
//! the program thousands of times. Release builds stay position-independent.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let is = |name: &str, value: &str| std::env::var(name).is_ok_and(|it| it == value);
    if is("PROFILE", "debug") && is("TARGET", "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
