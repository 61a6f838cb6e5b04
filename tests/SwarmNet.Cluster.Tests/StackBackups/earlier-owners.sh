#!/bin/bash
# Owners of a name and an address under the latest release, whose file is the fourth argument. Its worker node2 runs the tasks.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
release=$4
init
join 2 worker
on 2 image import "$busybox" localhost/busybox
swarm node update --availability pause node1
swarm network create -d overlay --subnet 172.30.0.0/24 shared
cat >compose.yaml <<'END'
services:
  db:
    image: localhost/busybox
    container_name: ${NAME:-postgres}
    command: sleep 1d
    stop_signal: SIGKILL
    networks: {shared: {ipv4_address: 172.30.0.5}}
networks: {shared: {external: true}}
END
lead_with() {
    "$binary" lab stop --name "$lab" node1
    "$1" lab start --name "$lab" node1
    await inside rival_db true
}
has_address() { inside "$1" 'ip -o address' | grep -q 172.30.0.5/; }

echo "# an earlier leader has left the name ambiguous, and the address with its first user"
swarm project -p first up -d
swarm project -p rival up -d
lead_with "$binary"
says 1 "ambiguous: it is a name of" swarm exec postgres true
swarm project -p first stop
swarm project -p rival up -d --force-recreate
inside rival_db '! ip -o address | grep -q 172.30.0.5/'
swarm project -p first start
has_address first_db

echo "# the owner outlasts a step back, during which the name is ambiguous again"
NAME=other swarm project -p rival up -d
swarm project -p rival up -d
says 0 first_db swarm inspect -f '{{.Name}}' postgres
lead_with "$release"
says 1 "ambiguous: it is a name of" swarm exec postgres true
swarm project -p rival up -d --force-recreate
lead_with "$binary"
says 0 first_db swarm inspect -f '{{.Name}}' postgres
has_address first_db
