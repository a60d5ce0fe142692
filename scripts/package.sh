#!/usr/bin/env bash
# Makes the packages for one system, on Debian or Ubuntu.
#
#   scripts/package.sh [--target TARGET] [--programs DIR] [--out DIR] [--quick]
#
#   --target TARGET  without it: a .deb and a .tar.gz for this machine and its libc
#       x86_64-unknown-linux-musl, aarch64-unknown-linux-musl   a .deb and a .tar.gz, static
#       aarch64-apple-darwin, x86_64-apple-darwin               a .tar.gz
#       x86_64-pc-windows-gnu                                   a .zip, and an .msi that installs for one user
#   --programs DIR   packs the programs of DIR; else they are built first, with the profile dist
#   --out DIR        folder for the packages (default: package in cargo's target folder)
#   --quick          compresses little, for tests
#
# Linux gets calotype, calotype-central and calotype-lab; the others get calotype. Manual pages and completions are written by a calotype
# that runs here: for another target CALOTYPE names one, or it is built. A tool that is missing is named, with exit code 77.
#
# The same programs and commit give the same bytes, but for the .msi. SOURCE_DATE_EPOCH sets the time of all files (default: that of the
# commit), DEBFULLNAME and DEBEMAIL the maintainer.
set -euo pipefail
cd "$(dirname "$0")/.."
own_path="$PATH"
source scripts/lib/cross.sh
# The copy of Rust that has the other targets may be older than the user's.
[[ " $* " == *" --target"* ]] || PATH="$own_path"
export LC_ALL=C TZ=UTC
umask 022

usage() {
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
  exit 2
}

host="$(rustc --print host-tuple)"
builds="${CARGO_TARGET_DIR:-target}" target="$host" programs="" out="$builds/package" level=-6
while [ $# -gt 0 ]; do
  case "$1" in
    --target) target="${2:?--target needs a target}"; shift 2 ;;
    --programs) programs="${2:?--programs needs a folder}"; shift 2 ;;
    --out) out="${2:?--out needs a folder}"; shift 2 ;;
    --quick) level=-1; shift ;;
    *) usage ;;
  esac
done
case "$target" in
  "$host") system=linux ;;
  x86_64-unknown-linux-musl | aarch64-unknown-linux-musl) system=linux-static ;;
  aarch64-apple-darwin | x86_64-apple-darwin) system=macos ;;
  x86_64-pc-windows-gnu) system=windows ;;
  *) echo "there are no packages for $target" >&2 && usage ;;
esac
crates=(-p calotype)
case "$system" in
  linux*)
    crates+=(-p central -p calotype-lab)
    for tool in dpkg-deb dpkg-shlibdeps strip; do needs "$tool" "apt install dpkg-dev binutils"; done
    ;;
  windows) for tool in wixl msibuild zip; do needs "$tool" "apt install wixl msitools zip"; done ;;
esac

registry="${CARGO_HOME:-$HOME/.cargo}/registry/src"
if [ -z "$programs" ]; then
  # Messages of a crash name source files: without the folders of whoever built the program.
  flags="${RUSTFLAGS:-} --remap-path-prefix=$PWD/= --remap-path-prefix=$registry/="
  if [ "$target" = "$host" ]; then
    RUSTFLAGS="$flags" cargo build --locked --profile dist "${crates[@]}" --bins
    programs="$builds/dist"
  else
    toolchain_for "$target"
    RUSTFLAGS="$flags $(flags_for "$target") -C strip=symbols" cargo build --locked --profile dist --target "$target" "${crates[@]}" --bins
    programs="$builds/$target/dist"
  fi
fi
native="${CALOTYPE:-}"
if [ "$target" = "$host" ]; then
  native="$programs/calotype"
elif [ -z "$native" ]; then
  cargo build --locked -p calotype
  native="$builds/debug/calotype"
fi

version="$("$native" --version | cut -d ' ' -f 2)"
SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date -r Cargo.lock +%s)}"
export SOURCE_DATE_EPOCH

stage="$(mktemp -d)"
trap 'rm -rf "$stage"' EXIT
name="calotype-$version-${target%%-*}-$system"
tree="$stage/$name"
mkdir -p "$tree" "$out"
out="$(realpath "$out")"

made() { printf '%6.1f MB  %s\n' "$(stat -c %s "$1" | awk '{ print $1 / 1e6 }')" "$1"; }

