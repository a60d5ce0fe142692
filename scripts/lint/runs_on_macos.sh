#!/usr/bin/env bash
# Fails if these scripts, or the files that they source, use something that the bash 3.2 or the BSD tools of macOS lack.
#
#   scripts/lint/runs_on_macos.sh SCRIPT…
#
# It searches the text for the usual cases, so it cannot replace a run on a Mac.
# shellcheck disable=SC2016 # the dollar signs belong to the patterns
set -euo pipefail

# The start of a command's name, and the words between that name and one of its flags.
START='(^|[^[:alnum:]_./$-])'
WORDS=' ([^|;&]* )?'

failed=0

# forbid WHAT PATTERN: reports the lines of `code` that match (grep -E).
forbid() {
  local line
  while IFS= read -r line; do
    echo "$file:${line%%:*}: $1: ${line#*:}"
    failed=1
  done < <(grep -nE -- "$2" <<<"$code")
}

check_bash() {
  forbid "bash 3.2 lacks this kind of variable" "$START(declare|local|typeset|readonly)( -[a-zA-Z]+)* -[a-zA-Z]*[Aglnu]"
  forbid "bash 3.2 lacks this builtin" "$START(mapfile|readarray|coproc|wait -[nfp])( |\$)"
  forbid "bash 3.2 lacks this option" 'shopt .*(globstar|lastpipe|inherit_errexit)|read .*-(N|i|t [0-9]*\.)'
  forbid "bash 3.2 lacks this variable" '\$\{?(BASHPID|EPOCHSECONDS|EPOCHREALTIME|SRANDOM)'
  forbid "bash 3.2 lacks this expansion" '\$\{[[:alnum:]_]+(\[[^]]*\])?([,^]|@[A-Za-z]\})|\{[0-9]+\.\.[0-9]+\.\.|\{0[0-9]+\.\.'
  forbid "bash 3.2 counts no index or length from the end" '\$\{[[:alnum:]_]+(\[-[0-9]|:[^-=+?:}][^:}]*: ?-[0-9])'
  forbid "bash 3.2 lacks this operator" '&>>|\|&|;&|\[ (! )?-v |\{[[:alpha:]_]+\}[<>]'
  forbid "the printf of bash 3.2 lacks this" 'printf .*(%\(|\\[uU][[:xdigit:]])'

  # The safe form is taken out first, because it contains the unsafe one.
  code="$(sed -E 's/\$\{[[:alnum:]_]+\[@\]\+"[^"]*"\}//g' <<<"$code")" \
    forbid 'with `set -u` bash 3.2 fails at an empty array; write ${a[@]+"${a[@]}"}' '\$\{[[:alnum:]_]+\[[@*]\]\}'
}

check_tools() {
  forbid "macOS lacks this program" "$START(timeout|setsid|flock|nproc|realpath|tac|shuf|numfmt|stdbuf|unshare|(md5|sha[0-9]+)sum) "
  forbid "macOS lacks this file" '/proc/|/dev/(full|shm)'
  forbid "only GNU tools take long options" "$START(cat|cp|cut|date|du|head|ln|ls|mkdir|mktemp|mv|rm|sed|tail|touch|tr|wc|xargs)$WORDS--[a-z]"
  forbid "only the GNU tool takes this" \
    "$START(sed$WORDS-[a-zA-Z]*[iz]|grep$WORDS-[a-zA-Z]*P|(stat|head)$WORDS-(c ['\"]?%|[nc] -)|readlink -[fem]|find$WORDS-printf)"
  forbid "only the GNU tool takes this" "$START(date$WORDS(-d|[^ ]*%[0-9]*N)|xargs$WORDS-d|mktemp$WORDS-p|(cp|mv|ln)$WORDS-[tT] |du$WORDS-b)"
  forbid "only GNU sed knows this escape" "${START}sed .*\\\\[+?|swb]"
}

# check FILE: that file, and the files that it sources.
check() {
  local file="$1" code sourced

  # Comments become empty lines, so that the line numbers stay right.
  code="$(sed 's/^ *#.*//' "$file")"
  check_bash
  check_tools

  # All shared code is in scripts/lib. A file from elsewhere is not found, and that fails the check.
  while IFS= read -r sourced; do
    check "scripts/lib/$sourced"
  done < <(sed -nE 's/^ *(source|\.) .*\/([^/"]+)"?$/\2/p' <<<"$code")
}

for script in "$@"; do
  check "$script"
done
exit "$failed"
