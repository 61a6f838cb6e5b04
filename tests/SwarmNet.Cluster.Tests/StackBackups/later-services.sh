#!/bin/bash
# The services that came after a backup, and do not run at the moment of its restore.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
init
cat >compose.yaml <<'END'
services:
  db: {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL, volumes: ["data:/data"]}
volumes: {data: {}}
END
swarm project up -d
inside shop_db 'echo 1 >/data/schema'
swarm stack backup shop ../one.tar
cat >compose.override.yaml <<'END'
services:
  db: {command: [sh, -c, "cp /data/schema /tmp; sleep 1d"], depends_on: {migrate: {condition: service_completed_successfully}}}
  migrate: {image: localhost/busybox, command: [sh, -c, "sleep 1; echo 2 >>/data/schema"], restart: "no", volumes: ["data:/data"]}
END
swarm up -q
swarm service create -d --name shop_late --label com.docker.stack.namespace=shop --restart-delay 1h \
    --mount type=bind,src="$work/missing",dst=/missing,ro localhost/busybox true
await says 0 'Ready +Rejected' swarm service ps shop_late

says 0 "does not have the service shop_migrate" swarm stack restore -q --replace ../one.tar
says 0 "the restored archive does not have it" swarm why shop_late
same 1 "$(inside shop_db 'cat /data/schema')"
swarm up -q
same "1 2" "$(inside shop_db 'cat /tmp/schema' | xargs)"

echo "# a service that was stopped at the backup starts without repeating its migration"
swarm project stop db
swarm service create -d --name shop_once --label com.docker.stack.namespace=shop --restart-condition none --stop-signal KILL \
    --mount src=shop_data,dst=/data localhost/busybox sleep 1d
await inside shop_once true
says 0 "shop_once had not finished, so it runs again" swarm stack backup --stop shop ../two.tar
swarm stack restore -q --replace ../two.tar
says 0 "Keeping shop_db stopped" swarm stack rollback -d shop
swarm service start -d shop_db
await inside shop_db true
same "1 2" "$(inside shop_db 'cat /data/schema' | xargs)"

echo "# a container on the volume is refused while all still runs, and a port that has moved returns"
publish() { # publish PORTS-OF-DB PORTS-OF-PROXY
    echo "services: {db: {ports: [$1]}, proxy: {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL, ports: [$2]}}" \
        >compose.override.yaml
    swarm up -q --remove-orphans
}
publish 8080:80 ""
swarm stack backup shop ../three.tar
publish "" 8080:80
before=$(tasks shop)
swarm run -d --name reader -v shop_data:/data localhost/busybox sleep 1d
says 1 "standalone container .* uses volume shop_data" swarm stack restore --replace ../three.tar
same "$before" "$(tasks shop)"
swarm rm -f reader
swarm stack restore -q --replace ../three.tar
same 8080 "$(swarm service inspect -f '{{range .Endpoint.Ports}}{{.PublishedPort}}{{end}}' shop_db)"

echo "# it also returns from a service that the archive lacks, and a rollback moves it again"
echo 'services: {db: {ports: ["8080:80"]}}' >compose.override.yaml
swarm up -q --remove-orphans
swarm stack backup shop ../four.tar
publish "" 8080:80
says 0 "shop_proxy no longer publishes 8080/tcp" swarm stack restore -q --replace ../four.tar
swarm stack rollback -q shop
same 8080 "$(swarm service inspect -f '{{range .Endpoint.Ports}}{{.PublishedPort}}{{end}}' shop_proxy)"
inside shop_proxy true
