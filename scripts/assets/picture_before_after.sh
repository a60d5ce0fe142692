#!/usr/bin/env bash
# Makes the sheet at the top of docs/guide/edit.md. ImageMagick spoils photos of samples/, and `calotype apply` restores them.
#
#   scripts/assets/picture_before_after.sh PROGRAM
set -euo pipefail
program="$(realpath "$1")"
cd "$(dirname "$0")/../.."

dir="$(mktemp -d)"
trap 'rm -rf "$dir"' EXIT
tiles=()

# pair SAMPLE RECIPE [OPTIONS THAT SPOIL IT…]
pair() {
  local sample="$1" recipe="$2"
  shift 2
  convert "samples/$sample.webp" -resize '600x400^' -gravity center -extent 600x400 "$@" +repage "PNG24:$dir/$sample.png"
  "$program" apply "$dir/$sample.png" "$dir/$sample-after.png" "$recipe" >/dev/null
  tiles+=(-label before "$dir/$sample.png" -label "${recipe/unskew:*/unskew}" "$dir/$sample-after.png")
}

pair lake-sherburne enhance +level 20%,72%
pair oakland-zoo-otters balance -color-matrix '1.1 0 0  0 0.9 0  0 0 0.6'
pair solaris-grapes exposure:1.7 -evaluate multiply 0.55
pair roman-colosseum unfade +level-colors '#613833,#f2d1ad'
pair singaporean-cityscape straighten:-5 -distort SRT '1.14 5'
pair tea-gardens unskew:130,50,500,70,560,360,50,330 -virtual-pixel background -background '#5a4634' \
  -distort Perspective '0,0 130,50  600,0 500,70  600,400 560,360  0,400 50,330'
pair kitten-on-lawn hide:165,95,185,185
pair dragonfly-on-lavender shadows:25+warmth:35

montage -font DejaVu-Sans -pointsize 14 "${tiles[@]}" -tile 4x -geometry 240x160+3+4 -quality 80 docs/pictures/before-after.jpg
