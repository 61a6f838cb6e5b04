#!/usr/bin/env bash
# Reports a run of test.sh from its results, and ends with "N passed, N failed". Fails unless something has passed and nothing has failed.
#   tests/tools/report.sh FOLDER [OPTION...]    the options of test.sh that select the same tests again
# FOLDER/planned names each project and command. NAME.code has its exit code, NAME.trx a project's tests, and NAME.command a command.
set -u
results=$1 options=${*:2}
skips=$(dirname "$0")/../skips.txt
seed=${SWARMNET_SEED:+SWARMNET_SEED=$SWARMNET_SEED }
passed=0 failed=0 skipped=0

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

# What failed, what each said, and how to repeat it, so that a long log need not be searched.
failures() { # failures NAME
    awk -v seed="$seed" -v command="./test.sh ${options:+$options }$1" '
        function attribute(name, value) { value = $0; sub(".* " name "=\"", "", value); sub(/".*/, "", value); return value }
        function plain(name) { sub(/[(),=!~|&].*/, "", name); return name }
        NR == FNR && /<UnitTest / { id = attribute("id") }
        NR == FNR && /<TestMethod / { fixture[id] = plain(attribute("className")); sub(/.*\./, "", fixture[id]) }
        NR == FNR { next }
        /<UnitTestResult / { failed = /outcome="Failed"/; name = attribute("testName"); id = attribute("testId") }
        failed && /<UnitTestResult / {
            print "FAILED " name
            print "    repeat: " seed "SWARMNET_TEST_FILTER=\047" fixture[id] "&" plain(name) "\047 " command
        }
        failed && /<Message>/ { sub(/.*<Message>/, ""); message = 1; lines = 0 }
        message { ended = sub(/<\/Message>.*/, ""); if (lines++ < 12) { print "    " substr($0, 1, 500) } if (ended) { message = 0 } }
    ' "$results/$1.trx" "$results/$1.trx" | sed 's/&lt;/</g; s/&gt;/>/g; s/&quot;/"/g; s/&apos;/'"'"'/g; s/&#xD;//g; s/&amp;/\&/g'
}

fail() { echo "FAILED $*"; failed=$((failed + 1)); }
count() { sed -n "s/.*<Counters .*\b$2=\"\([0-9]*\)\".*/\1/p" "$1" | head -1; }

count_tests() { # count_tests NAME EXIT-CODE
    local trx=$results/$1.trx good bad test reason
    good=$(count "$trx" passed) bad=$(count "$trx" failed)
    passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + $(count "$trx" total) - good - bad))
    failures "$1"
    # A crashed or hung test host can lose tests without a failed one in the counters.
    [ "$2" = 0 ] || [ "$bad" != 0 ] || fail "$1 ended with exit code $2"
    while read -r test; do
        if reason=$(grep "^${test%%(*}  " "$skips"); then
            echo "skipped: $test (${reason#*  })"
        else
            fail "$test was skipped, which tests/skips.txt does not allow"
        fi
    done < <(sed -n '/<UnitTestResult .*outcome="NotExecuted"/s/.* testName="\([^"]*\)".*/\1/p' "$trx")
}

echo "== Slowest tests"
slowest
echo "== Stages: seconds by the clock, and of processor time. A phase counts the whole machine's, and a stage that of its child processes."
cat "$results/stages"
while read -r name; do
    code=$(cat "$results/$name.code" 2>/dev/null || echo none)
    if [ -s "$results/$name.trx" ]; then
        count_tests "$name" "$code"
    elif [ ! -e "$results/$name.command" ]; then
        fail "$name left no result (exit code $code)"
    elif [ "$code" = 0 ]; then
        passed=$((passed + 1))
    else
        fail "$(cat "$results/$name.command")"
    fi
done <"$results/planned"
[ $((passed + failed)) != 0 ] || echo "No test matches this selection. A long test needs --long."
[ $skipped = 0 ] || echo "$skipped skipped"
echo "$passed passed, $failed failed"
[ $failed = 0 ] && [ $passed != 0 ]
