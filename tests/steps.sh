# shellcheck shell=bash
# Runs steps so that a failure hides no later step, and prints a summary at exit: `. tests/steps.sh`.
# If one such script calls another, the outer one prints the summary for both.

# Runs a command with NAME before each line of its output, and records the result. The step itself never fails.
step() ( # NAME COMMAND...
  name=$1 began=$SECONDS result=ok
  shift
  set +e
  (set -e; "$@") 2>&1 | sed -u "s/^/[$name] /" | tee "$STEP_RESULTS.$name"
  [ "${PIPESTATUS[0]}" = 0 ] || result=FAILED
  if [ $result = ok ]; then rm "$STEP_RESULTS.$name"; fi
  record "$name" $result $((SECONDS - began))
)

record() { # NAME RESULT SECONDS
  printf '%-12s %-8s %5s s\n' "$@" | tee -a "$STEP_RESULTS"
}

passed() { # NAME
  grep -q "^$1  *ok " "$STEP_RESULTS"
}

# As `COMMAND &`, but Ctrl-C reaches the command.
background() { # COMMAND...
  (trap - INT QUIT; "$@") &
}

summary() {
  local status=$?
  wait
  # Steps print at the same time, so a failure is hard to find above.
  for output in "$STEP_RESULTS".*; do
    [ -e "$output" ] || continue
    printf '\n== what failed in %s\n' "${output##*.}"
    { grep -E -A 2 'FAILED|panicked|Error|error[:[]|File ".*tests/' "$output" || cat "$output"; } | tail -n 30 | cut -c 1-200
    rm "$output"
  done
  printf '\n== summary after %s s\n' "$SECONDS"
  cat "$STEP_RESULTS"
  if grep -q FAILED "$STEP_RESULTS"; then status=1; fi
  rm "$STEP_RESULTS"
  exit "$status"
}

if [ -z "${STEP_RESULTS:-}" ]; then
  STEP_RESULTS=$(mktemp)
  export STEP_RESULTS
  trap summary EXIT
fi
