#!/usr/bin/env bash
# Asks the job service whatever its openapi.json allows, and much that it does not: no answer may be an error of ours (5xx).
# Needs schemathesis (pip install schemathesis; or SCHEMATHESIS=…). CALOTYPE_LAB names the program. Argument: requests a route and phase (100).
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/waiting.sh
SCHEMATHESIS="${SCHEMATHESIS:-schemathesis}"
if ! command -v "$SCHEMATHESIS" >/dev/null; then
  echo "not run: schemathesis is not installed"
  exit 0
fi
world="$(mktemp -d)"
"${CALOTYPE_LAB:-target/debug/calotype-lab}" serve --http 127.0.0.1:0 --data "$world/data" --ready-file "$world/ready" 2>"$world/log" &
service=$!
trap 'kill $service; wait $service || true; rm -rf "$world"' EXIT
is_ready() {
  kill -0 "$service" 2>/dev/null || { cat "$world/log" >&2; exit 1; }
  [ -s "$world/ready" ]
}
until_true "the service gets ready" is_ready
at="http://$(sed -E 's/.*"http":"([^"]*)".*/\1/' "$world/ready")"
token="$(curl -fsS -u ann:secret "$at/login" | sed -E 's/.*"token":"([^"]*)".*/\1/')"
# A logout would end the token, and wrong logins are slowed down.
"$SCHEMATHESIS" run "$at/openapi.json" -H "Authorization: Bearer $token" --exclude-path /logout --exclude-path /login \
  --checks not_a_server_error --max-examples "${1:-100}" --warnings off
curl -fsS "$at/healthz"
