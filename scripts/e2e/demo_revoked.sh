#!/usr/bin/env bash
# Bob revokes his stolen laptop. The photo that he had received from it stays, and the one that only Alice had received is put on
# hold. docs/start/how-albums-merge.md shows this history. It is no story, because each person in a story has only one computer.
set -euo pipefail
source "$(dirname "$0")/../lib/peers.sh"

on_loopback=(--no-lan --no-mdns)
password=(--password-file "$WORLD/password")

# has_images NAME IMAGES: whether the album has exactly these images in that home.
has_images() { [ "$(names "$1")" = "$2" ]; }

say "alice shares the album trip with bob, who has a desktop and a laptop"
central_up
up alice "${on_loopback[@]}" --register --user alice "${password[@]}"
up desktop "${on_loopback[@]}" --register --user bob "${password[@]}" --device-name desktop

# With escrow, the password is enough to log in on a second computer.
does desktop escrow on "${password[@]}" --yes
does laptop "${on_loopback[@]}" --device-name laptop login bob "${password[@]}"
up laptop "${on_loopback[@]}" --device-name laptop

does alice create-album trip
does alice add-user bob
does desktop enter-album trip
does laptop enter-album trip

say "the laptop adds early.bmp, and everybody receives it"
does laptop add-image "$(picture early.bmp 200 120 40)"
in_sync alice desktop laptop

say "the laptop is stolen and adds late.bmp, which only alice receives"
down desktop
does laptop add-image "$(picture late.bmp 10 90 200)"
until_true "alice receives late.bmp" has_images alice "early.bmp late.bmp "
down laptop
down alice

say "bob revokes the laptop from his desktop, and then alice comes back"
up desktop "${on_loopback[@]}"
does desktop revoke-device laptop "${password[@]}" --yes
up alice "${on_loopback[@]}"
until_true "late.bmp is put on hold" has_images alice "early.bmp "

say "the history, as alice has it"
"$CALOTYPE" --home "$WORLD/alice" --no-input log --graph

say "alice, who owns the album, accepts the change that is on hold"
does alice held accept bob
has_images alice "early.bmp late.bmp " || fail "alice has: $(names alice)"
held "late.bmp is in the album again"
