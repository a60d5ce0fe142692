#!/usr/bin/env bash
# Two people edit one album, each alone and with the central down. After they meet, still without it, their albums are the same.
set -euo pipefail
exec "$(dirname "$0")/stories.sh" lost-central
