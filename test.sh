#!/usr/bin/env bash
# Installs what the tests need, builds, runs the tests, and ends with "N passed, N failed" alone on a line.
# Except with --quick, it installs the selected projects' Debian packages (tests/packages.txt), and leaves them installed.
# For all projects these are about 45, among them Docker Engine, QEMU and Chromium.
#   ./test.sh                     all tests but the long ones (root)
#   ./test.sh --changed           what the difference from the main branch can affect, without a native compilation (root)
#   ./test.sh --quick             what needs no root, no Docker and no virtual machine, and is not slow, with a tenth of the seeds
#   ./test.sh --long [--part K]   the long tests with new seeds, or one part of them, as tests/parts.txt lists it (root)
#   ./test.sh [OPTION] NAME...    only test projects whose name contains one of the words
#   --analyzers                   also run the analyzers in the build, as .ci/run does
#   --upgrade                     also run the rolling upgrade from the latest release, as .ci/run does
#   SWARMNET_TEST_FILTER=...      a filter for `dotnet test --filter` (for example TestCategory!=Slow)
#   SWARMNET_RESULTS=FOLDER       keep each project's log and results there
set -u
cd "$(dirname "$0")" || exit 1
latest_release=6c1d81f0
give_up() { echo "$*" >&2; echo "0 passed, 1 failed"; exit 1; }
usage() { sed -n '2,/^set -u/s/^# \{0,1\}//p' test.sh; exit 2; }
parts() { sed -nE 's/^# (Part [0-9]+: )/\1/p' tests/parts.txt; }
lanes() { sed -nE "s/^$1 +//p" tests/lanes.txt; }

mode=whole analyzers=false part='' names=() options=()
while [ $# != 0 ]; do
    case $1 in
        --quick | --long | --changed | --upgrade)
            [ "$mode" = whole ] || give_up "$1 cannot be combined with --$mode."
            mode=${1#--} options+=("$1")
            ;;
        --part)
            part=${2:-} options+=(--part "$part")
            [[ $(parts) == *"Part $part: "* ]] || give_up "There is no part \"$part\". Choose one of these:"$'\n'"$(parts)"
            shift
            ;;
        --analyzers) analyzers=true ;;
        -*) usage ;;
        *) names+=("$1") ;;
    esac
    shift
done
[ -z "$part" ] || [ "$mode" = long ] || give_up "--part needs --long."
narrowed=${names[*]}${SWARMNET_TEST_FILTER:-}

