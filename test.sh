#!/usr/bin/env bash
# Installs what the tests need, builds, runs the tests, and ends with "N passed, N failed" alone on a line.
# Except with --quick, it installs the selected projects' Debian packages (tests/packages.txt), and leaves them installed.
# For all projects these are about 45, among them Docker Engine, QEMU and Chromium.
#   ./test.sh                     all tests but the long ones (root)
#   ./test.sh --changed           what the difference from the main branch can affect, without a native compilation (root)
#   ./test.sh --quick             what needs no root, no Docker and no virtual machine, and is not slow
#   ./test.sh --long              what is too slow for continuous integration, such as upgrades from every release (root)
#   ./test.sh [OPTION] NAME...    only test projects whose name contains one of the words
#   --analyzers                   also run the analyzers in the build, as .ci/run does
#   --upgrade                     also run the rolling upgrade from the latest release, as .ci/run does
#   SWARMNET_TEST_FILTER=...      a filter for `dotnet test --filter` (for example TestCategory!=Slow)
#   SWARMNET_RESULTS=FOLDER       keep each project's log and results there
set -u
cd "$(dirname "$0")" || exit 1
give_up() { echo "$*" >&2; echo "0 passed, 1 failed"; exit 1; }
lacks() { echo "$*" >&2; exit 1; }
is_selected() { # is_selected PROJECT WORD...
    local word
    [ $mode != changed ] || [ -n "${selected[$1]:-}" ] || return 1
    for word in "${@:2}"; do [[ $1 != *$word* ]] || return 0; done
    [ $# = 1 ]
}
packages_of() { # packages_of NAME, as tests/packages.txt has it
    local word
    sed -n "s/^$1  *//p" tests/packages.txt | tr ' ' '\n' | while read -r word; do
        if [[ $word == [[:upper:]]* ]]; then packages_of "$word"; else echo "$word"; fi
    done
}
needed_packages() { # needed_packages WORD...
    local project name
    for project in tests/*.Tests; do
        name=${project#tests/}
        is_selected "$name" "$@" || continue
        # "some" without a word selects only the quick tests.
        [ "${selected[$name]:-}" = some ] || packages_of "$(cut -d. -f2 <<<"$name")"
    done | sort -u
}
needs() { [[ " ${packages[*]} " == *" $1 "* ]]; }
announce_packages() {
    local missing
    missing=$(scripts/install-packages.sh --list "${packages[@]}")
    [ -n "$missing" ] || return 0
    echo "This run installs these Debian packages, and leaves them installed: $missing"
    echo "Some may start a service, and single tests install a few more. ./test.sh --quick installs nothing."
    if [ -t 0 ] && [ -t 1 ]; then
        echo "Press Ctrl+C within 10 s to stop."
        sleep 10
    fi
}
install_tools() {
    scripts/install-packages.sh "${packages[@]}" || lacks "Packages are missing."
    ! needs systemd || scripts/unpack-packages.sh resolved systemd-resolved || lacks "systemd-resolved is missing."
    # The smoke run of the benchmarks leaves out what lacks a tool.
    [ "$benchmarks" != smoke ] || scripts/install-packages.sh iperf3 wrk nginx-light || lacks "The benchmarks' tools are missing."
    needs qemu-system-x86 || return 0
    # Part of Debian 12's qemu, a package of its own elsewhere.
    [ -x /usr/lib/qemu/virtiofsd ] || scripts/install-packages.sh virtiofsd || lacks "virtiofsd is missing."
    tests/tools/vm-run.sh --prepare || lacks "There is no kernel for the virtual machine."
}
usage() { sed -n '2,/^set -u/s/^# \{0,1\}//p' "$0"; exit 2; }
releases=(a74896d 6700f8a 3f2d159 4a0be1aa 423edcf8 def45cdd c79b8568)
mode=whole analyzers=false upgrade=0 installing= benchmarks=
while [[ ${1:-} == -* ]]; do
    case $1 in
        --quick | --long | --changed) [ $mode = whole ] || usage; mode=${1#--} ;;
        --analyzers) analyzers=true ;;
        --upgrade) upgrade=1 ;;
        *) usage ;;
    esac
    shift
done
[ $upgrade = 0 ] || [ $mode = whole ] || give_up "--upgrade is a part of a whole run, and cannot be combined with --$mode."

dotnet --version >/dev/null 2>&1 || give_up "The .NET 10 SDK is missing (https://dotnet.microsoft.com/download)."
# A run that has no filter shares one virtual machine among all guest tests.
asked=${SWARMNET_TEST_FILTER:-}
# Benchmarks are part of a whole run: the allocation check of each, and a start of every benchmark of a long one.
if [ $# = 0 ] && [ -z "$asked" ]; then
    case $mode in whole) benchmarks=allocations ;; long) benchmarks=smoke ;; esac
fi
# The same as in tests/quick.runsettings, which plain `dotnet test` uses.
fast='TestCategory!=Kernel&TestCategory!=Peers&TestCategory!=Guest&TestCategory!=Slow'
filter='TestCategory!=Long'
[ $upgrade = 0 ] || filter="($filter|TestCategory=LatestRelease)"
declare -A selected=() # for --changed: "all", or "some" and the words of the slow tests
solution=SwarmNet.sln
case $mode in
    long)
        filter='TestCategory=Long'
        export SWARMNET_LONG=1 SWARMNET_SEED=${SWARMNET_SEED:-random}
        mapfile -t slow < <(grep -rlE --include='*.cs' 'Category(\(| = )"Long' tests/*.Tests | cut -d/ -f2 | sort -u)
        [ $# != 0 ] || set -- "${slow[@]}"
        ;;
    quick)
        filter+="&$fast"
        export SWARMNET_SIM_SECONDS="${SWARMNET_SIM_SECONDS:-5}"
        ;;
    changed)
        filter+='&TestCategory!=Native'
        plan=$(tests/tools/changed.sh) || give_up "The changed files could not be listed."
        [ -n "$plan" ] || { echo "No test can be affected."; echo "0 passed, 0 failed"; exit 0; }
        while read -r name selection; do selected[$name]=$selection; done <<<"$plan"
        solution=artifacts/changed.slnf
        mkdir -p artifacts
        printf '{"solution": {"path": "../SwarmNet.sln", "projects": [%s]}}\n' \
            "$(for name in "${!selected[@]}"; do echo "\"tests/$name/$name.csproj\""; done | paste -sd,)" >$solution
        ;;
esac
filter+=${asked:+&($asked)}
[ $mode = whole ] || [ $mode = long ] || asked=$filter
if [ $mode != quick ]; then
    [ "$(id -u)" = 0 ] || give_up "The tests make network namespaces and containers: run them as root, or those that need no root: ./test.sh --quick"
    [ "$(uname -m)" = x86_64 ] || give_up "Some tests run in a virtual machine for x86_64, and this machine is $(uname -m). Those that need none: ./test.sh --quick"
    command -v apt-get >/dev/null || give_up "The tests take their tools from Debian's or Ubuntu's packages. Those that need none: ./test.sh --quick"
    mapfile -t packages < <(needed_packages "$@")
    announce_packages
    install_tools </dev/null & # beside the build, which needs none of them
    installing=$!
fi
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# The compiler and the test hosts end too soon to gain from profiling their code, or from guarding each page of it. This halves a build.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
# Nor do they gain from optimizing a method after only 30 calls.
export DOTNET_TC_CallCountThreshold=0x1000
dotnet restore $solution -v q && dotnet build $solution -c Release --no-restore -v q -nologo -p:RunAnalyzers=$analyzers
built=$?
await_tools() { [ -z "$installing" ] || wait "$installing" || give_up "The tests' tools could not be installed."; installing=; }
[ $built = 0 ] || { await_tools; give_up "The build failed."; }
if [ $mode = long ]; then
    await_tools
    for release in "${releases[@]}"; do tests/tools/build-release.sh "$release" || give_up "The release $release could not be built."; done
fi

results=$(mktemp -d)
stage() { printf '%6d s  %s (ended at %d s)\n' $((SECONDS - $2)) "$1" $SECONDS >>"$results/stages"; } # stage NAME START
stage build 0
# The labs of this run, and of no other, are in a folder of their own: whatever ends the run ends them.
export SWARMNET_LABS=/var/lib/swarmnet-labs-$$
# Whole swarms run the native file, which is what people install. With --changed they run the managed build.
export SWARMNET_BINARY=$PWD/artifacts/swarm/swarm
[ $mode != changed ] || SWARMNET_BINARY=$PWD/tests/SwarmNet.Cluster.Tests/bin/Release/net10.0/swarm
finish() {
    trap '' INT TERM
    local job
    for job in $(jobs -p); do kill -- "-$job" 2>/dev/null; done
    wait
    [ ! -d "$SWARMNET_LABS" ] || { "$SWARMNET_BINARY" lab down --all; rm -f "$SWARMNET_LABS/.lock"; rmdir "$SWARMNET_LABS"; }
    [ -z "${SWARMNET_RESULTS:-}" ] || cp -rT "$results" "$SWARMNET_RESULTS"
    rm -rf "$results"
} 2>/dev/null
trap finish EXIT
trap 'exit 130' INT TERM HUP
set -m # each job is a process group, which can be ended as one

# What failed and what each said, once more at the end: a long log need not be searched.
failures() {
    awk '/<UnitTestResult / { failed = /outcome="Failed"/; name = $0; sub(/.* testName="/, "", name); sub(/".*/, "", name) }
         failed && /<Message>/ { print "FAILED " name; sub(/.*<Message>/, ""); message = 1; lines = 0 }
         message { ended = sub(/<\/Message>.*/, ""); if (lines++ < 12) { print "    " substr($0, 1, 500) } if (ended) { message = 0 } }' "$1" |
        sed 's/&lt;/</g; s/&gt;/>/g; s/&quot;/"/g; s/&apos;/'"'"'/g; s/&#xD;//g; s/&amp;/\&/g'
}
count() { sed -n "s/.*<Counters .*\b$2=\"\([0-9]*\)\".*/\1/p" "$1" | head -1; }
# A project in which no test starts or ends for this long is ended, and its log names the test that hung.
hang_guard=(--blame-hang-timeout 30m --blame-hang-dump-type none --results-directory "$results/hangs")
[ $mode != long ] || hang_guard=()
run() { # run PROJECT...: one after the other; each one's output comes when it has ended
    local name start only words
    for name in "$@"; do
        start=$SECONDS only=$filter words=()
        if [[ ${selected[$name]:-} == some* ]]; then
            read -ra words <<<"${selected[$name]#some}"
            only+="&(($fast)$(for word in "${words[@]}"; do printf '|FullyQualifiedName~%s' "$word"; done))"
        fi
        # Tests send SIGHUP to programs, which would inherit from nohup that it is ignored.
        SWARMNET_GUEST_WORDS=${words[*]} env --default-signal=HUP dotnet test "tests/$name/bin/Release/net10.0/$name.dll" --nologo --logger "console;verbosity=minimal" --logger "trx;LogFileName=$results/$name.trx" \
            --filter "$only" "${hang_guard[@]}" >"$results/$name.log" 2>&1
        echo $? >"$results/$name.code"
        stage "$name" $start
        { echo "== $name ($((SECONDS - start)) s, ended at $SECONDS s)"; cat "$results/$name.log"; } | flock "$results" cat
    done
}

