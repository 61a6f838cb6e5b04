#!/usr/bin/env bash
# Cuts the leader's host off in a lab of three managers and two workers, and times what a client of another host sees.
#   failover.sh SWARM LAB TRIALS       the lab is up, with five hosts that are in no swarm
set -eu
shopt -s inherit_errexit
swarm=$1 lab=$2 trials=$3
hosts() { "$swarm" lab "$1" --name "$lab" "${@:2}"; }
socket=$(hosts status --format json | jq -r '.[0].Socket')
folder=${socket%/node1/*}
on() { "$swarm" -H "unix://$folder/node$1/run/swarm.sock" "${@:2}"; }
until_ok() {
    local end=$((SECONDS + 120))
    until "$@"; do [ $SECONDS -lt $end ] || { echo "failover: not within 2 minutes: $*" >&2; exit 1; }; sleep 0.5; done
}
whole() { [ "$(on 1 node ls --format '{{.Status}}{{.ManagerStatus}}' 2>&1 | grep -cxE 'Ready(Leader|Reachable)?')" = 5 ]; }
running() { [ "$(on "$1" service ps -f desired-state=running --format '{{.CurrentState}}' "$service" | grep -c Running)" = 5 ]; }

{
    "$(dirname "$0")/../scripts/busybox-rootfs.sh" "$folder/busybox.tar"
    on 1 init --advertise-addr 10.77.0.11
    for n in 2 3; do on $n join --token "$(on 1 join-token -q manager)" 10.77.0.11:2377; done
    for n in 4 5; do on $n join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377; done
    for n in 1 2 3 4 5; do on $n image import "$folder/busybox.tar" busybox:latest; done
} >/dev/null

echo "| trial | requests fail for (target: 4 s) | tasks run elsewhere after (target: 6 s) |"
echo "| --- | ---: | ---: |"
for trial in $(seq "$trials"); do
    service=web$trial port=$((8000 + trial))
    until_ok whole
    on 1 service create -qd --no-resolve-image --name "$service" --replicas 5 -p "$port:80" --stop-signal KILL \
        busybox httpd -f -p 80 -h /etc >/dev/null
    until_ok running 1
    sleep 5
    leader=$(on 1 node ls --format '{{.ManagerStatus}} {{.Hostname}}' | sed -n 's/^Leader node//p')
    other=$((leader % 3 + 1))
    pid=$(hosts status --format json | jq -r ".[$leader - 1].Pid")

    # Without its link the host is silent, as one without power. A failed request counts until its timeout.
    nsenter -t "$pid" -n ip link set eth0 down
    cut=$EPOCHREALTIME
    failed=$(nsenter --net="$folder/switch.netns" timeout 10 curl -s -o /dev/null -m 0.3 --rate 50/s -H 'Connection: close' \
        -w '%{stderr}%{exitcode}\n' "http://10.77.0.14:$port/hostname?[1-9999]" 2>&1 >/dev/null |
        { last=$cut; while read -r code; do [ "$code" = 0 ] || last=$EPOCHREALTIME; done; echo "$last"; })
    until_ok running $other
    moved=$(on $other service ps -q -f desired-state=running "$service" |
        xargs "$swarm" -H "unix://$folder/node$other/run/swarm.sock" inspect | jq -r 'map(.Status.Timestamp) | max')
    awk -v cut="$cut" -v failed="$failed" -v moved="$(date -d "$moved" +%s.%N)" -v trial="$trial" \
        'BEGIN { printf "| %d | %.1f s | %.1f s |\n", trial, failed - cut, moved - cut }'
    { hosts stop --power-off "node$leader" && hosts start "node$leader" && on $other service rm "$service"; } >/dev/null
done
