#!/usr/bin/env bash
# The time of `swarm project up --wait` and `down` on three hosts, beside that of Docker Compose on one.
#   up.sh SWARM COMPOSE [ROUNDS]
set -eu -o pipefail
cd "$(dirname "$0")/.."
swarm=$(realpath "$1") compose=$2 rounds=${3:-7} lab=up$$ work=$(mktemp -d) stock=$PWD/tests/tools/reference-swarm.sh
export REFSWARM_NAME=$lab REFSWARM_DIR=$work/stock REFSWARM_NET=10.78.0 REFSWARM_IMG=$work/busybox.tar
trap '{ "$swarm" lab down --name "$lab"; "$stock" down; } >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

on() { "$swarm" -H "unix://${SWARMNET_LABS:-/var/lib/swarmnet-labs}/$lab/node$1/run/swarm.sock" "${@:2}"; }
quietly() { "$@" >"$work/log" 2>&1 </dev/null || { cat "$work/log" >&2; exit 1; }; }
median() { sort -n "$work/$1.times" | awk '{ all[NR] = $1 } END { printf "%.2f", all[int((NR + 1) / 2)] }'; }
ours() { on 1 project "$@"; }
theirs() { DOCKER_HOST=$engine "$compose" "$@"; }
timed() { # timed SIDE STEP ARGUMENT...
    local start=$EPOCHREALTIME
    quietly "$1" "${@:3}"
    awk "BEGIN { print $EPOCHREALTIME - $start }" >>"$work/$1-$2.times"
}
measure() { # measure SIDE STEP VERSION
    VERSION=$3 timed "$1" "$2" up --wait
    # shellcheck disable=SC2016
    [ "$("$1" exec -T web sh -c 'echo $VERSION' </dev/null)" = "$3" ] || { echo "$1: version $3 does not run" >&2; exit 1; }
}

quietly scripts/busybox-rootfs.sh "$work/app.tar"
quietly "$stock" up 1
engine=unix://$("$stock" sock 1)
quietly docker -H "$engine" import "$work/app.tar" localhost/app
quietly "$swarm" lab up --name "$lab" --nodes 3
quietly on 1 init --advertise-addr 10.77.0.11
quietly on 1 import "$work/app.tar" localhost/app
for n in 2 3; do
    quietly on $n join --token "$(on 1 join-token -q manager)" 10.77.0.11:2377
    on 1 save localhost/app | on $n load >/dev/null
done

mkdir -p "$work/shop/site"
cd "$work/shop"
echo page >site/index.html
cat >compose.yaml <<'END'
x-server: &server {image: localhost/app, command: httpd -f, stop_signal: SIGKILL}
services:
  db: {<<: *server, volumes: ["rows:/data"]}
  web: {<<: *server, environment: {VERSION: "${VERSION:-}"}, depends_on: [db]}
  proxy: {<<: *server, ports: ["8080:80"], volumes: ["./site:/www:ro"], depends_on: [web]}
volumes:
  rows:
END
for round in $(seq "$rounds"); do
    export COMPOSE_PROJECT_NAME=shop$round
    for side in theirs ours; do
        measure $side first 1
        measure $side unchanged 1
        measure $side changed 2
        timed $side down down
    done
done

echo "machine: $(nproc) processors, $(uname -r); Docker $(docker -H "$engine" version -f '{{.Server.Version}}')"
printf '\n| deployment | SwarmNet | Compose | ratio |\n| --- | ---: | ---: | ---: |\n'
for step in first unchanged changed down; do
    awk -v a="$(median ours-$step)" -v b="$(median theirs-$step)" "BEGIN { printf \"| $step | %s s | %s s | %.2f |\n\", a, b, a / b }"
done
