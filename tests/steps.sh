# shellcheck shell=bash
# Runs steps so that a failure hides no later step, and prints a summary at exit: `. tests/steps.sh`.
# If one such script calls another, the outer one prints the summary for both.

# Runs a command with NAME before each line of its output, and records the result. The step itself never fails.
step() ( # NAME COMMAND...
  name=$1 began=$SECONDS result=ok
  shift
  set +e
  (set -e; "$@") 2>&1 | sed -u "s/^/[$name] /" | tee "$STEP_RESULTS/$name.log"
  [ "${PIPESTATUS[0]}" = 0 ] || result=FAILED
  # The second line has the user and system time of all processes that were waited for, like `1m2.3s 0m4.5s`.
  times >"$STEP_RESULTS/$name.times"
  cpu=$(awk -F '[ms ]+' 'NR == 2 { printf "%d", 60 * ($1 + $3) + $2 + $4 }' "$STEP_RESULTS/$name.times")
  printf '%-12s %-8s %5s s %5s s of CPU\n' "$name" $result $((SECONDS - began)) "$cpu" | tee -a "$STEP_RESULTS/steps"
)

passed() { # NAME
  grep -q "^$1  *ok " "$STEP_RESULTS/steps"
}

# As `COMMAND &`, but Ctrl-C reaches the command.
background() { # COMMAND...
  (trap - INT QUIT; "$@") &
}

# Prints the 20 tests that ran longest. The harness's time includes the wait for a turn, which tests/src/turn.rs records.
slowest_tests() {
  awk 'FILENAME == ENVIRON["SHOPNODE_TEST_WAITS"] { waited[$1] = $2; next }
    $2 == "test" && $NF ~ /^<[0-9.]+s>$/ { printf "%5d s, waited %4d s  %s %s\n", substr($NF, 2) - waited[$3], waited[$3], $1, $3 }' \
    "$SHOPNODE_TEST_WAITS" "$STEP_RESULTS"/*.log | sort -rn | sed -n '1s/^/\n== slowest tests\n/; 1,20p'
}

# Prints the seconds for which the machine's processors were idle or waited for a disk, all added up (proc_stat(5)).
idle_seconds() { awk '$1 == "cpu" { printf "%d", ($5 + $6) / 100 }' /proc/stat; }

summary() {
  local status=$? name output
  wait
  # Steps print at the same time, so a failure is hard to find above.
  while read -r name; do
    status=1 output=$STEP_RESULTS/$name.log
    printf '\n== what failed in %s\n' "$name"
    # The frames of a backtrace name types such as `Error`, and would push the message out.
    { grep -Ev '^(\[[a-z]+\] )? +([0-9]+:|at) ' "$output" | grep -E -A 2 'FAILED|panicked|Error|error[:[]|File ".*tests/' || cat "$output"; } |
      tail -n 30 | cut -c 1-200
  done < <(awk '$2 == "FAILED" { print $1 }' "$STEP_RESULTS/steps")
  slowest_tests || true
  printf '\n== summary after %s s, with %s s of CPU unused\n' "$SECONDS" $(($(idle_seconds) - idle_before))
  cat "$STEP_RESULTS/steps"
  rm -r "$STEP_RESULTS"
  exit "$status"
}

if [ -z "${STEP_RESULTS:-}" ]; then
  STEP_RESULTS=$(mktemp -d) idle_before=$(idle_seconds)
  export STEP_RESULTS SHOPNODE_TEST_WAITS=$STEP_RESULTS/waits
  touch "$STEP_RESULTS/steps" "$SHOPNODE_TEST_WAITS"
  trap summary EXIT
fi
