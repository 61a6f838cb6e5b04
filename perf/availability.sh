#!/usr/bin/env bash
# How long a plain Compose project gives no answer through updates, crashes, drains and the loss of a host, beside Docker Compose.
#   availability.sh SWARM COMPOSE [WORD...]     `perf/run.sh availability` explains the words
# A client asks the proxy for a row of the database, 20 ms after each answer. Each gap between two answers that has a failure counts.
set -eu -o pipefail
cd "$(dirname "$0")/.."
swarm=$(realpath "$1") compose=$2 lab=avail$$ rounds=3 parts=() failover=15 client='' version=0
for word in "${@:3}"; do
    case $word in
        update | crash | drain | power) parts+=("$word") ;;
        rounds=[1-9]) rounds=${word#*=} ;;
        *) echo "availability takes update, crash, drain, power and rounds=N, not \"$word\"" >&2; exit 2 ;;
    esac
done
[ ${#parts[@]} -gt 0 ] || parts=(update crash drain power)
work=$(mktemp -d) stock=$PWD/tests/tools/reference-swarm.sh images=$PWD/artifacts/availability
folder=${SWARMNET_LABS:-/var/lib/swarmnet-labs}/$lab
export REFSWARM_NAME=$lab REFSWARM_DIR=$work/stock REFSWARM_NET=10.78.0 REFSWARM_IMG=$work/busybox.tar WEB=0 ALL=0 LAB=$lab
stop_client() { [ -z "$client" ] || { kill "$client"; wait "$client" || true; }; client=''; }
trap 'stop_client; { "$swarm" lab down --name "$lab"; "$stock" down; } >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

on() { "$swarm" -H "unix://$folder/node$1/run/swarm.sock" "${@:2}"; }
wants() { [[ " ${parts[*]} " == *" $1 "* ]]; }
quietly() { "$@" >"$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }; }
median() { sort -n "$work/$1.times" | awk '{ all[NR] = $1 } END { printf "%.2f", all[int((NR + 1) / 2)] }'; }
ratio() { awk "BEGIN { printf \"%.2f\", $(median "$1") / $(median "$2") }"; }
row() { printf '| %s | %s | %s | %s |\n' "$@"; }
await() { # await WHAT COMMAND...
    local end=$((SECONDS + 180))
    until "${@:2}" 2>/dev/null; do
        [ $SECONDS -lt $end ] || { echo "gave up waiting until $1" >&2; exit 1; }
        sleep 0.5
    done
}

start_client() { # start_client NAMESPACE ADDRESS
    stop_client
    : >"$work/answers"
    # shellcheck disable=SC2016
    nsenter --net="$1" bash -c 'while :; do
        curl -sf --noproxy "*" --connect-timeout 0.2 -m 1 "$0" >/dev/null && echo "$EPOCHREALTIME ok" || echo "$EPOCHREALTIME failed"
        sleep 0.02
    done' "http://$2:8080/" >>"$work/answers" &
    client=$!
    await "the project answers" answers_after 0
}
answers_after() { [ "$(tail -n "+$(($1 + 1))" "$work/answers" | tail -30 | grep -c ok)" = 30 ]; }
measure() { # measure NAME COMMAND...
    local first
    first=$(wc -l <"$work/answers")
    quietly "${@:2}"
    await "the project answers after $1" answers_after "$(wc -l <"$work/answers")"
    tail -n "+$first" "$work/answers" | awk '
        NR == 1 { last = $1 }
        $2 == "failed" { failed = 1 }
        $2 == "ok" { sum += failed * ($1 - last); last = $1; failed = 0 }
        END { printf "%.2f\n", sum }' >>"$work/$1.times"
    echo "$1: $(tail -1 "$work/$1.times") s" >&2
}
updates() { # updates PREFIX COMMAND...
    for _ in $(seq "$rounds"); do
        WEB=$((++version))
        measure "$1-web" "${@:2}"
        ALL=$((++version))
        measure "$1-all" "${@:2}"
    done
}

kill_server() { # This run's web server has the lab's name in its environment.
    local pid
    for pid in $(pgrep -x python3.11); do
        ! grep -qzx "RUN=$lab" "/proc/$pid/environ" || { kill -KILL "$pid"; return; }
    done
    echo "the web server does not run" >&2
    return 1
}
crashes() { # crashes NAME
    for _ in $(seq "$rounds"); do
        sleep 11 # After a run of 10 s, both start again from their shortest delay.
        measure "$1" kill_server
    done
}

write_project() {
    [ -s "$images/db.tar" ] || scripts/debian-rootfs.sh "$images/db.tar" postgresql-15 postgresql-client-15 dash coreutils tzdata
    [ -s "$images/web.tar" ] || scripts/debian-rootfs.sh "$images/web.tar" python3.11-minimal libpython3.11-stdlib python3-psycopg2 curl
    [ -s "$images/proxy.tar" ] || scripts/debian-rootfs.sh "$images/proxy.tar" nginx curl
    cp -r perf/availability "$work/shop"
    cd "$work/shop"
}

under_compose() {
    local name
    quietly "$stock" up 1
    DOCKER_HOST=unix://$("$stock" sock 1)
    export DOCKER_HOST
    echo "machine: $(nproc) processors, $(uname -r); Docker $(docker version -f '{{.Server.Version}}')"
    for name in db web proxy; do quietly docker import "$images/$name.tar" "localhost/$name"; done
    quietly "$compose" up -d
    await "PostgreSQL runs" "$compose" exec -T db pgbench -h 127.0.0.1 -U postgres -qis 13 postgres
    start_client "/run/netns/rs-sw-$lab" "$REFSWARM_NET.1"
    ! wants update || updates compose "$compose" up -d
    ! wants crash || crashes compose-crash
    for _ in $(seq "$rounds"); do
        measure restart "$compose" restart
        # shellcheck disable=SC2016
        ! wants power || measure recovery sh -c '"$0" kill && "$0" start' "$compose"
    done
    stop_client
    quietly "$stock" down
}

start_swarm() {
    local n name
    "$swarm" lab up --name "$lab" --nodes 3
    on 1 init --advertise-addr 10.77.0.11
    for n in 2 3; do on $n join --token "$(on 1 join-token -q manager)" 10.77.0.11:2377; done
    for name in db web proxy; do
        on 1 image import "$images/$name.tar" "localhost/$name"
        for n in 2 3; do on 1 image save "localhost/$name" | on $n image load; done
    done
    on 1 update --floating-address 10.77.0.100
    on 1 up
    await "PostgreSQL runs" on 1 exec shop_db.1 pgbench -h 127.0.0.1 -U postgres -qis 13 postgres
}

# The whole project goes back and forth between node2 and node3. node1 keeps the images.
drain() { on 1 node update --availability active "node$2" && on 1 node update --availability drain "node$1"; }
forget_images() {
    local id
    for id in $(on 3 ps -aq); do on 3 rm -f "$id"; done
    for id in $(on 3 image ls -aq | sort -u); do on 3 rmi -f "$id"; done
}
drains() {
    quietly drain 1 2
    quietly drain 3 2
    for _ in $(seq "$rounds"); do
        quietly forget_images
        await "the project answers" answers_after "$(wc -l <"$work/answers")"
        [ -z "$(on 3 image ls -aq)" ] || { echo "node3 still has images" >&2; exit 1; }
        measure cold drain 2 3
        measure warm drain 3 2
    done
    for n in 1 3; do quietly on 1 node update --availability active node$n; done
}

home() { on "$1" service ps shop_db -f desired-state=running --format '{{.Node}}' | tr -dc 1-3; }
# A volume has no lease while another manager is off, and gets it again a moment after that one is back.
is_protected() {
    local reasons
    [ "$(on 1 node ls | grep -cE 'Ready .*(Leader|Reachable)')" = 3 ] || return 1
    reasons=$(on 1 why shop_db)
    [[ $reasons =~ standby\ copy\ on\ node.\ that\ is\ [0-9]\ s && $reasons != *"cannot fail over"* ]]
}
is_down() { [[ $(on $(($1 % 3 + 1)) node inspect -f '{{.Status.State}}' "node$1") == down ]]; }
power_off() { "$swarm" lab stop --name "$lab" --power-off "node$1" && await "node$1 is down" is_down "$1"; }
power_cuts() {
    local first step n
    echo "x-standby-copies: {every: 10s, failover: ${failover}s}" >compose.override.yaml
    quietly on 1 up
    for _ in $(seq "$rounds"); do
        first=$(home 1)
        for step in 1 2 3; do
            n=$(((first + step - 1) % 3 + 1))
            await "the volume can fail over" is_protected
            measure "power$step" power_off $n
            quietly "$swarm" lab start --name "$lab" node$n
        done
        await "the volume can fail over" is_protected
    done
}

write_project
under_compose
quietly start_swarm
start_client "$folder/switch.netns" 10.77.0.100
printf '\n| step | seconds without an answer | compared with | target |\n| --- | ---: | --- | --- |\n'
if wants update; then
    updates swarm on 1 up
    row "an update of the web server" "$(median swarm-web)" "$(median compose-web) under Compose ($(ratio swarm-web compose-web))" "at most 0.5 s more"
    row "an update of all three" "$(median swarm-all)" "$(median compose-all) under Compose ($(ratio swarm-all compose-all))" "at most 1.4"
fi
if wants crash; then
    crashes crash
    row "a crash of the web server" "$(median crash)" "$(median compose-crash) under Compose ($(ratio crash compose-crash))" \
        "at most 1 s more"
fi
if wants drain; then
    drains
    row "a drain onto a node with the images" "$(median warm)" "$(median restart) for Compose's restart ($(ratio warm restart))" "at most 2.5"
    row "a drain onto a node without them" "$(median cold)" "the row above ($(ratio cold warm))" "at most 1.2"
fi
if wants power; then
    power_cuts
    peer="a failover time of $failover, and $(median recovery) after Compose's kill"
    row "power off, the host with the volume" "$(median power3)" "$peer" "at most 10 s more"
    row "power off, each other host" "$(median power1), $(median power2)" "the same" "the same"
fi
