#!/usr/bin/env bash
# A task's start on an overlay, and the time that a project's single replica is out of service in an update, beside the latest release.
#   tasks.sh SWARM RELEASE [ROUNDS]
set -eu -o pipefail
cd "$(dirname "$0")/.."
programs=("$(realpath "$1")" "$(realpath "$2")") rounds=${3:-11} work=$(mktemp -d) client=''
labs=${SWARMNET_LABS:-/var/lib/swarmnet-labs}
trap '[ -z "$client" ] || kill "$client" || true; for side in 0 1; do lab down >/dev/null 2>&1 || true; done; rm -rf "$work"' EXIT

lab() { "${programs[side]}" lab "$1" --name "tasks$$-$side" "${@:2}"; }
on() { "${programs[side]}" -H "unix://$labs/tasks$$-$side/node$1/run/swarm.sock" "${@:2}"; }
quietly() { "$@" >"$work/log" 2>&1 </dev/null || { cat "$work/log" >&2; exit 1; }; }
median() { sort -n "$work/$1.times" | awk '{ all[NR] = $1 } END { printf "%.1f", all[int((NR + 1) / 2)] }'; }
seconds() { date -d "$1" +%s.%N; }

start_swarm() {
    quietly lab up --nodes 3
    quietly on 1 init --advertise-addr 10.77.0.11
    for n in 2 3; do quietly on $n join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377; done
    for n in 1 2 3; do quietly on $n import "$work/app.tar" localhost/app; done
    quietly on 1 up
}

# From the service's creation to the moment at which the worker finds its task running.
time_start() {
    local task created running
    quietly on 1 service create -d --no-resolve-image --name one --network shop_default --constraint node.role==worker \
        --stop-signal KILL localhost/app sleep 1d
    sleep 0.5
    task=$(on 1 service ps -q one)
    [ "$(on 1 inspect -f '{{.Status.State}}' "$task")" = running ] || { echo "the task does not run" >&2; exit 1; }
    created=$(on 1 service inspect one | jq -r '.[0].CreatedAt') running=$(on 1 inspect "$task" | jq -r '.[0].Status.Timestamp')
    awk "BEGIN { print 1000 * ($(seconds "$running") - $(seconds "$created")) }" >>"$work/start-$side.times"
    quietly on 1 service rm one
    sleep 0.5
}

# The longest time between two connections to the VIP, which a task on the manager makes every 2 ms.
time_replacement() {
    local pid namespace vip
    pid=$(on 1 inspect -f '{{.State.Pid}}' "$(on 1 ps -qf name=^shop_keeper)")
    namespace=/proc/$(lab status --format json | jq -r '.[0].Pid')/root/proc/$pid/ns/net
    vip=$(on 1 service inspect shop_web | jq -r '.[0].Endpoint.VirtualIPs[0].Addr' | cut -d/ -f1)
    # shellcheck disable=SC2016
    nsenter --net="$namespace" bash -c 'exec 3<> <(:)
        while :; do
            true 4<>"/dev/tcp/$0/80" && echo "$EPOCHREALTIME"
            read -rt 0.002 -u 3
        done' "$vip" >"$work/answers" 2>"$work/failures" &
    client=$!
    sleep 0.2
    [ -s "$work/answers" ] || { head -n 1 "$work/failures" >&2; exit 1; }
    VERSION=$round quietly on 1 up -d
    sleep 1.5
    kill "$client"
    wait "$client" || true
    client=''
    # shellcheck disable=SC2016
    [ "$(on 1 service exec shop_web sh -c 'echo $VERSION' </dev/null)" = "$round" ] || { echo "version $round does not run" >&2; exit 1; }
    awk 'NR > 1 && $1 - last > gap { gap = $1 - last } { last = $1 } END { print 1000 * gap }' "$work/answers" >>"$work/gap-$side.times"
}

quietly scripts/busybox-rootfs.sh "$work/app.tar"
mkdir "$work/shop"
cd "$work/shop"
cat >compose.yaml <<'END'
x-server: &server {image: localhost/app, command: httpd -f, stop_signal: SIGKILL}
services:
  keeper: {<<: *server, deploy: {mode: global}}
  web: {<<: *server, environment: {VERSION: "${VERSION:-}"}, deploy: {placement: {constraints: [node.role==worker]}}}
END
for side in 0 1; do start_swarm; done
for round in $(seq "$rounds"); do
    for side in 0 1; do
        time_start
        time_replacement
    done
done

echo "machine: $(nproc) processors, $(uname -r)"
printf '\n| measurement | SwarmNet | the latest release | ratio |\n| --- | ---: | ---: | ---: |\n'
for row in "start:a task on an overlay, from the request until it runs" "gap:a replacement's time out of service"; do
    awk -v title="${row#*:}" -v a="$(median "${row%%:*}-0")" -v b="$(median "${row%%:*}-1")" \
        'BEGIN { printf "| %s | %s ms | %s ms | %.2f |\n", title, a, b, a / b }'
done