benchmark() { # benchmark allocations|smoke: counts as one test
    local start=$SECONDS
    SWARMNET_PERF_BUILT=1 env -u DOTNET_TC_CallCountThreshold perf/run.sh "$1" >"$results/benchmarks.log" 2>&1
    echo $? >"$results/benchmarks.code"
    stage "perf/run.sh $1" $start
    { echo "== perf/run.sh $1"; cat "$results/benchmarks.log"; } | flock "$results" cat
}

# A guest test counts with its time in the guest. On the host it only waits for that.
slowest() {
    find "$results" \( -name '*.ended' -o -name '*.trx' \) -exec awk '
        FILENAME ~ /\.ended$/ && / \.\.\.$/ { name = substr($0, 1, length($0) - 4); sub(/^[^(]*\./, "", name) }
        FILENAME ~ /\.ended$/ && /^    (passed|failed) after / { guest[name] = $3 }
        /<UnitTestResult .* duration="/ {
            name = $0; sub(/.* testName="/, "", name); sub(/".*/, "", name); gsub(/&quot;/, "\"", name)
            time = $0; sub(/.* duration="/, "", time); sub(/".*/, "", time); split(time, part, ":")
            names[++count] = name; seconds[count] = part[1] * 3600 + part[2] * 60 + part[3]
        }
        END {
            for (i = 1; i <= count; i++) if (!(names[i] in guest)) printf "%6d s  %s\n", seconds[i], substr(names[i], 1, 160)
            for (name in guest) printf "%6d s  %s (guest)\n", guest[name], substr(name, 1, 160)
        }' {} + | sort -rn | sed -n 1,15p
}

