#!/bin/bash
# The shipped proxy on three managers, deployed by the manual's commands.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
power() { "$binary" lab "$1" --name "$lab" "${@:2}"; }
is_gone() { ! page "$1"; }
has_copy() {
    local node name
    read -r node name _ < <(swarm volume ls --cluster | grep 'proxy_certificates\.standby') &&
        grep -rq blog.example.com "$labs/$lab/$node/state/volumes/$name" && swarm why proxy_traefik >"$work/why" &&
        ! grep -q 'cannot fail over' "$work/why"
}

start_authority
init
join 2 manager
join 3 manager
import_images 1 2 3
cp -r "$repository"/packaging/sample/{proxy,blog} .
sed -i 's/every: 1m/every: 10s/; s,image: ,&localhost/,' {proxy,blog}/compose.yaml
follow reference/proxies.md "Deploy the proxy"
follow reference/proxies.md "Add a site"
await serves blog "This is the blog."
proxy=$(tasks proxy) home=$(nodes_of proxy_traefik) certificate=$(serial blog)
same 301 "$(outside curl -s -o "$work/body" -w '%{http_code}' -H 'Host: blog.example.com' http://10.77.0.12/)"

echo "# another site comes, changes and goes"
cat >compose.yaml <<END
services:
  web:
    image: localhost/caddy:2
    command: [caddy, "\$VERSION"]
    environment: {PASSWORD: sesame}
    labels:
      traefik.enable: "true"
      traefik.docker.network: proxy
      traefik.http.routers.shop.rule: Host(\`shop.example.com\`)
      traefik.http.services.shop.loadbalancer.sticky.cookie: "true"
    networks: [default, proxy]
    deploy: {replicas: 2, placement: {constraints: [node.hostname != $home]}}
networks:
  proxy: {external: true}
END
# shellcheck disable=SC2016 # expanded by the inner shell
outside sh -c 'until [ -e "$0/done" ] || [ ! -d "$0" ]; do
    curl -sSf -m 20 --rate 20/s --cacert "$0/root.pem" --connect-to ::10.77.0.12: "https://blog.example.com/?[1-10]"
done' "$work" >"$work/answers" 2>&1 &
load=$!
for version in one two; do
    VERSION=$version swarm up
    await serves shop $version
done
seen=$(curl -sSf --unix-socket "$labs/$lab/$home/run/proxy.sock" http://node/services)
[[ $seen == *shop_web* && $seen != *sesame* ]]
VERSION=two says 2 "shop_web also has the name shop" swarm up -p twin --dry-run
VERSION=two swarm down
await is_gone shop
touch "$work/done"
wait $load
sort "$work/answers" | uniq -c
same "This is the blog." "$(sort -u "$work/answers")"

echo "# no quorum, for longer than a fence would allow"
swarm service update -q --update-order start-first --constraint-add "node.hostname==$home" blog_site
await serves blog "This is the blog."
await has_copy
manager=${home#node}
others=("node$((manager % 3 + 1))" "node$(((manager + 1) % 3 + 1))")
for node in "${others[@]}"; do power stop --kill "$node"; done
outside curl -sSf --fail-early -m 20 --rate 1/s --cacert "$work/root.pem" --connect-to "::10.77.0.1$manager:" \
    'https://blog.example.com/?[1-20]' | uniq -c
for node in "${others[@]}"; do power start "$node"; done
await has_copy
same "$proxy" "$(tasks proxy)"

echo "# the proxy's host is lost"
manager=${others[0]#node}
swarm service update -d --constraint-rm "node.hostname==$home" blog_site
await has_copy
power stop --power-off "$home"
await serves blog "This is the blog."
same "$certificate" "$(serial blog)"
