#!/bin/bash
# Sites with published ports, behind another project's Traefik that reads Docker's socket.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
: >"$work/cert.pem"
page() { outside curl -sf -m 3 -H "Host: $1" 10.77.0.11; }
init
join 2 worker
join 3 worker
import_images 1
cat >edge.yaml <<'END'
name: edge
services:
  proxy:
    image: localhost/traefik:v3.7
    command: [--providers.docker.exposedByDefault=false, --entrypoints.web.address=:80, --global.checkNewVersion=false]
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "certificates:/certificates"]
volumes: {certificates: {}}
networks: {default: {name: proxy}}
END
site() { # site NAME OPTIONS [OTHER-SERVICE]
    cat >"$1.yaml" <<END
name: $1
services:
  web: {image: localhost/caddy:2, command: [caddy, $1], labels: [traefik.enable=true, 'traefik.http.routers.$1.rule=Host("$1")'], $2}
  ${3:-}
volumes: {data: {}}
networks: {default: {name: proxy, external: true}}
END
    swarm project -f "$1.yaml" up -d
}
swarm up -f edge.yaml
home=$(nodes_of edge_proxy)
site one 'ports: ["81:80"]'
site two 'ports: ["82:80"]'
site wiki 'volumes: ["data:/data"]'
site behind 'network_mode: "service:pod"' 'pod: {image: localhost/caddy:2, command: sleep 1d, stop_signal: SIGKILL}'
same "$home" "$(nodes_of one_web two_web wiki_web behind_web)"
for name in one two wiki behind; do await serves $name $name; done
# shellcheck disable=SC2016
same proxy "$(swarm inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}}{{end}}' one-web-1)"

site path "volumes: ['$work/missing:/data']"
await serves path path
swarm down -p path

echo "# a site that the proxy cannot see"
says 0 'warning: far_web runs on node., where edge_proxy does not see it' \
    site far "deploy: {placement: {constraints: [node.hostname!=$home]}}"
says 1 'does not see it' swarm why far_web
swarm down -p far

echo "# sites without data follow the proxy through a drain, and the drain names the others"
swarm node update --availability drain "$home" 2>&1 | tee drain.log
says 1 ^0 grep -c "has ended" drain.log
await serves one one
await serves two two
if [ "$(nodes_of wiki_web)" = "$(nodes_of edge_proxy)" ]; then
    swarm node update --availability active "$home"
    swarm volume move wiki_data "$home"
else
    grep 'warning: wiki_web runs on' drain.log
fi
await says 1 'swarm volume move' swarm why wiki_web
read -ra remedy < <(grep -o 'volume move[^`]*' "$work/said")
swarm "${remedy[@]}"
await serves wiki wiki
