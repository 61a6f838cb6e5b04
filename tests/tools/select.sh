#!/usr/bin/env bash
# Says what a run of test.sh consists of.
#   tests/tools/select.sh whole|upgrade|quick|changed|long [PART]
# Each line is "PROJECT FILTER [WORD...]", whose words narrow the project's guest tests, or "run COMMAND".
set -euo pipefail
cd "$(dirname "$0")/../.."

# The same as in tests/quick.runsettings, which plain `dotnet test` uses.
fast='TestCategory!=Kernel&TestCategory!=Peers&TestCategory!=Guest&TestCategory!=Slow'
short='TestCategory!=Long'

projects() { printf '%s\n' tests/*.Tests | cut -d. -f2; }
each() { local name; while read -r name; do echo "$name $1"; done; }

# A filter for the tests whose full name has one of the words. The word A+B needs both.
any_of() { printf '(FullyQualifiedName~%s)\n' "$@" | sed 's/+/\&FullyQualifiedName~/g' | paste -sd'|'; }

gate() {
    projects | each "$short"
    echo "run perf/run.sh allocations"
}

changed() {
    local line name selection words
    tests/tools/changed.sh | while read -r name selection line; do
        read -ra words <<<"$line"
        name=$(cut -d. -f2 <<<"$name")
        if [ "$selection" = all ]; then
            echo "$name $short&TestCategory!=Native"
        elif [ -z "$line" ]; then
            echo "$name $short&$fast"
        else
            echo "$name $short&TestCategory!=Native&(($fast)|$(any_of "${words[@]}")) $line"
        fi
    done
}

rows_of() { sed -nE "s/^${part:-[0-9]+} +$1 +//p" tests/parts.txt; }

# The randomised labs are long tests, and get new seeds in their own parts.
draws_seeds() { [ "$1" != Cluster ] && grep -rqE --include='*.cs' 'TestSeed\.' "tests/SwarmNet.$1.Tests"; }

long() {
    local name words filters
    for name in $(projects); do
        filters=()
        read -ra words <<<"$(rows_of "$name" | paste -sd' ')"
        [ ${#words[@]} = 0 ] || filters+=("(TestCategory=Long&($(any_of "${words[@]}")))")
        if [ -n "$(rows_of reseed)" ] && draws_seeds "$name"; then filters+=("($short&TestCategory!=Guest)"); fi
        [ ${#filters[@]} = 0 ] || echo "$name $(printf '%s\n' "${filters[@]}" | paste -sd'|') ${words[*]}"
    done
    rows_of run | sed 's/^/run /'
}

part=${2:-}
case $1 in
    whole) gate ;;
    upgrade) gate && echo "Upgrade TestCategory=LatestRelease" ;;
    quick) projects | grep -vx Cluster | each "$short&$fast" ;;
    changed) changed ;;
    long) long ;;
esac
