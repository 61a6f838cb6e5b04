#!/usr/bin/env bash
# Counts the requests that fail while tasks stop, in two swarms of three hosts (node1 to node3) that the stock client drives alike.
#   lossless.sh OUR-SOCKET OUR-SHUTDOWN STOCK-SOCKET STOCK-SHUTDOWN       a shutdown is the command that ends node3 in order
# The client finds the tasks by name (dnsrr): a stock engine's virtual addresses need IPVS, which not every kernel has.
set -eu
shopt -s inherit_errexit

# A server that ends at its signal, whatever it is still doing.
serve='mkdir -p /www/cgi-bin; for s in 0 1 4; do printf "#!/bin/sh\nsleep $s; echo; echo answered\n" >/www/cgi-bin/$s; chmod +x /www/cgi-bin/$s; done; exec httpd -f -p 80 -h /www'
# Twelve clients that never try again; a line for each request.
load='rm -f /end; for s in 0 0 1 1 1 1 4 4 4 4 4 4; do
    while [ ! -e /end ]; do echo "$(busybox timeout 15 wget -q -O - http://web/cgi-bin/$s 2>&1 | head -n 1)"; sleep 0.1; done & sleep 0.3; done; wait'

until_ok() { local end=$((SECONDS + 180)); until "$@"; do [ $SECONDS -lt $end ] || { echo "lossless: not within 3 minutes: $*" >&2; exit 1; }; sleep 0.3; done; }
running() { docker service ps --format '{{.Node}} {{.ID}} {{.DesiredState}} {{.CurrentState}}' web | awk '$4 == "Running" && ($1 != gone || $3 == "Running")' gone="${gone:-}"; }
# settled COUNT [PATTERN]: so many tasks run, and none that matches
settled() { local now; now=$(running); [ "$(wc -l <<<"$now")" = "$1" ] && ! grep -qE "${2:-^$}" <<<"$now"; }

under_load() { # under_load COMMAND...: prints "failed of all"
    local answers job
    answers=$(mktemp)
    docker exec "$client" sh -c "$load" >"$answers" &
    job=$!
    sleep 5
    "$@" >&2
    docker exec "$client" touch /end
    wait $job
    echo "$(grep -cv '^answered$' "$answers" || true) of $(wc -l <"$answers")"
    rm "$answers"
}

update() { local old; old=$(running | cut -d' ' -f2 | paste -sd'|'); docker service update --detach --force web; until_ok settled 6 "$old"; }
scale_down() { docker service scale --detach web=3; until_ok settled 3; }
drain() { docker node update --availability drain node2; until_ok settled 3 '^node2'; }
shut_down() { eval "$shutdown"; gone=node3; until_ok settled 3 '^node[23]'; }

measure() { # measure SOCKET SHUTDOWN: a line for each of the four
    export DOCKER_HOST=unix://$1
    shutdown=$2
    {
        docker network create -d overlay lossless
        docker service create --detach --no-resolve-image --name client --network lossless --constraint node.hostname==node1 --stop-signal KILL busybox sleep 10000
        docker service create --detach --no-resolve-image --name web --network lossless --endpoint-mode dnsrr --replicas 6 --stop-signal KILL --label swarmnet.drain-time=30s \
            --health-cmd 'wget -q -O - 127.0.0.1/cgi-bin/0' --health-interval 1s --health-start-period 1m --update-parallelism 2 busybox sh -c "$serve"
        until_ok settled 6
    } >&2
    client=$(docker ps -q --filter name=^client)
    for step in update scale_down drain shut_down; do under_load $step; done
}

ours=$(measure "$1" "$2")
stock=$(measure "$3" "$4")
echo "| failed requests through | SwarmNet | Docker | target | met |"
echo "| --- | ---: | ---: | --- | --- |"
paste -d'|' <(printf '%s\n' "an update of six tasks" "a scale-down to three" "a drain" "a host that is shut down") <(echo "$ours") <(echo "$stock") |
    awk -F'|' '{ printf "| %s | %s | %s | 0 | %s |\n", $1, $2, $3, $2 + 0 ? "no" : "yes" }'
