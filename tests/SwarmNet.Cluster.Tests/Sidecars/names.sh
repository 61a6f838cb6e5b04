#!/bin/bash
# Docker's CLI finds a project's containers and volumes through a follower.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
docker() { command docker -H "$(socket "$manager")" "$@"; }
init
join 2 manager
join 3 worker
cat >compose.yaml <<'END'
x-base: &base
  image: localhost/busybox
  pull_policy: never
  command: [sh, -c, "echo started; sleep 1d"]
  stop_grace_period: 1s
  deploy: {placement: {constraints: [node.role==worker]}}
services:
  db: {<<: *base, container_name: postgres, volumes: ["data:/data", "../${DOWNLOADS:-downloads}:/downloads"]}
  web: {<<: *base, container_name: "${WEB:-site}", depends_on: {db: {condition: service_started, restart: true}}}
  my.worker: {<<: *base, scale: 2}
volumes: {data: {}}
END
swarm up
manager=2
swarm image import "$busybox" localhost/tools
for name in $(swarm project -p shop ps --format '{{.Name}}') shop-my.worker-2; do
    same started "$(docker logs "$name")"
    same true "$(docker inspect -f '{{.State.Running}}' "$name")"
    docker cp compose.yaml "$name:/tmp/"
    docker exec -i "$name" cmp /tmp/compose.yaml <compose.yaml
done

echo "# stop, start and restart"
docker stop -t 0 site postgres
says 0 'is stopped' swarm why shop_db
same started "$(docker logs postgres)"
says 1 'not running' docker exec postgres true
says 1 'would lack these files' docker cp compose.yaml postgres:/tmp/
docker cp compose.yaml postgres:/data/
docker start site
docker exec -i postgres cmp /data/compose.yaml <compose.yaml
says 1 'belongs to the service shop_db' docker rm -f postgres
says 1 'belongs to the service shop_db' docker pause postgres
before=$(task_of shop_web)
docker restart -t 2 postgres
[ "$before" != "$(task_of shop_web)" ]
docker exec site true
says 1 'one of the replicas' docker stop shop-my.worker-1

echo "# roles"
token=$(swarm access create other --role deploy --stack blog)
SWARM_TOKEN=$token says 1 'not of the stack blog' swarm stop site
token=$(swarm access create own --role deploy --stack shop)
SWARM_TOKEN=$token swarm restart site
SWARM_TOKEN=$token says 1 'may not' swarm exec site true
SWARM_TOKEN=$(swarm access create reader --role read-only) says 1 'may not' swarm start site

echo "# other meanings win, and a name stays with its first project"
swarm volume create site
says 0 Mountpoint swarm inspect site
docker run -d --name site localhost/tools sleep 1d
docker stop -t 0 site
on 1 exec site true
WEB=blog says 1 'blog would get its own copy of ../downloads, which shop mounts too' swarm up -p blog
WEB=blog DOWNLOADS=uploads swarm up -p blog
says 0 '^/shop_db' docker inspect -f '{{.Name}}' postgres
docker exec blog-db-1 true

echo "# no empty namesake of a volume, unless it is asked for or the managers cannot tell"
says 125 'shop_data has its data on node3' docker run -v shop_data:/d localhost/tools true
says 125 'shop_data has its data on node3' docker run --mount src=shop_data,dst=/d localhost/tools true
docker volume create shop_data
docker run -v shop_data:/d -v new:/e localhost/tools true
swarm down -p blog
says 125 'blog_data has its data on node3' docker run -v blog_data:/d localhost/tools true
"$binary" lab stop --name "$lab" --power-off node1
docker run -v blog_data:/d localhost/tools true
