# shellcheck shell=bash
# Compose builds and runs an application whose agent reads volumes and logs at Docker's paths. For host.sh; $1 is docker-compose.
install -D "$1" /usr/local/lib/docker/cli-plugins/docker-compose
mkdir web
cat >web/Dockerfile <<'END'
FROM busybox
ARG GREETING
COPY page /www/index.html
RUN echo "$GREETING" >>/www/index.html
CMD echo logged; echo stored >/data/file; exec httpd -f -h /www
END
cat >compose.yaml <<'END'
name: shop
services:
  web:
    build: {context: web, args: {GREETING: hello}}
    ports: ["8080:80"]
    volumes: ["data:/data"]
    stop_signal: SIGKILL
    healthcheck: {test: wget -qO- localhost, interval: 1s, retries: 100}
  agent:
    image: busybox
    command: sleep 1000
    stop_signal: SIGKILL
    depends_on: {web: {condition: service_healthy}}
    volumes: ["/var/lib/docker/volumes:/var/lib/docker/volumes", "/var/lib/docker/containers:/var/lib/docker/containers:ro"]
volumes:
  data:
END
for page in first second; do
    echo $page >web/page
    docker compose up --build --detach --wait
    [ "$(curl -sS --noproxy '*' http://192.0.2.11:8080/ | xargs)" = "$page hello" ]
done
agent() { docker compose exec -T agent "$@"; }
[ "$(agent wget -qO- http://web/ | xargs)" = "second hello" ]
[ "$(agent cat /var/lib/docker/volumes/shop_data/_data/file)" = stored ]
id=$(docker compose ps -q web)
until_ok agent grep -F '{"log":"logged\n","stream":"stdout"' "/var/lib/docker/containers/$id/$id-json.log"
grep logged "$(docker inspect -f '{{.LogPath}}' "$id")"

echo "# a stack's tasks get the same folders"
docker swarm init --advertise-addr 192.0.2.11 >/dev/null
docker node ls --format '{{.EngineVersion}}' | grep "^$(docker version -f '{{.Server.Version}}')+swarmnet\."
docker stack deploy --detach --resolve-image never -c - watch <<'END'
services:
  agent:
    image: busybox
    command: sh -c 'cat /var/lib/docker/volumes/shop_data/_data/file; exec sleep 1000'
    stop_signal: SIGKILL
    volumes: ["/var/lib/docker/volumes:/var/lib/docker/volumes"]
END
has_read() { docker service logs --raw watch_agent | grep -x stored; }
until_ok has_read
docker compose down --volumes --rmi local
[ -z "$(docker images -q shop-web)$(docker volume ls -q)" ]
[ ! -e /var/lib/docker ]
