#!/usr/bin/env bash
# The prompt in a console of Wine, with tmux at the keys, and its gallery, with curl as the browser. scripts/ports.sh calls this.
#
#   scripts/e2e/windows_prompt.sh CALOTYPE.EXE     CALOTYPE names a Linux program
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/cross.sh
source scripts/lib/machines.sh
program="$(realpath "${1:?calotype.exe}")"
own_wine "$WORLD/wine"
start_wine
cd "$WORLD"

tmux() { command tmux -S "$WORLD/tmux" "$@"; }
screen() { tmux capture-pane -p -J -S -; }
shows() { grep -qE -- "$1" <(screen); }
ends_with() { screen | grep . | tail -n 1 | grep -qE -- "$1 *\$"; }
# awaits CHECK PATTERN
awaits() { (until_true "$*" "$@") || fail "$(screen | grep .)"; }
types() { tmux send-keys -l "$1" && sleep 1 && tmux send-keys "${2:-Enter}"; }
# command_brings LINE PATTERN
command_brings() { types "$1" && awaits shows "$2" && awaits ends_with '>'; }

# Without colours, because Wine 8 takes their escape codes for text and misplaces the cursor.
calotype="NO_COLOR=1 wine $(printf %q "$program") --no-internet --home home"
# Wine leaves Ctrl-C to the terminal of Linux, which makes it a signal even if the program has asked for the key. With `-isig` the key
# arrives, but then Wine passes on no further keys. So a program of its own gets it.
tmux new-session -d -x 160 -y 50 "stty -isig; $calotype register wim; echo \"cancelled with \$?\"; stty isig; $calotype; echo \"ended with \$?\"; cat"

say "a password"
awaits ends_with 'assword.*:'
types "$(cat password)" C-c
awaits shows 'cancelled with 130'
awaits ends_with '>'
types '/register wim'
awaits ends_with 'assword.*:'
types "$(cat password)"
awaits ends_with 'again.*:'
types "$(cat password)"
awaits ends_with 'wim >'
! shows 'horse' || fail "it is shown: $(screen)"
held "is not shown, and Ctrl-C cancels its question"

say "keys"
command_brings '/createAlbum trip' 'wim@trip'
picture beach.bmp 1 2 3 >/dev/null
types '/addImage pictures\be' Tab
awaits ends_with 'pictures\\beach\.bmp'
command_brings '' 'added 1 photo'
types '/watch'
# It shows nothing until the album changes.
sleep 3
ends_with /watch || fail "$(screen)"
tmux send-keys C-c
awaits ends_with '>'
held "Tab completes a path, and Ctrl-C ends a command but not the prompt"

say "the gallery"
command_brings /gallery 'http://'
browser() { curl -q -sS --fail-with-body --noproxy '*' -b cookies -c cookies "$@"; }
link="$(screen | grep -o 'http://[^ ]*' | tail -n 1)"
origin="$(cut -d / -f 1-3 <<<"$link")"
page="$origin$(browser "$link" | sed -n 's/.*url=\([^"]*\)".*/\1/p')"
word="$(browser "${page}api/me" | text word)"
# post ROUTE TYPE BODY
post() { browser -H "Origin: $origin" -H "Calotype-Word: $word" -H "Content-Type: application/$2" --data-binary "$3" "${page}api/uploads/$1"; }
# upload FILE NAME: prints what the page is told.
upload() {
  local size fingerprint
  size="$(stat -c %s "$1")" fingerprint="$(openssl sha256 -binary "$1" | sha256sum | cut -c 1-64)"
  post "send?name=${2/\?/%3F}&size=$size&fingerprint=$fingerprint&sampled=false&offset=0" octet-stream "@$1" >sent || fail "$2: $(cat sent)"
  post add json "{\"files\":[{\"name\":\"$2\",\"size\":$size,\"fingerprint\":\"$fingerprint\",\"sampled\":false}]}"
}
number=0
for name in plain.bmp Z:drive.bmp 12:30.bmp 'who?.bmp' NUL; do
  number=$((number + 1))
  said="$(upload "$(picture "up-$number.bmp" "$number" 0 0)" "$name")"
  [[ $said == *'"added":1'* ]] || fail "$name: $said"
done
said="$(upload password words.jpg)"
[[ $said == *'"name":"words.jpg"'* && $said != *uploads* ]] || fail "a refusal tells the path: $said"
browser -o small "${page}small/$(browser "${page}api/tiles" | text hash)"
[ -s small ] || fail "no small picture"
command_brings '/export out' 'wrote 6 files'
[ "$(contents out)" = "$(contents pictures)" ] || fail "the album has: $(ls out)"
held "pairs a browser, takes uploads with names that Windows forbids, and shows a picture"

types /quit
awaits shows 'ended with 0'
tmux kill-server
