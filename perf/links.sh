#!/bin/bash
# Compares the throughput of `swarm bench` with iperf3's on shaped and delayed links. It needs root, gcc, iperf3 and jq.
#   perf/links.sh [SWARM]
set -eu -o pipefail
cd "$(dirname "$0")/.."
[ "${1:-}" = --inside ] || exec unshare --net --mount --pid --fork --mount-proc --kill-child perf/links.sh --inside "$@"
swarm=${2:-artifacts/swarm/swarm}
mount -t tmpfs links /run
gcc -O2 -o /run/delay tests/SwarmNet.Cluster.Tests/Layouts/delay.c

# This namespace is the router between the two ends.
sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0
for end in 1 2; do
    ip netns add end$end
    ip link add to$end up type veth peer eth0 netns end$end
    ip address add 10.9.$end.1/24 dev to$end
    ip -n end$end address add 10.9.$end.2/24 dev eth0
    ip -n end$end link set eth0 up
    ip -n end$end route add default via 10.9.$end.1
done
ip rule add iif to2 table 200
ip netns exec end2 iperf3 --server --json >/run/iperf3.log &
ip netns exec end2 "$swarm" bench server >/run/bench.log 2>&1 &
until [ "$(ip netns exec end2 ss -Hltn | wc -l)" = 2 ]; do sleep 0.1; done

compare() { # compare MBIT/S BURST ROUND-TRIP-MS
    local test streams ours theirs
    tc qdisc replace dev to2 root tbf rate "$1mbit" burst "$2" latency 100ms
    /run/delay delay0 "$3" 0
    ip link set delay0 up txqueuelen 5000
    ip route add default dev delay0 table 200
    for test in stream:1 streams:4; do
        streams=${test#*:}
        rm -f /run/report.json
        ip netns exec end1 "$swarm" bench client -q --test "${test%:*}" --streams "$streams" --rounds 3 --json /run/report.json 10.9.2.2 \
            >/run/report.txt
        ours=$(jq '.Pairs[0].Paths[0].Figures[0].Value.Median * 1000' /run/report.json)
        # The summary after --omit can exceed the link's rate, so this takes the receiver's own intervals.
        theirs=$(ip netns exec end1 iperf3 -c 10.9.2.2 -P "$streams" --time 10 --json --get-server-output |
            jq '[.server_output_json.intervals[4:10][].sum] | (map(.bytes) | add) * 8 / (map(.seconds) | add) / 1e6')
        printf '| %s Mbit/s, burst %s, %s ms | %s | %.1f | %.1f | %.3f |\n' "$@" "$streams" "$ours" "$theirs" "$(jq -n "$ours / $theirs")"
    done
    ip link delete delay0
}

echo '| link | streams | swarm bench | iperf3 | ratio |'
echo '| --- | ---: | ---: | ---: | ---: |'
compare 50 32kb 0
compare 50 1mb 0
compare 50 10mb 0
compare 5 256kb 20
compare 50 1mb 40
compare 200 256kb 40
compare 20 64kb 150
