#!/bin/bash
# A stack of `stack deploy` with data on two nodes, standby copies, and external objects.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
rows() { for slot in 1 2; do swarm exec "$1_db.$slot" cat /data/row /run/secrets/key; done | xargs; }
standbys_have() { [ "$(cat "$labs/$lab"/node*/state/volumes/shop_data-*.standby-*/_data/row | sort -u | xargs)" = "$1" ]; }
write_rows() { for slot in 1 2; do swarm exec shop_db.$slot sh -c "echo $1$slot >/data/row"; done; }

echo '{"metrics-addr": "127.0.0.1:9323"}' >"$labs/$lab/node1/etc/daemon.json"
"$binary" lab stop --name "$lab" node1
"$binary" lab start --name "$lab" node1
init
join 2 worker
echo first | swarm secret create key -
swarm network create -d overlay front
cat >stack.yaml <<'END'
services:
  db:
    image: localhost/busybox
    command: [sleep, 1d]
    stop_signal: SIGKILL
    volumes: ["data:/data"]
    secrets: [key]
    networks: [front, back]
    deploy: {replicas: 2, x-volume-policy: follow, x-volume-copy-every: 5s}
volumes:
  data: {name: "shop_data-{{.Task.Slot}}"}
networks:
  front: {external: true}
  back: {internal: true, ipam: {config: [subnet: 10.99.0.0/24]}}
secrets:
  key: {external: true}
END
swarm stack deploy -q -c stack.yaml shop
write_rows a
await standbys_have "a1 a2"

echo "# a backup shares the standby copies' snapshots, which miss no change for that"
write_rows b
says 0 "shows 2 instants" swarm stack backup shop ../shop.tar
await standbys_have "b1 b2"
host 1 curl -sf --noproxy '*' http://127.0.0.1:9323/metrics | grep '^swarmnet_stack_backup_age_seconds{.*stack="shop"'

echo "# why names a backup that holds the standby copies back, and they go on after it"
inside shop_db 'head -c 30000000 /dev/urandom >/data/large'
is_named() { { swarm why shop_db || true; } | grep "a backup is reading volume"; }
swarm stack backup shop - | { await is_named && swarm stack restore --check -; }
write_rows d
await standbys_have "d1 d2"

echo "# an external secret stays as it is"
write_rows c
echo second | swarm secret update key -
says 0 "secret key differs" swarm stack restore -q --replace ../shop.tar
same "b1 second b2 second" "$(rows shop)"
swarm stack restore --name staging ../shop.tar
swarm service start -q staging_db
same "b1 second b2 second" "$(rows staging)"
swarm stack restore --name staging --replace ../shop.tar
same "" "$(swarm service ps -q --filter desired-state=running staging_db)"

echo "# what is missing is created"
swarm stack rm shop staging
swarm secret rm key
swarm network rm front
says 1 "already has volume shop_data-1" swarm stack restore ../shop.tar
swarm stack restore -q --replace ../shop.tar
same "b1 first b2 first" "$(rows shop)"
swarm stack plan -c stack.yaml shop