# The crates that are compiled into the programs with their licences, then each licence text once and whose it is.
libraries() {
  local crate folder
  cargo tree --locked --quiet --target "$target" "${crates[@]}" -e normal --prefix none --format '{p}|{l}|' |
    sed -nE 's/^([^ ]+) v([^ |]+)( \(proc-macro\))?\|([^|]+)\|.*/\1-\2 \4/p' | sort -u | tee "$stage/crates"
  while read -r crate _; do
    for folder in "$registry"/*/"$crate"; do
      find "$folder" -maxdepth 1 -type f -iregex '.*/\(un\)?\(licen[cs]e\|copying\|copyright\|notice\)[^/]*' | sort
      break
    done
  done <"$stage/crates" | tr '\n' '\0' | xargs -0 sha256sum | awk '
    {
      text = $1; path = substr($0, 67); parts = split(path, part, "/")
      if (!(text in file)) { file[text] = path; order[++texts] = text }
      whose[text] = whose[text] " " part[parts - 1] "/" part[parts]
    }
    END {
      for (i = 1; i <= texts; i++) {
        printf "\n====%s\n\n", whose[order[i]]
        while ((getline line < file[order[i]]) > 0) { sub(/\r$/, "", line); print line }
        close(file[order[i]])
      }
    }'
}

