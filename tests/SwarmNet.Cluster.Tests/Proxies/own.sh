#!/bin/bash
# A project that brings its own Traefik with the Docker provider.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
start_authority
init
join 2 worker
import_images 1
cat >compose.yaml <<'END'
services:
  proxy:
    image: localhost/traefik:v3.7
    command:
      - --providers.docker.exposedByDefault=false
      - --providers.docker.defaultRule=Host(`{{ index .Labels "com.docker.compose.service" }}.example.com`)
      - --entrypoints.websecure.address=:443
      - --entrypoints.websecure.http.tls.certResolver=acme
      - --certificatesResolvers.acme.acme.caServer=$ACME_CA
      - --certificatesResolvers.acme.acme.tlsChallenge=true
      - --certificatesResolvers.acme.acme.storage=/certificates/acme.json
      - --global.checkNewVersion=false
    ports: ["443:443"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "certificates:/certificates"]
  web:
    image: localhost/caddy:2
    command: [caddy, "${VERSION:-one}"]
    labels: [traefik.enable=true, "traefik.http.routers.shop.rule=Host(`shop.example.com`)"]
    depends_on: [proxy]
    deploy: {replicas: 2}
  admin:
    image: localhost/caddy:2
    command: [caddy, admin]
    labels: [traefik.enable=true]
    depends_on: [proxy]
volumes:
  certificates:
END
says 0 'Keeping shop_admin, shop_proxy, shop_web on one node' swarm up --strict
home=$(nodes_of shop_proxy)
same "$home" "$(nodes_of shop_web shop_admin)"
await serves shop one
await serves admin admin
certificate=$(serial shop)
says 0 'shop_web is up to date' swarm up

VERSION=two swarm project up -d --no-deps web
await serves shop two
same "$home" "$(nodes_of shop_web)"

swarm node update --availability drain "$home"
same "node$((3 - ${home#node}))" "$(nodes_of shop_proxy shop_web shop_admin)"
await serves shop two
same "$certificate" "$(serial shop)"
