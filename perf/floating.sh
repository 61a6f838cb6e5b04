#!/usr/bin/env bash
# Times for how long a floating address is unreachable, ours beside keepalived's with its defaults, on the same three hosts.
#   floating.sh SWARM LAB TRIALS       the lab is up, with three hosts that are in no swarm
set -eu
shopt -s inherit_errexit
swarm=$1 lab=$2 trials=$3 ours=10.77.0.99 theirs=10.77.0.98
keepalived=$(cd "$(dirname "$0")/.." && pwd)/artifacts/unpacked/keepalived/run
hosts() { "$swarm" lab "$1" --name "$lab" "${@:2}"; }
socket=$(hosts status --format json | jq -r '.[0].Socket')
folder=${socket%/node1/*}
on() { "$swarm" -H "unix://$folder/node$1/run/swarm.sock" "${@:2}"; }
outside() { nsenter --net="$folder/switch.netns" "$@"; }
holder() { for n in 1 2 3; do hosts exec node$n -- ip -o address show to "$1" | sed "s/.*/$n/"; done; }
until_ok() {
    local end=$((SECONDS + 120))
    until "$@"; do [ $SECONDS -lt $end ] || { echo "floating: not within 2 minutes: $*" >&2; exit 1; }; sleep 0.5; done
}
whole() { [ "$(on 1 node ls --format '{{.Status}}{{.ManagerStatus}}' 2>&1 | grep -cxE 'Ready(Leader|Reachable)')" = 3 ]; }
start_keepalived() {
    echo "vrrp_instance site { interface eth0
        virtual_router_id 1
        virtual_ipaddress { $theirs
        }
    }" >"$folder/keepalived.conf"
    hosts exec "node$1" -- "$keepalived" keepalived --vrrp -f "$folder/keepalived.conf" -p /run/keepalived.pid -r /run/vrrp.pid
}

# trial ADDRESS cut|shutdown: prints the longest time without an answer, to pings or for "site" to requests, in seconds.
trial() {
    local address=$1 n watchers
    until_ok whole
    on 1 service update -q --force --update-parallelism 0 web >/dev/null
    sleep "12.$((RANDOM % 10))"
    n=$(holder "$address")
    outside ping -D -i 0.02 -w 9 "$address" | sed -n 's/^\[\([0-9.]*\)\].*bytes from.*/\1/p' >"$folder/pings" &
    watchers=($!)
    outside timeout 9 curl -s -m 0.3 --rate 50/s -H 'Connection: close' -w '%{stderr}%{exitcode}\n' \
        "http://$address/hostname?[1-9999]" 2>&1 >"$folder/pages" |
        while read -r code; do [ "$code" = 0 ] || echo "$EPOCHREALTIME"; done >"$folder/failures" &
    watchers+=($!)
    sleep 1
    began=$EPOCHREALTIME
    if [ "$2" = cut ]; then
        outside ip link set "node$n" down
    elif [ "$address" = $ours ]; then
        "$swarm" daemon --shutdown --exec-root "$folder/node$n/run" >&2
    else
        hosts exec "node$n" -- pkill -F /run/keepalived.pid
    fi
    wait "${watchers[@]}"
    awk 'NR > 1 && $1 - last > gap { gap = $1 - last } { last = $1 } END { printf "%.2f s | ", gap }' "$folder/pings"
    awk -v began="$began" '{ last = $1 } END { printf "%.2f s", last ? last - began : 0 }' "$folder/failures"
    { hosts stop --power-off "node$n" && hosts start "node$n" && start_keepalived "$n"; } >&2
}

{
    "$(dirname "$0")/../scripts/busybox-rootfs.sh" "$folder/busybox.tar"
    on 1 init --advertise-addr 10.77.0.11
    for n in 2 3; do on $n join --token "$(on 1 join-token -q manager)" 10.77.0.11:2377; done
    for n in 1 2 3; do on $n image import "$folder/busybox.tar" busybox:latest && start_keepalived $n; done
    on 1 service create -qd --no-resolve-image --name web --replicas 3 -p 80:80 --stop-signal KILL busybox httpd -f -p 80 -h /etc
    on 1 update --floating-address $ours
} >&2

echo "| event | address is silent for | requests fail for (target: 5 s) | keepalived: silent for | keepalived: requests fail for |"
echo "| --- | ---: | ---: | ---: | ---: |"
for event in cut shutdown; do
    for _ in $(seq "$trials"); do
        own=$(trial $ours $event) other=$(trial $theirs $event)
        echo "| $event | $own | $other |"
    done
done