# documents FOLDER: the manual, and the licences of what others made.
documents() {
  local part
  install -D -m 644 -t "$1" docs/*.md
  for part in start guide troubleshooting reference lab; do
    install -D -m 644 -t "$1/$part" "docs/$part"/*.md
  done
  install -D -m 644 -t "$1/internals" docs/internals/{glossary,defences,media,platforms}.md
  install -D -m 644 -t "$1/pictures" docs/pictures/*
  install -m 644 crates/media/painting/weights/README.md "$1/networks.md"
  install -m 644 crates/features/search/find/places/README.md "$1/places.md"
  install -m 644 crates/ui/gallery-page/assets/map/README.md "$1/map.md"
  libraries >"$1/libraries"
}

# What the .deb and the .tar.gz both hold, as it lies below /usr or /usr/local.
unix_tree() {
  mkdir -p "$tree"/share/{man/man1,bash-completion/completions,fish/vendor_completions.d}
  install -D -m 755 -t "$tree/bin" "$programs/calotype"
  if [ "$system" != macos ]; then
    install -m 755 "$programs/calotype-central" "$tree/bin"
    install -m 755 "$programs/calotype-lab" "$tree/bin"
    install -D -m 755 -t "$tree/share/calotype" lab/algorithms/stable_diffusion.py
    install -D -m 644 -t "$tree/lib/systemd/user" scripts/package/calotype.service
    install -D -m 644 -t "$tree/share/applications" crates/ui/launcher/files/calotype.desktop
    install -D -m 644 crates/ui/gallery-page/assets/icon.svg "$tree/share/icons/hicolor/scalable/apps/calotype.svg"
  else
    local app="$tree/Applications/calotype.app/Contents"
    install -D -m 644 -t "$app" crates/ui/launcher/files/Info.plist
    install -D -m 644 -t "$app/Resources" crates/ui/launcher/files/calotype.icns
    install -D -m 755 -t "$app/MacOS" crates/ui/launcher/files/open-gallery
  fi
  [ "$target" != "$host" ] || strip --remove-section=.comment --remove-section=.note "$tree"/bin/*
  "$native" man "$tree/share/man/man1" >/dev/null
  "$native" completions bash >"$tree/share/bash-completion/completions/calotype"
  "$native" completions fish >"$tree/share/fish/vendor_completions.d/calotype.fish"
  "$native" completions zsh >"$stage/_calotype"
  documents "$tree/share/doc/calotype"
  gzip -9n "$tree"/share/man/man1/* "$tree/share/doc/calotype/libraries"
}

# With what Debian's policy asks for besides.
pack_deb() {
  local root="$stage/root" doc depends="" size package compressor
  # For Debian a pre-release, 0.2.0~rc.1, is older than 0.2.0.
  local debian_version="${version/-/\~}-1" architecture email maintainer
  case "$target" in
    x86_64-*) architecture=amd64 ;;
    aarch64-*) architecture=arm64 ;;
    *) architecture="$(dpkg --print-architecture)" ;;
  esac
  email="${DEBEMAIL:-$(git log -1 --format=%ae 2>/dev/null || echo calotype@localhost)}"
  maintainer="${DEBFULLNAME:-The calotype authors} <$email>"
  mkdir -p "$root/DEBIAN"
  cp -a "$tree" "$root/usr"
  install -D -m 644 "$stage/_calotype" "$root/usr/share/zsh/vendor-completions/_calotype"
  doc="$root/usr/share/doc/calotype"
  {
    printf '%s\n' 'Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/' 'Upstream-Name: calotype' \
      'Comment: The crates that are compiled into the programs, and their licences, are in libraries.gz beside this file; those of the networks, the towns and the map are in networks.md, places.md and map.md.' '' \
      'Files: *' "Copyright: $(sed -n 's/^Copyright (c) //p' LICENSE-MIT)" 'License: MIT or Apache-2.0' '' 'License: MIT'
    sed -n '/^Permission/,$p' LICENSE-MIT | sed 's/^$/./; s/^/ /'
    printf '%s\n' '' 'License: Apache-2.0' ' The text is in /usr/share/common-licenses/Apache-2.0.'
  } >"$doc/copyright"
  printf 'calotype (%s) unstable; urgency=medium\n\n  * Version %s.\n\n -- %s  %s\n' \
    "$debian_version" "$version" "$maintainer" "$(date -R -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$doc/changelog.Debian.gz"

  if [[ $target != *-musl ]]; then
    mkdir "$stage/debian"
    printf 'Source: calotype\n\nPackage: calotype\nArchitecture: any\n' >"$stage/debian/control"
    depends="$(cd "$stage" && dpkg-shlibdeps -O root/usr/bin/* | sed 's/^shlibs:Depends=//')"
  fi
  # Kibibytes, each file and folder rounded up, as dpkg counts them.
  size="$(find "$root/usr" -printf '%y %s\n' | awk '{ sum += $1 == "f" ? int(($2 + 1023) / 1024) : 1 } END { print sum }')"
  sed '/^Depends: $/d' >"$root/DEBIAN/control" <<CONTROL
Package: calotype
Version: $debian_version
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $size
Depends: $depends
Recommends: ffmpeg
Suggests: python3, xdg-utils
Section: graphics
Priority: optional
Description: shared image albums between peers, without a cloud
 Every member adds, removes, rates and filters images at any time, also offline;
 all copies come to agree. A filter never changes an image: it adds a version,
 linked to its source by a recipe that anyone can run again.
 .
 calotype-central is the small server that knows who is who and where; it never
 sees an image. calotype-lab shares work on pictures, films and songs between
 many machines.
CONTROL
  (cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  # GitHub would rename a file with a tilde, and its checksum would then name no file.
  package="$out/calotype_${debian_version/\~/.}_$architecture.deb"
  compressor=(-Zxz)
  [ "$level" = -6 ] || compressor=(-Zgzip -z1)
  dpkg-deb --root-owner-group "${compressor[@]}" --build "$root" "$package" >/dev/null
  made "$package"
}

# With the licences, and the folder in which zsh looks below /usr/local.
pack_tar() {
  install -D -m 644 "$stage/_calotype" "$tree/share/zsh/site-functions/_calotype"
  install -m 644 LICENSE-MIT LICENSE-APACHE "$tree/share/doc/calotype"
  tar -C "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -c "$name" |
    gzip -n "$level" >"$out/$name.tar.gz"
  made "$out/$name.tar.gz"
}

pack_zip() {
  install -m 755 "$programs/calotype.exe" "$tree"
  install -m 644 LICENSE-MIT LICENSE-APACHE "$tree"
  documents "$tree/doc"
  mv "$tree"/doc/libraries{,.txt}
  find "$tree" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
  rm -f "$out/$name.zip"
  (cd "$stage" && find "$name" -type f | sort | zip -q -X "$level" -@ "$out/$name.zip")
  made "$out/$name.zip"
}

# Of the files that pack_zip has left.
pack_msi() {
  local package="$out/$name.msi"
  cp scripts/package/calotype.{wxs,ico} "$stage"
  # Windows Installer knows no pre-releases.
  (cd "$stage" && wixl --arch x64 -D Version="${version%%-*}" -D Files="$name" -o "$package" calotype.wxs)
  # Before 0.105 wixl knows no <Environment>, and makes no table for it.
  # shellcheck disable=SC2016 # SQL's quotes
  grep -qx Environment <(msiinfo tables "$package") || msibuild "$package" \
    -q 'CREATE TABLE `Environment` (`Environment` CHAR(72) NOT NULL, `Name` CHAR(255) NOT NULL LOCALIZABLE, `Value` CHAR(255) LOCALIZABLE, `Component_` CHAR(72) NOT NULL PRIMARY KEY `Environment`)'
  # "=-" sets the value and takes it away at removal; [~] is what PATH was before.
  msibuild "$package" \
    -q "INSERT INTO Environment (Environment, Name, Value, Component_) VALUES ('Path', '=-PATH', '[~];[INSTALLDIR]', 'Program')" \
    -q "INSERT INTO InstallExecuteSequence (Action, Sequence) VALUES ('RemoveEnvironmentStrings', 3300)" \
    -q "INSERT INTO InstallExecuteSequence (Action, Sequence) VALUES ('WriteEnvironmentStrings', 5200)"
  made "$package"
}

case "$system" in
  linux*) steps=(unix_tree pack_deb pack_tar) ;;
  macos) steps=(unix_tree pack_tar) ;;
  windows) steps=(pack_zip pack_msi) ;;
esac
for step in "${steps[@]}"; do "$step"; done