# What runs: a filter for each selected project, and commands that count as one test each.
declare -A filters=() guest_words=()
commands=()
is_named() {
    local word
    for word in "${names[@]}"; do
        [[ "SwarmNet.$1.Tests SwarmNet.${1/Upgrade/Cluster}.Tests" != *$word* ]] || return 0
    done
    [ ${#names[@]} = 0 ]
}
is_selected() { [ -n "${filters[$1]:-}" ]; }
is_gate() { [ "$mode" = whole ] || [ "$mode" = upgrade ]; }
select_tests() {
    local plan name filter words
    plan=$(tests/tools/select.sh "$mode" "$part") || give_up "The tests could not be selected."
    [ -n "$plan" ] || { echo "No test can be affected."; echo "0 passed, 0 failed"; exit 0; }
    while read -r name filter words; do
        if [ "$name" = run ]; then
            [ -n "$narrowed" ] || commands+=("$filter $words")
        elif is_named "$name"; then
            filters[$name]="($filter)${SWARMNET_TEST_FILTER:+&($SWARMNET_TEST_FILTER)}" guest_words[$name]=$words
        fi
    done <<<"$plan"
    [ $((${#filters[@]} + ${#commands[@]})) != 0 ] || give_up "No test project of this run has \"${names[*]}\" in its name."
}

installing=''
start_installing() {
    local name needy=() advice="Those that need none: ./test.sh --quick"
    [ "$(id -u)" = 0 ] || give_up "The tests make network namespaces and containers, which needs root. $advice"
    [ "$(uname -m)" = x86_64 ] || give_up "Some tests run in a virtual machine for x86_64, and this machine is $(uname -m). $advice"
    command -v apt-get >/dev/null || give_up "The tests take their tools from Debian's or Ubuntu's packages. $advice"
    # A project of which only the quick tests run needs no packages.
    for name in "${!filters[@]}"; do
        [[ ${filters[$name]} == *'!=Long&TestCategory!=Kernel'* ]] || needy+=("${name/Upgrade/Cluster}")
    done
    tests/tools/install.sh --announce "${needy[@]}"
    tests/tools/install.sh "${needy[@]}" </dev/null & # beside the build, which needs none of them
    installing=$!
}
await_tools() { [ -z "$installing" ] || wait "$installing" || give_up "The tests' tools could not be installed."; }

# The gate and long labs use the whole solution. Any other run builds only its own projects.
build() {
    local solution=SwarmNet.sln name projects=()
    if ! { is_gate && [ -z "$narrowed" ]; } && ! has_native_file; then
        for name in "${!filters[@]}"; do projects+=("tests/SwarmNet.$name.Tests/SwarmNet.$name.Tests.csproj"); done
        solution=artifacts/selected.slnf
        mkdir -p artifacts
        printf '{"solution": {"path": "../SwarmNet.sln", "projects": [%s]}}\n' "$(printf '"%s"\n' "${projects[@]}" | paste -sd,)" >$solution
    fi
    dotnet build $solution -c Release -v q -nologo -p:RunAnalyzers=$analyzers
}

record() { printf '%6.0f %6.0f  %s (ended at %d s)\n' "$2" "$3" "$1" $SECONDS >>"$results/stages"; } # record NAME CLOCK PROCESSOR
busy_seconds() { awk '/^cpu / { print int(($2 + $3 + $4 + $7 + $8) / 100) }' /proc/stat; }
phase() { # phase NAME: it has just ended
    record "PHASE $1" $((SECONDS - phase_start)) $(($(busy_seconds) - phase_busy))
    phase_start=$SECONDS phase_busy=$(busy_seconds)
}
stage() { # stage NAME COMMAND...
    local TIMEFORMAT='%0R %0U %0S' times=$results/$BASHPID.times status clock user system
    { time "${@:2}" 2>&3 3>&-; } 3>&2 2>"$times"
    status=$?
    read -r clock user system < <(tail -n 1 "$times")
    record "$1" "$clock" $((user + system))
    return $status
}
logged() { # logged FILE TITLE COMMAND...: its output comes in one piece when it has ended
    stage "${@:2}" >"$results/$1.log" 2>&1
    echo $? >"$results/$1.code"
    { echo "== $2 (ended at $SECONDS s)"; cat "$results/$1.log"; } | flock "$results" cat
}

run_project() {
    local name=SwarmNet.$1.Tests project=SwarmNet.${1/Upgrade/Cluster}.Tests guard=()
    # A project in which no test starts or ends for this long is ended, and its log names the test that hung.
    [ "$mode" = long ] || guard=(--blame-hang-timeout 30m --blame-hang-dump-type none --results-directory "$results/hangs")
    # Tests send SIGHUP to programs, which would inherit from nohup that it is ignored.
    logged "$name" "$name" env --default-signal=HUP SWARMNET_GUEST_WORDS="${guest_words[$1]}" \
        dotnet test "tests/$project/bin/Release/net11.0/$project.dll" --nologo --filter "${filters[$1]}" "${guard[@]}" \
        --logger "console;verbosity=minimal" --logger "trx;LogFileName=$results/$name.trx"
}
run_commands() {
    local index
    for index in "${!commands[@]}"; do
        echo "${commands[index]}" >"$results/command-$index.command"
        logged "command-$index" "${commands[index]}" env -u DOTNET_TC_CallCountThreshold SWARMNET_PERF_BUILT=1 sh -c "${commands[index]}"
    done
}
running=()
start_lanes() { # start_lanes START, as tests/lanes.txt has it
    local lane name
    while read -ra lane; do
        for name in "${lane[@]}"; do
            if [ "$name" = commands ]; then run_commands; elif is_selected "$name"; then run_project "$name"; fi
        done </dev/null &
        running+=($!)
    done < <(lanes "$1")
}
await_lanes() { wait "${running[@]}"; running=(); }

# Without a filter, the gate's guest tests share one virtual machine. Otherwise each project starts its own.
start_guest() {
    local name projects=()
    for name in $(lanes guest); do ! is_selected "$name" || projects+=("SwarmNet.$name.Tests"); done
    is_gate && [ -z "${SWARMNET_TEST_FILTER:-}" ] && [ ${#projects[@]} != 0 ] || return 0
    export SWARMNET_GUEST_RESULTS=$results
    stage "virtual machine" tests/tools/guest-tests.sh "${projects[@]}" </dev/null &
    running+=($!)
}

# Whole swarms run the native file, which is what people install. With --changed they run the managed build.
has_native_file() { is_selected Upgrade || { is_selected Cluster && [ "$mode" != changed ]; }; }
publishing=''
start_native_file() {
    local settings=()
    # Merging identical methods takes minutes, and no test reads debug symbols. The long tests run the file as it is released.
    export SWARMNET_NATIVE_FOLDER=artifacts/swarm
    if [ "$mode" != long ]; then
        SWARMNET_NATIVE_FOLDER=artifacts/swarm-for-tests
        settings=(-p:IlcFoldIdenticalMethodBodies=false -p:NativeDebugSymbols=false -p:CopyOutputSymbolsToPublishDirectory=false)
    fi
    SWARMNET_BINARY=$PWD/$SWARMNET_NATIVE_FOLDER/swarm
    export SWARMNET_SHIM=$SWARMNET_BINARY
    rm -f "$SWARMNET_BINARY"
    stage "native file" scripts/publish.sh --no-build "${settings[@]}" </dev/null &
    publishing=$!
}

finish() {
    trap '' INT TERM
    local job
    for job in $(jobs -p); do kill -- "-$job"; done
    wait
    [ ! -d "$SWARMNET_LABS" ] || { "$SWARMNET_BINARY" lab down --all >&2; rm -f "$SWARMNET_LABS/.lock"; rmdir "$SWARMNET_LABS"; }
    [ -z "${SWARMNET_RESULTS:-}" ] || cp -rT "$results" "$SWARMNET_RESULTS"
    rm -rf "$results"
} 2>/dev/null

dotnet --version >/dev/null 2>&1 || give_up "The .NET 11 SDK is missing (https://dotnet.microsoft.com/download)."
# shellcheck source=scripts/dotnet-settings.sh
. scripts/dotnet-settings.sh
phase_start=0 phase_busy=$(busy_seconds)
select_tests
[ "$mode" != long ] || export SWARMNET_LONG=1 SWARMNET_SEED=${SWARMNET_SEED:-random}
[ "${SWARMNET_SEED:-}" != random ] || { SWARMNET_SEED=series-$RANDOM$RANDOM; echo "New seeds: SWARMNET_SEED=$SWARMNET_SEED"; }
if [ "$mode" = quick ]; then export SWARMNET_QUICK=1; else start_installing; fi
build || { await_tools; give_up "The build failed."; }

results=$(mktemp -d)
for name in "${!filters[@]}"; do echo "SwarmNet.$name.Tests"; done | sort >"$results/planned"
for index in "${!commands[@]}"; do echo "command-$index"; done >>"$results/planned"
phase build
# The labs of this run, and of no other, are in a folder of their own: whatever ends the run ends them.
export SWARMNET_LABS=/var/lib/swarmnet-labs-$$ SWARMNET_PROGRESS=$results/progress
export SWARMNET_BINARY=$PWD/tests/SwarmNet.Cluster.Tests/bin/Release/net11.0/swarm
trap finish EXIT
trap 'exit 130' INT TERM HUP
set -m # each job is a process group, which can be ended as one

if has_native_file; then start_native_file; fi
if is_selected Upgrade; then
    stage "latest release" tests/tools/build-release.sh $latest_release-unoptimized </dev/null &
    running+=($!)
fi
# The compilers have started, so a slow mirror leaves no processor idle.
await_tools
start_guest
start_lanes first
[ -z "$publishing" ] || wait "$publishing" || give_up "A native file could not be made."
start_lanes native
await_lanes
phase "native files and projects"

start_lanes last
while sleep 60; do [ ! -s "$SWARMNET_PROGRESS" ] || echo "Whole swarms at $SECONDS s: $(tail -n 1 "$SWARMNET_PROGRESS")"; done &
await_lanes
phase "whole swarms"
tests/tools/report.sh "$results" "${options[@]}"
