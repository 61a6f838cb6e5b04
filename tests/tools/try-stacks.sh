#!/usr/bin/env bash
# Tries Compose files on a lab's swarm that has a busybox image, and the networks, secrets and labels that the files need.
#   DOCKER_HOST=unix://LAB/node1/run/swarm.sock tests/tools/try-stacks.sh FILE...
# Each is deployed with busybox for its images, deployed again, exported and removed. Then the stock client deploys it on paused nodes,
# and our plan shows in which fields the two clients understand it differently.
set -u
[ $# != 0 ] && [ -n "${DOCKER_HOST:-}" ] || { sed -n '2,5s/^# //p' "$0"; exit 2; }
swarm() { command "${SWARMNET_BINARY:-swarm}" -H "$DOCKER_HOST" "$@"; }
objects() { for kind in service secret config; do docker $kind ls -q; done; docker network ls -q -f scope=swarm; docker stack ps -q tried 2>/dev/null; }
running() { docker stack ps tried --format '{{.ID}} {{.CurrentState}}' 2>/dev/null | awk '$2 ~ /Running|Complete/ { print $1 }' | sort; }
nodes() { for node in $(docker node ls -q); do docker node update --availability "$1" "$node" >/dev/null; done; }
differences() {
    swarm stack plan --resolve-image never --format json "$@" tried 2>/dev/null | jq -rs '(.[0] // error("no plan")).Steps[] | .Name as $name
        | (.Error // empty), (select(.Action == "create") | "is new"), (select(.Kind == "network") | .Warnings[]),
          (.Changes[] | select(.Field | contains("swarmnet.stack.") | not) | "\(.Field): \(.From) -> \(.To)") | "\($name): \(.)"' 2>&1
}
code=0
fail() { echo "FAILED: $*"; code=1; }
for file; do
    echo "== $file"
    before=$(objects)
    swarm stack deploy -q --images busybox --resolve-image never -c "$file" tried >/dev/null && echo "converged with $(running | wc -l) tasks"
    [ "$before" != "$(objects)" ] || { fail "refused"; continue; }
    tasks=$(running)
    again=$(swarm stack deploy -d --images busybox --resolve-image never -c "$file" tried 2>/dev/null) && ! grep -v 'is up to date' <<<"$again" || fail "deploying again"
    ! swarm stack export tried | differences -c - | grep . || fail "the export differs"
    [ "$tasks" = "$(running)" ] || fail "tasks have changed"
    swarm stack rm tried >/dev/null && [ "$before" = "$(objects)" ] || fail "something is left"

    nodes pause
    if said=$(docker stack deploy --resolve-image never -c "$file" tried 2>&1); then
        differences -c "$file" | sed 's/^/stock -> ours: /'
    else
        echo "the stock client refuses it: $(tail -1 <<<"$said")"
    fi
    swarm stack rm tried >/dev/null
    nodes active
done
exit $code
