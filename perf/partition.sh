#!/usr/bin/env bash
# How long requests fail after two of five nodes lose each other, and whether loss and busy processors drain a backend wrongly.
#   partition.sh SWARM [SECONDS-OF-LOSS]       the default is 600
# shellcheck disable=SC2016 # the tasks' shell expands them
set -eu -o pipefail
swarm=$(realpath "$1") seconds=${2:-600} folder=${SWARMNET_LABS:-/var/lib/swarmnet-labs}/cut$$ work=$(mktemp -d) burners=()
cd "$(dirname "$0")/.."
lab() { "$swarm" lab "$1" --name "cut$$" "${@:2}"; }
on() { "$swarm" -H "unix://$folder/node$1/run/swarm.sock" "${@:2}"; }
switch() { nsenter --net="$folder/switch.netns" "$@"; }
drop() { switch nft "table bridge cut { chain c { type filter hook forward priority 0; $1 drop; }; }"; }
uptime() { cut -d' ' -f1 /proc/uptime; }
is_drained() { [[ $(on 1 why web) == *'the path to'* ]]; }
finish() {
    [ ${#burners[@]} = 0 ] || kill "${burners[@]}"
    lab down >/dev/null
    rm -rf "$work"
}
trap finish EXIT

# Each task asks the VIP and its own node's port five times a second, and prints when each failed request began.
task='mkdir /www; echo ok >/www/index.html; httpd -h /www
    ask() { read -r start _ </proc/uptime; timeout 2 wget -qO- "http://$1/" 2>&1 | grep -q ^ok || echo "failed $start"; }
    while sleep 0.2; do ask web & ask "10.77.0.1${NODE#node}:8080" & done 2>&-'
{
    scripts/busybox-rootfs.sh "$work/busybox.tar"
    lab up --nodes 5
    on 1 init --advertise-addr 10.77.0.11
    for n in 2 3 4 5; do on $n join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377; done
    for n in 1 2 3 4 5; do on $n import "$work/busybox.tar" localhost/site; done
    on 1 network create -d overlay front
    on 1 service create -q --no-resolve-image --name web --mode global -p 8080:80 --network front --stop-signal KILL \
        -e 'NODE={{.Node.Hostname}}' localhost/site sh -c "$task"
} >&2

measure() { # measure NAME PACKETS
    local start
    start=$(uptime)
    drop "$2"
    sleep $((25 + RANDOM % 5))
    is_drained || { echo "why does not name the broken path." >&2; exit 1; }
    on 1 service logs --raw web | awk -v name="$1" -v start="$start" '$1 == "failed" && $2 >= start { count++; if ($2 > last) last = $2 }
        END { printf "| %s | %d | %.1f s |\n", name, count, count ? last - start : 0 }'
    switch nft delete table bridge cut
    sleep 12
    ! is_drained || { echo "The repaired path is still drained." >&2; exit 1; }
}

pair='ip saddr { 10.77.0.12, 10.77.0.13 } ip daddr { 10.77.0.12, 10.77.0.13 }'
printf '| cut | failed requests | the last began after |\n| --- | ---: | ---: |\n'
measure wholly "$pair"
measure 'one way' 'ip saddr 10.77.0.12 ip daddr 10.77.0.13'
measure 'only VXLAN' "$pair udp dport 4789"

since=$(date +%s)
drop 'numgen random mod 20 == 0'
for _ in $(seq $((2 * $(nproc)))); do
    while :; do :; done &
    burners+=($!)
done
sleep "$seconds"
drains() { on 1 events --since "$1" --until "$2" --filter type=node | awk '/the path to/ { count++ } END { print count + 0 }'; }
echo "Events about a drained path: $(drains 1 "$since") during the cuts, and $(drains "$since" "$(date +%s)") in $seconds s with 5 % loss."
