#!/bin/bash
# Records the state folder of a Docker manager with autolock, a snapshot and a log after it, for the tests of "swarm migrate".
#   record-docker-state.sh FILE.tar.gz
set -euo pipefail
out=$(realpath "$1")
engine=$(dirname "$0")/stock-engine.sh
host=$(mktemp -d)
trap 'bash "$engine" down "$host" recorded' EXIT
bash "$engine" up "$host" recorded 10.215.0.254 10.215.0.1
export DOCKER_HOST=unix://$host/run/docker.sock

docker swarm init --advertise-addr 10.215.0.1 --autolock --snapshot-interval 20
printf 'first secret' | docker secret create early -
printf 'removed' | docker secret create gone -
printf 'a page' | docker config create page -
docker network create --driver overlay --subnet 10.44.0.0/24 back
docker service create --no-resolve-image --name web --network back --endpoint-mode dnsrr --secret early busybox sleep 600
for round in $(seq 20); do
  [ -z "$(ls "$host/data/swarm/raft/snap-v3-encrypted")" ] || break
  docker node update --label-add "round=$round" recorded
done
docker swarm update --snapshot-interval 10000
docker secret rm gone
docker node update --label-add disk=ssd recorded
printf 'last secret' | docker secret create late -

copy=$host/copy
mkdir "$copy"
docker swarm unlock-key -q >"$copy/unlock-key"
docker swarm join-token -q worker >"$copy/worker-token"
docker info --format '{{.Swarm.Cluster.ID}} {{.Swarm.NodeID}}' >"$copy/ids"
cp -a "$host"/data/swarm/{certificates,raft} "$copy"
# Segments are preallocated, and all but the start is zeros.
truncate --size '<128K' "$copy"/raft/wal-v3-encrypted/*
tar -C "$copy" -czf "$out" .
