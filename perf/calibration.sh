#!/usr/bin/env bash
# Compares the figures of `swarm bench` with those of iperf3 and sockperf under the same load, on the loopback interface.
#   calibration.sh SWARM ROUNDS       runs in a network namespace of its own
set -euo pipefail
shopt -s inherit_errexit
swarm=$1 rounds=$2
cpus=$(awk '/^Cpus_allowed_list/ { print $2 }' /proc/self/status)
server=(taskset -c "${cpus%%[,-]*}")
client=(taskset -c "${cpus##*[,-]}")
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -rf "$work"' EXIT

ip link set lo up
"${server[@]}" "$swarm" bench server >/dev/null &
"${server[@]}" iperf3 --server >/dev/null 2>&1 &
"${server[@]}" sockperf server --tcp >/dev/null &
deadline=$((SECONDS + 30))
until [ "$(ss -Htl | wc -l)" = 3 ]; do
    [ $SECONDS -lt $deadline ] || { echo "calibration: a server did not start" >&2; exit 1; }
    sleep 0.1
done

bench() { "${client[@]}" "$swarm" bench client --quiet --rounds 1 --duration 1s --test "$1" --json "$work/bench.json" 127.0.0.1 >/dev/null; }
ours() { jq --arg measure "$1" '.Pairs[0].Paths[0].Figures[] | select(.Measure == $measure).Value.Median' "$work/bench.json"; }
iperf() { "${client[@]}" iperf3 --client 127.0.0.1 --time 1 --json "${@:2}" | jq ".end.sum_received | $1"; }
percentile() { awk -v at="$1" '$3 == "percentile" && $4 == at { print $6 }' "$work/sockperf"; }
sample() { printf '%s\t%s\t%s\t%s\n' "$@" >>"$work/samples"; } # sample MEASUREMENT PEER OURS THEIRS

for _ in $(seq "$rounds"); do
    bench stream
    sample "1 stream, Gbit/s" iperf3 "$(ours rate)" "$(iperf '.bits_per_second / 1e9' --no-delay)"
    bench streams
    sample "4 streams, Gbit/s" iperf3 "$(ours rate)" "$(iperf '.bits_per_second / 1e9' --no-delay --parallel 4)"
    bench udp
    sample "UDP, packets/s" iperf3 "$(ours rate)" "$(iperf '.bytes / 64 / .seconds' --udp --bitrate 0 --length 64)"
    bench rr
    "${client[@]}" sockperf ping-pong --tcp --ip 127.0.0.1 --msg-size 64 --time 1 --full-rtt >"$work/sockperf"
    sample "requests/s" sockperf "$(ours rate)" "$(awk '/Round trip is/ { print 1e6 / $6 }' "$work/sockperf")"
    sample "round trip, p50, µs" sockperf "$(ours p50)" "$(percentile 50.000)"
    sample "round trip, p99, µs" sockperf "$(ours p99)" "$(percentile 99.000)"
done

echo "| measurement | swarm bench | peer | ratio | target | met |"
echo "| --- | ---: | ---: | ---: | --- | --- |"
jq -Rnr '
    def median: sort | .[length / 2 | floor];
    def shown: if . < 1000 then (. * 100 | round) / 100 else round end;
    [inputs | split("\t") | {name: .[0], peer: .[1], ours: (.[2] | tonumber), theirs: (.[3] | tonumber)}] | group_by([.peer, .name])[]
    | (map(.ours / .theirs) | median) as $ratio
    | "| \(.[0].name) | \(map(.ours) | median | shown) | \(map(.theirs) | median | shown) (\(.[0].peer)) | \($ratio | shown) "
        + "| 0.9 to 1.1× | \(if $ratio >= 0.9 and $ratio <= 1.1 then "yes" else "no" end) |"' "$work/samples"
