//! Sets `cfg(release_profile)` in release builds, which compile the filters for more instruction sets.
//!
//! `cfg(debug_assertions)` cannot tell the profiles apart, because the dev profile turns assertions off for this crate.

#[allow(clippy::disallowed_methods, reason = "the library is pure, but its build script has to ask Cargo")]
fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(release_profile)");

    // Cargo also says "release" for a profile that inherits from it, such as `dist`.
    if std::env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        println!("cargo::rustc-cfg=release_profile");
    }
}
