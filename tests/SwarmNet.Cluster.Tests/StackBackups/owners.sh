#!/bin/bash
# A container name and a fixed address stay with their project, beside a rival and a staging copy.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
swarm network create -d overlay --attachable --subnet 172.30.0.0/24 shared
write() { # write SERVICE
    cat >compose.yaml <<END
services:
  $1:
    image: localhost/busybox
    container_name: postgres
    command: sleep 1d
    stop_signal: SIGKILL
    environment: {OWNER: "\${COMPOSE_PROJECT_NAME}_$1"}
    networks: {shared: {ipv4_address: 172.30.0.5}}
networks: {shared: {external: true}}
END
}
answers() { same "$1" "$(swarm exec postgres cat /proc/1/environ | tr '\0' '\n' | sed -n 's/^OWNER=//p')"; }
has_address() { inside "$1" 'ip -o address' | grep -q 172.30.0.5/; }
lacks_address() { inside "$1" '! ip -o address | grep -q 172.30.0.5/'; }
write db
swarm project -p first up -d
swarm stack backup first ../first.tar

echo "# a rival deploys with warnings, and gets neither while their owner is stopped"
swarm stop postgres
says 0 "container name postgres stays with first_db" swarm project -p rival up -d
grep -q "172.30.0.5, because it belongs to first_db" "$work/said"
lacks_address rival_db
says 0 rival-db-1 swarm project -p rival ps
says 1 "belongs to first_db, which is stopped" swarm exec postgres true
says 125 "172.30.0.5 must be .* free" swarm run --rm --network shared --ip 172.30.0.5 localhost/busybox true
swarm project -p first start
answers first_db
has_address first_db

echo "# both follow a renaming, and return with a restore from before it"
write store
swarm project -p first up -d --remove-orphans
answers first_store
has_address first_store
says 0 "Restored first" swarm stack restore -q --replace ../first.tar
same 0 "$(grep -c "another address" "$work/said" || true)"
answers first_db
has_address first_db

echo "# a stop by ID says that it does not last"
says 0 "swarm service stop first_db" swarm stop "$(swarm inspect -f '{{.Id}}' postgres)"
await inside first_db true

echo "# a staging copy never takes the name, and the rival only by its own deployment"
swarm stack restore -q --name staging ../first.tar
write db
swarm down -p first
cat >staging.yaml <<'END'
services: {db: {networks: !override [default, edge]}}
networks: {edge: {external: true}}
END
swarm network create -d overlay edge
says 0 "postgres stays with first, of which this is a staging copy" swarm project -p staging -f compose.yaml -f staging.yaml up -d
# It has its short name on one of its two networks, because the other is shared.
same 1 "$(swarm service inspect -f '{{json .Spec.TaskTemplate.Networks}}' staging_db | grep -o '"db"' | wc -l)"
says 1 "No such container: postgres" swarm exec postgres true
swarm project -p rival up -d --force-recreate
answers rival_db
has_address rival_db
