#!/usr/bin/env bash
# Times a change in the last layer of an image, from the command until three hosts serve it: `swarm stack deploy --build` against
# `docker build`, `push` and `stack deploy` with a local registry. Needs root, buildah, busybox, docker.io and docker-registry.
#   deploy.sh SWARM [MEGABYTES] [ROUNDS]       SWARM is the binary; the defaults are 200 and 5
# It also counts the bytes that the two workers receive, which show that only that layer travels.
# shellcheck disable=SC2016 # the columns are awk's
set -euo pipefail
swarm=$(realpath "$1") megabytes=${2:-200} rounds=${3:-5} lab=deploy$$
cd "$(dirname "$0")/.."
folder=${SWARMNET_LABS:-/var/lib/swarmnet-labs}/$lab stock=$PWD/tests/tools/reference-swarm.sh work=$(mktemp -d)
export REFSWARM_NAME=$lab REFSWARM_DIR=$work/stock REFSWARM_NET=10.81.0 REFSWARM_IMG=$work/busybox.tar
registry=$REFSWARM_NET.254:5000 registry_pid=''
export REFSWARM_ARGS="--insecure-registry $registry" DOCKER_BUILDKIT=0 DOCKER_CONFIG=$work/config
ours() { "$swarm" -H "unix://$folder/node${node:-1}/run/swarm.sock" "$@"; }
theirs() { docker -H "unix://$("$stock" sock 1)" "$@"; }
now() { date +%s%3N; }
median() { sort -n | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'; }
clean() {
    [ -z "$registry_pid" ] || kill "$registry_pid" || true
    "$swarm" lab down --name "$lab" >/dev/null 2>&1 || true
    "$stock" down >/dev/null 2>&1 || true
    rm -rf "$work"
}
trap clean EXIT

mkdir "$work/app"
scripts/busybox-rootfs.sh "$work/base.tar"
head -c "${megabytes}M" /dev/urandom >"$work/base.bin"
tar -C "$work" -rf "$work/base.tar" base.bin
printf 'FROM base\nCMD ["httpd", "-f", "-h", "/var/www"]\nCOPY index.html /var/www/\n' >"$work/app/Dockerfile"
cat >"$work/compose.yaml" <<'END'
version: "3.8"
services:
  web:
    image: ${IMAGE}
    build: ./app
    stop_signal: SIGKILL
    ports: [{target: 80, published: 8080, mode: host}]
    deploy: {mode: global, endpoint_mode: dnsrr, update_config: {parallelism: 0}}
END

{
    "$swarm" lab up --name "$lab" --nodes 3
    ours init --advertise-addr 10.77.0.11
    token=$(ours join-token -q worker)
    for n in 2 3; do node=$n ours join --token "$token" 10.77.0.11:2377; done
    ours image import "$work/base.tar" base
    "$stock" up 3
    "$stock" swarm 1
    theirs import "$work/base.tar" base
} >&2
echo "{version: 0.1, log: {level: error}, storage: {filesystem: {rootdirectory: $work/registry}}, http: {addr: '$registry'}}" >"$work/registry.yml"
ip netns exec "rs-sw-$lab" docker-registry serve "$work/registry.yml" >"$work/registry.log" 2>&1 &
registry_pid=$!
mapfile -t our_pids < <("$swarm" lab status --name "$lab" --format json | jq -r '.[].Pid')
mapfile -t their_pids < <(for n in 1 2 3; do "$stock" pid $n; done)

deploy_ours() { IMAGE=localhost/web ours stack deploy --build --detach -c "$work/compose.yaml" bench; }
deploy_theirs() {
    theirs build -t "$registry/web" "$work/app"
    theirs push "$registry/web"
    IMAGE=$registry/web theirs stack deploy -c "$work/compose.yaml" bench
}
received() { for pid in "${@:2}"; do awk '$1 == "eth0:" { print $2 }' "/proc/$pid/net/dev"; done | awk '{ sum += $1 } END { printf "%d", sum }'; }

measure() { # measure ours|theirs NETWORK FIRST-HOST PID...: prints milliseconds, and the KiB that the workers have received
    local start bytes n end=$((SECONDS + 600)) pids=("${@:4}")
    bytes=$(received "${pids[@]}") start=$(now)
    "deploy_$1" >"$work/said" 2>&1 || { cat "$work/said" >&2; exit 1; }
    for n in 0 1 2; do
        until nsenter --net="/proc/${pids[0]}/ns/net" curl -s --noproxy '*' -m 1 "http://$2.$(($3 + n)):8080/" | cmp -s - "$work/app/index.html"; do
            [ $SECONDS -lt $end ] || { echo "$1: host $((n + 1)) does not serve the new version" >&2; exit 1; }
            sleep 0.05
        done
    done
    echo "$(($(now) - start)) $((($(received "${pids[@]}") - bytes) / 1024))"
}

echo "machine: $(nproc) processors, $(uname -r); Docker $(theirs version -f '{{.Server.Version}}'); base layer of $megabytes MiB"
for round in $(seq 0 "$rounds"); do
    echo "version $round" >"$work/app/index.html"
    a=$(measure ours 10.77.0 11 "${our_pids[@]}")
    b=$(measure theirs $REFSWARM_NET 1 "${their_pids[@]}")
    echo "$([ "$round" = 0 ] && echo "first deployment" || echo "change $round"): SwarmNet ${a% *} ms, ${a#* } KiB; Docker ${b% *} ms, ${b#* } KiB"
    echo "$a $b" >>"$work/$([ "$round" = 0 ] && echo first || echo rounds)"
    sleep 6 # both leaders watch an update for five seconds
done
column() { awk "{ print $1 }" "$work/rounds" | median; }
echo "median of a change: SwarmNet $(column '$1') ms, $(column '$2') KiB; Docker $(column '$3') ms, $(column '$4') KiB"
echo "ratio of the first deployment: $(awk '{ print $1 / $3 }' "$work/first") (goal: at most 0.8)"
echo "ratio of the times: $(column '$1 / $3') (goal: below 1)"
[ "$(column '$2')" -lt $((megabytes * 1024 / 4)) ] || { echo "more than the last layer was sent" >&2; exit 1; }
