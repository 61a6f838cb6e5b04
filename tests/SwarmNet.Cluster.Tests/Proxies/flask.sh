# shellcheck shell=bash
# Deploys the project in ./flask behind the shipped proxy, on a manager and two workers. Further arguments: FLASK-TAR POSTGRES-TAR
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
ask() { swarm exec shop_db.1 psql -Atc "$1"; }
release() { sed -i "s/^RELEASE = .*/RELEASE = \"$1\"/" app/shop.py; }

# Each answer is a line "RELEASE CONTAINER ORDER STATUS". A failed request is not repeated.
client=(curl -s -m 20 -w ' %{http_code}\n' --cacert "$work/root.pem" --connect-to ::10.77.0.11:)
reads() { outside "${client[@]}" "${@:2}" "https://shop.example.com/?[1-$1]"; } # reads COUNT [CURL-OPTION...]
is_up() { [[ $(reads 1) == *' 200' ]]; }

start_clients() {
    local name
    for name in a b; do
        # shellcheck disable=SC2016 # expanded by the inner shell
        outside sh -c 'name=$1 round=0; shift; until [ -e "$0/done" ] || [ ! -d "$0" ]; do
            round=$((round + 1))
            "$@" --rate 8/s "https://shop.example.com/?[1-8]"
            "$@" --rate 8/s -X POST "https://shop.example.com/orders/$name-$round-[1-8]"
        done' "$work" $name "${client[@]}" | grep --line-buffered "" >"$work/answers-$name" & # never half a line
        clients+=($!)
    done
}

no_request_is_lost() { same "" "$(awk '$NF != 200' "$work"/answers-*)"; }
is_shipped() { [ "$(ask 'select count(*) from orders where shipped_by is null')" = 0 ]; }

stop_clients() { # The database must have exactly the acknowledged orders, and the worker must get through them.
    touch "$work/done"
    wait "${clients[@]}" || true
    awk '{ print $1, ($3 == "read" ? "reads" : "writes"), $NF }' "$work"/answers-* | sort | uniq -c
    no_request_is_lost
    awk '$3 != "read" { print $3 }' "$work"/answers-* | sort >"$work/acknowledged"
    [ "$(wc -l <"$work/acknowledged")" -ge 50 ]
    ask 'select name from orders' | sort | diff "$work/acknowledged" -
    await is_shipped
}

start_authority
init
join 2 worker
join 3 worker
import_images 1
swarm image import "$6" localhost/flask
swarm image import "$7" localhost/db
cp -r "$repository"/tests/SwarmNet.Cluster.Tests/Proxies/flask/* "$repository"/packaging/sample/{proxy,shared-proxy.yaml} .
sed -i 's,image: ,&localhost/,; /^x-standby-copies/d' proxy/compose.yaml
printf '%s\n' DOMAIN=shop.example.com COMPOSE_FILE=compose.yaml:shared-proxy.yaml >.env
echo shop_first:sesame >db_login
follow reference/proxies.md "Deploy the proxy"
swarm up -q db
ask "create role shop; grant create on schema public to shop;
    create role shop_first login password 'sesame' in role shop; alter role shop_first set role shop"
swarm up -q
await is_up
