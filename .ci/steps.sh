# Runs the steps of .ci/run, and reports their results. Sourced by that script.

# The output of all steps, their results, and the output of those that run in the background.
records=$(mktemp -d)
touch "$records/output" "$records/results"
background=
# An interrupted step leaves the output redirected to its own pipe, so keep the real one.
exec 3>&1 4>&2
trap 'exec >&3 2>&4; stop_background; rm -rf "$records"' EXIT

# step NAME COMMAND...: a failure does not keep the later steps from running.
step() {
    local name=$1 begun=$SECONDS result=passed
    shift
    printf '\n=== %s\n' "$name"
    "$@" &> >(tee -a "$records/output") || result=FAILED
    printf '=== %s: %s in %s s\n' "$name" "$result" $((SECONDS - begun)) | tee -a "$records/results"
}

# in_background FUNCTION: its output is held back until join_background, so that it does not mix with that of other steps.
in_background() {
    # With job control, the function gets a process group of its own, which stop_background can end.
    set -m
    "$1" &>"$records/background" </dev/null &
    background=$!
    set +m
}

join_background() {
    wait "$background" || echo "=== the steps in the background: FAILED before their end" >>"$records/results"
    background=
    cat "$records/background"
}

# If the run is interrupted, this shows how far the background had got.
stop_background() {
    [ -n "$background" ] || return 0
    kill -- "-$background" 2>/dev/null || true
    cat "$records/background"
}

# Prints the free memory in KiB. In a container, /proc/meminfo describes the host, so the container's limit counts too.
free_memory() {
    local free file limit
    free=$(awk '$1 == "MemAvailable:" { print $2 }' /proc/meminfo)
    for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
        limit=$(cat "$file" 2>/dev/null) || continue
        if [[ $limit =~ ^[0-9]{1,18}$ ]] && ((limit / 1024 < free)); then
            free=$((limit / 1024))
        fi
    done
    echo "$free"
}

# slow_test_threads CORES FREE_KIB: prints how many slow tests run at a time. They often wait, so three fill a core. Each has a
# cluster of its own, and needs about 0.7 GiB.
slow_test_threads() {
    local for_cores=$(($1 * 3)) for_memory=$(($2 * 10 / (7 * 1024 * 1024)))
    local threads=$((for_memory < for_cores ? for_memory : for_cores))
    echo $((threads > 1 ? threads : 1))
}

# list_tests CARGO_ARGUMENT... -- TEST_ARGUMENT...: prints the sorted names of the tests that would run.
list_tests() {
    cargo test --locked --quiet "$@" --list | sed -n 's/: test$//p' | sort
}

# require_matches WHAT NAMES FILTER...: fails if a filter is part of none of the names.
require_matches() {
    local what=$1 names=$2 filter status=0
    for filter in "${@:3}"; do
        if [[ $names != *"$filter"* ]]; then
            echo "error: no $what matches '$filter'; correct it in .ci/run" >&2
            status=1
        fi
    done
    return $status
}

# cargo_test CARGO_ARGUMENT... -- TEST_ARGUMENT...: like `cargo test`, but it prints the time of each test, and fails if a
# filter matches nothing. The other tests still run.
cargo_test() {
    local argument names scope=() filters=() status=0
    while [ "$1" != -- ]; do
        scope+=("$1")
        shift
    done
    scope+=(--)
    local -a listing=("${scope[@]}")
    for argument in "${@:2}"; do
        case $argument in
            --ignored) listing+=("$argument") ;;
            --skip=*) filters+=("${argument#--skip=}") ;;
            --*) ;;
            *) filters+=("$argument") ;;
        esac
    done
    if [ ${#filters[@]} -gt 0 ]; then
        names=$(list_tests "${listing[@]}") || return
        require_matches test "$names" "${filters[@]}" || status=1
    fi
    cargo test --locked --no-fail-fast --config "target.'cfg(all())'.runner='.ci/timed'" "${scope[@]}" "${@:2}" || status=1
    return $status
}

# Ends the run with a summary. The log is long, so this repeats what failed, and why.
report() {
    printf '\n=== the twenty slowest tests\n'
    sed -nE 's/^test (.*) \.\.\. .*<([0-9]+)\.[0-9]+s>$/\2 s\t\1/p' "$records/output" | sort -rn | sed -n 1,20p
    printf '\n'
    # The logs of the first failures. They come before the messages, which must stay near the end.
    grep -a -m 300 '^log| ' "$records/output" | cut -c 1-400 || true
    grep -av '^log| ' "$records/output" | grep -a -A 12 "^thread '.* panicked at" | cut -c 1-400 || true
    grep -aE '^(error|test .* FAILED)' "$records/output" | cut -c 1-400 | sort -u || true
    cat "$records/results"
    if grep -q ': FAILED ' "$records/results"; then
        printf '=== FAILED after %s s\n' "$SECONDS"
        exit 1
    fi
    printf '=== all passed in %s s\n' "$SECONDS"
}
