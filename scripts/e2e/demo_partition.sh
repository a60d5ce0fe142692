#!/usr/bin/env bash
# Three people, one of them cut off, one killed: whatever was acknowledged is there in the end, everywhere.
set -euo pipefail
exec "$(dirname "$0")/stories.sh" partition crash
