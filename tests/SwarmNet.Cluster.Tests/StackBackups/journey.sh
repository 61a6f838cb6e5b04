#!/bin/bash
# A project on a worker is backed up, restored over itself, and copied.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
join 2 worker
swarm node update --availability pause node1
write_shop
swarm up -q
write_data shop monday
before=$(tasks shop)

echo "# tar alone gives the data"
swarm stack backup shop - >../shop.tar
same 600 "$(stat -c %a ../shop.tar)"
same "sesame monday monday hello" \
    "$(tar -xOf ../shop.tar secrets/shop_password paths/uploads/content/photo volumes/shop_data/row files/site/index.html | xargs)"
says 0 /swarmnet/stacks/shop/backup swarm audit
says 0 "The archive is whole" swarm stack restore --check --record ../shop.tar

echo "# a refusal changes nothing"
write_data shop tuesday
says 1 "pass --replace" swarm stack restore ../shop.tar
head -c -2048 ../shop.tar | says 1 "cut off" swarm stack restore --replace -
same "$before" "$(tasks shop)"
has_data shop tuesday

echo "# over the project, which keeps its earlier data"
says 0 "The earlier data of shop_data" swarm stack restore -q --replace ../shop.tar
same tuesday "$(swarm volume export --node node2 "$(grep -o 'shop_data.replaced[-0-9]*' "$work/said")" | tar -xO ./row)"
has_data shop monday
swarm up --dry-run

echo "# a staging copy"
swarm stack restore --name staging ../shop.tar
same "true 0" "$(swarm service inspect -f '{{index .Spec.Labels "swarmnet.stopped"}} {{len .Endpoint.Ports}}' staging_web)"
export PORT=8081
DATA=shop_data SITE=staging.example.com says 1 "would write to volume shop_data" swarm project -p staging up -d --old-data take
says 1 "would get the proxy route shop.example.com" swarm project -p staging up -d
SITE=staging.example.com swarm up -p staging --reset-scale
has_data staging monday
write_data staging test
has_data shop monday

echo "# a backup of stopped tasks without one path, and the restore of one volume"
swarm stack backup --stop --exclude ./uploads shop ../part.tar
same "" "$(tar -tf ../part.tar | sed -n /photo/p)"
await write_data shop friday
swarm stack restore -q --replace --volume data ../part.tar
same "monday friday" "$(inside shop_web 'cat /data/row /uploads/photo' | xargs)"