guests() { # guests PROJECT...: the guest tests of all in one virtual machine; GuestRun waits for them
    local name start=$SECONDS
    tests/tools/vm-run.sh --timeout 1800 --progress "$results/*.said" -- bash -c 'for name; do
        while [[ $name =~ Agent|Cluster && -n ${SWARMNET_SHIM:-} && ! -e $SWARMNET_SHIM ]]; do
            echo "waiting for the native file" >>"$SWARMNET_GUEST_RESULTS/$name.said"
            sleep 10
        done
        DOTNET_TieredPGO=0 DOTNET_EnableDiagnostics=0 dotnet "tests/$name/bin/Release/net10.0/$name.dll" "$SWARMNET_GUEST_RESULTS/$name.jsonl" >"$SWARMNET_GUEST_RESULTS/$name.said" 2>&1
        echo "the guest tests ended with $?" >>"$SWARMNET_GUEST_RESULTS/$name.said"
        mv "$SWARMNET_GUEST_RESULTS/$name.said" "$SWARMNET_GUEST_RESULTS/$name.ended"
    done' guests "$@" >"$results/guest.log" 2>&1
    stage "virtual machine" $start
    for name in "$@"; do [ -e "$results/$name.ended" ] || cat "$results/$name.said" "$results/guest.log" >"$results/$name.ended" 2>/dev/null; done
}

