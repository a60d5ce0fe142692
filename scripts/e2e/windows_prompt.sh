#!/usr/bin/env bash
# The prompt in a console of Wine, with tmux at the keys. scripts/ports.sh calls this.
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
awaits() { (until_true 90 "$*" "$@") || fail "$(screen | grep .)"; }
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
command_brings '' 'added 1 image'
types '/watch'
# It shows nothing until the album changes.
sleep 3
ends_with /watch || fail "$(screen)"
tmux send-keys C-c
awaits ends_with '>'
held "Tab completes a path, and Ctrl-C ends a command but not the prompt"

tmux kill-server
