#!/usr/bin/env bash
# Names that Windows forbids or takes for one, and paths as they are typed there, in Wine. scripts/ports.sh calls this.
#
#   scripts/e2e/windows_names.sh CALOTYPE.EXE     CALOTYPE names a Linux program
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/cross.sh
source scripts/lib/machines.sh
program="$(realpath "${1:?calotype.exe}")"
own_wine "$WORLD/wine"
start_wine
central_up
cd "$WORLD"

linux() { "$CALOTYPE" --home linux "${CENTRAL[@]}" "$@" >said 2>&1 || fail "$*: $(cat said)"; }
windows() { wine "$program" --no-internet --home windows "${CENTRAL[@]}" "$@" >said 2>&1 || fail "$*: $(cat said)"; }
# paint PATH: a PNG unlike all before it.
painted=0
paint() {
  painted=$((painted + 1))
  linux apply "$(picture seed.bmp "$painted" 0 0)" seed.png invert
  mv seed.png "$1"
}

say "odd names from Linux, written on Windows"
mkdir odd
for name in CON nul.png 'a:b.png' 'a?.png' 'a*.png' dot.png. Case.png case.png straße.png STRASSE.png "$(printf 'x%.0s' {1..250}).png"; do
  paint "odd/$name"
done
linux register anna --password-file password
linux create-album trip
linux add-image odd
cp -r linux windows
windows export 'out\all'
windows save '*' "saved\\"
windows export --zip out.zip
python3 -m zipfile -e out.zip unzipped
for folder in out/all saved unzipped; do
  [ "$(contents odd)" = "$(contents "$folder")" ] || fail "$folder has: $(ls "$folder")"
done
held "all $painted are exported, saved and zipped"

say "backslashes, a drive, spaces, and patterns that no shell expands"
mkdir "my pics" "Anna's"
for path in "my pics/A.PNG" "my pics/b.png" "Anna's/c.png"; do paint "$path"; done
here="Z:${PWD//\//\\}"
windows add-image 'my pics\a*.png'
printf '%s\r\n' '/enterAlbum trip' "/addImage \"$here\\my pics\\b.png\" $here\\Anna's\\*.png" "/save A.PNG b.png c.png typed\\" | windows
[ "$(contents typed)" = "$(contents "my pics" "Anna's")" ] || fail "saved: $(ls typed)"
held "in the shell and in a script of the prompt"

say "a ZIP from Linux with such names, and one that begins like a drive"
mkdir -p packed/x
for name in 10:30.png 'what?.png' aux.png x/Z:outside.png; do paint "packed/$name"; done
(cd packed && python3 -m zipfile -c ../packed.zip ./*)
windows create-album zipped
windows add-image packed.zip
windows export from-zip
[ "$(contents from-zip)" = "$(contents packed)" ] || fail "the album has: $(ls from-zip)"
[ ! -e outside.png ] || fail "an entry was written outside of the home"
held "all are added"
