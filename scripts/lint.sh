#!/usr/bin/env bash
# The checks of the gate that need no compiler.
#
#   scripts/lint.sh shell          shellcheck, and that the scripts for macOS use nothing that its bash and tools lack
#   scripts/lint.sh python         ruff, which also asks for type annotations, and mypy
#   scripts/lint.sh javascript     ESLint, the pages' texts and catalogs, and tsc on the JSDoc types and those of the replies; after `npm ci --prefix scripts/lint`
#   scripts/lint.sh workflows      actionlint
#   scripts/lint.sh manual         builds docs/ with mdBook, and checks its list of pages, its links, its redirects, its pictures and the length of its table cells
#   scripts/lint.sh dependencies   licences and sources of crates, by deny.toml; equal features in both programs and in the tests
#
# The files in scripts/lint/unlinted.txt are older than these checks and stay out of them.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
source scripts/lib/skip.sh

needs() { command -v "$1" >/dev/null || skip "no $1 here"; }
# files PATTERN: those that are to be checked, a line each.
files() { find . \( -name 'target*' -o -name node_modules \) -prune -o -name "$1" -type f -print | cut -c 3- | { grep -vxFf scripts/lint/unlinted.txt || true; }; }

case "${1:-}" in
  shell)
    needs shellcheck
    files '*.sh' | xargs shellcheck --exclude SC1091 .ci/run
    bash scripts/lint/runs_on_macos.sh scripts/e2e/{demo_partition,demo_offline,stories,any_system}.sh
    ;;
  python)
    needs ruff
    needs mypy
    files '*.py' | xargs -r ruff check --quiet --no-cache
    files '*.py' | { grep -v -e /tests/ -e lint/texts.js || true; } |
      xargs -r mypy --cache-dir /dev/null
    ;;
  javascript)
    tools=scripts/lint/node_modules/.bin
    # The parser that texts.js uses brings an older `tsc` into that folder.
    tsc=scripts/lint/node_modules/typescript/bin/tsc
    needs "$tools/eslint"
    files '*.js' | xargs "$tools/eslint" --config scripts/lint/eslint.config.js --max-warnings 0
    node scripts/lint/texts.js
    python3 scripts/lint/reply_types.py >crates/ui/gallery-page/replies.ts
    # tsc also reads the older files; what it says of those is dropped.
    complaints="$("$tsc" --project tsconfig.json | grep -v '^ ' | grep -vFf scripts/lint/unlinted.txt || true)"
    [ -z "$complaints" ] || { echo "$complaints"; exit 1; }
    # The page of a television may use only the library of ES5.
    "$tsc" --ignoreConfig --allowJs --checkJs --strict --noEmit --skipLibCheck --target es2015 --lib es5,dom crates/ui/gallery-page/assets/tv/*.js
    ;;
  workflows)
    needs actionlint
    actionlint .github/workflows/*.yml
    ;;
  manual)
    needs mdbook
    book="$(mktemp -d)"
    trap 'rm -rf "$book"' EXIT

    # mdBook only warns of a word in angle brackets, which a browser would take for a tag and hide.
    if ! warnings="$(MDBOOK_LOG=warn mdbook build docs --dest-dir "$book" 2>&1)" || [ -n "$warnings" ]; then
      echo "$warnings"
      exit 1
    fi
    python3 scripts/book/check_book.py "$book"
    ;;
  dependencies)
    # features PACKAGE: the crates that go into its program, each with its features.
    features() { cargo tree --locked -p "$1" -e normal,no-proc-macro --prefix none -f '{p} {f}' | sed 's/ (\*)$//' | sort -u; }
    of_both="$(features calotype && features calotype-lab)"
    unequal="$(sort -u <<<"$of_both" | awk '{ k = $1 " " $2 } k in seen { print seen[k]; print } { seen[k] = $0 }')"
    [ -z "$unequal" ] || { printf 'these would be built twice; add their features to crates/base/workspace-hack:\n%s\n' "$unequal"; exit 1; }

    # If tests turned on a further feature, `cargo test` would build that crate again after `cargo run`, and all above it.
    units() { cargo tree --locked --prefix none -f '{p} {f}' "$@" | sed 's/ (\*)$//' | sort -u; }
    changed="$(comm -23 <(units -p calotype -e normal,build) <(units --workspace -e normal,build,dev))"
    [ -z "$changed" ] || { printf 'tests give these other features; add those to crates/base/workspace-hack:\n%s\n' "$changed"; exit 1; }

    needs cargo-deny
    cargo deny --workspace --locked --log-level error check licenses sources
    ;;
  *)
    sed -n '4,9s/^# *//p' "$0" >&2
    exit 2
    ;;
esac