# Two lanes side by side, most of whose tests use one processor: what changes this machine's kernel (first what has no tests in the guest, which takes
# its time), and what does not. Whole swarms come last, several at once: they get slow beside others.
# Where a native file is made, a third lane takes over the compiler's processor afterwards.
kernel=() others=() later=() swarms=() guests=()
for project in tests/*.Tests; do
    name=$(basename "$project")
    is_selected "$name" "$@" || continue
    case $name in
        *.Netlink.Tests | *.Overlay.Tests | *.WireGuard.Tests) guests=("$name" "${guests[@]}") ;;
        *.Agent.Tests) guests+=("$name") ;; # last: its containers wait for the native file
        *.Cluster.Tests) [ $mode = quick ] || swarms+=("$name") ;;
        *.Bpf.Tests | *.Compatibility.Tests | *.Dns.Tests | *.Docs.Tests | *.EngineApi.Tests | *.Linux.Tests) kernel+=("$name") ;;
        *.Manager.Tests | *.Protocol.Tests | *.Raft.Tests) later+=("$name") ;;
        *) others+=("$name") ;;
    esac
done
native_file() {
    # Merging identical methods makes the file 5 % smaller, and takes minutes. The long tests run the file with it, as it is released.
    local options=(-p:IlcFoldIdenticalMethodBodies=false)
    [ $mode != long ] || options=()
    scripts/publish.sh --no-build "${options[@]}" && stage "native file" "$lanes_start"
}
# Only one of the last tests needs it, and waits for it. Whole swarms leave a processor idle for much of their time, so it takes only that.
latest_release() {
    set +m
    # The kernel shares its time among sessions first, so a priority alone would not make it give way to the labs' daemons.
    SharedCompilationId=release-$$ MSBUILDDISABLENODEREUSE=1 setsid sh -c \
        '[ ! -w /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; exec nice -n 19 tests/tools/build-release.sh "$0"' \
        "${releases[-1]}-unoptimized" &
    local session=$!
    trap "kill -- -$session 2>/dev/null" EXIT
    wait $session && stage "latest release" "$lanes_start"
}
publishing= awaited=() lanes_start=$SECONDS
if [ ${#swarms[@]} != 0 ] && [ $mode != changed ]; then
    rm -f "$SWARMNET_BINARY"
    export SWARMNET_SHIM=$SWARMNET_BINARY
    native_file </dev/null & # beside the first tests
    publishing=$!
    if [ $upgrade = 1 ]; then latest_release </dev/null & fi
else
    others+=("${later[@]}") later=()
fi
# The compilers have started, so a slow mirror leaves no processor idle.
await_tools
stage "waiting for tools" $lanes_start
if [ -z "$asked" ] && [ $((${#guests[@]} + ${#swarms[@]})) != 0 ]; then
    export SWARMNET_GUEST_RESULTS=$results
    guests "${guests[@]}" "${swarms[@]}" </dev/null & # in the order in which their outcomes are asked for
    awaited+=($!)
fi
run "${kernel[@]}" "${guests[@]}" </dev/null &
lanes=($!)
{ run "${others[@]}"; [ "$benchmarks" != allocations ] || benchmark allocations; } </dev/null &
lanes+=($!)
[ -z "$publishing" ] || wait $publishing || give_up "A native file could not be made."
run "${later[@]}" </dev/null &
wait "${lanes[@]}" $!
stage "all lanes" $lanes_start
[ "$benchmarks" != smoke ] || benchmark smoke </dev/null &
wait "${awaited[@]}" $!
SWARMNET_PROGRESS=$results/progress run "${swarms[@]}" </dev/null &
swarming=$!
while sleep 60; do [ ! -s "$results/progress" ] || echo "Whole swarms at $SECONDS s: $(tail -n 1 "$results/progress")"; done &
reporting=$!
wait $swarming
{ kill -- -$reporting; wait; } 2>/dev/null

echo "== Slowest tests"
slowest
echo "== Stages"
cat "$results/stages"
passed=0 failed=0 skipped=0
if [ -n "$benchmarks" ]; then
    if [ "$(cat "$results/benchmarks.code")" = 0 ]; then passed=1; else failed=1; echo "FAILED perf/run.sh $benchmarks"; fi
fi
for name in "${kernel[@]}" "${guests[@]}" "${others[@]}" "${later[@]}" "${swarms[@]}"; do
    code=$(cat "$results/$name.code") trx=$results/$name.trx
    if [ ! -s "$trx" ] && [ "$code" = 0 ] && [ -n "$asked" ]; then
        continue
    elif [ ! -s "$trx" ]; then
        echo "$name left no result (exit code $code)"
        failed=$((failed + 1))
        continue
    fi
    p=$(count "$trx" passed) f=$(count "$trx" failed) t=$(count "$trx" total)
    passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + t - p - f))
    # A crashed or hung test host can lose tests without a failed one in the counters.
    failures "$trx"
    [ "$code" = 0 ] || [ "$f" != 0 ] || failed=$((failed + 1))
    while read -r test; do
        if reason=$(grep "^${test%%(*}  " tests/skips.txt); then
            echo "skipped: $test (${reason#*  })"
        else
            echo "FAILED $test was skipped, which tests/skips.txt does not allow"
            failed=$((failed + 1))
        fi
    done < <(sed -n '/<UnitTestResult .*outcome="NotExecuted"/s/.* testName="\([^"]*\)".*/\1/p' "$trx")
done
[ $skipped = 0 ] || echo "$skipped skipped"
echo "$passed passed, $failed failed"
[ $failed = 0 ] && [ $passed != 0 ]
