#!/bin/bash
# A real application lives through the manual's recipes and a bad release, while its clients read and write.
# shellcheck source=flask.sh
. "$(dirname "$0")/flask.sh"
gets_a_tenth() { # It counts the answers of all clients, because they take turns at the proxy.
    local a b
    a=$(wc -l <"$work/answers-a") b=$(wc -l <"$work/answers-b")
    { reads 300; tail -n "+$((a + 1))" "$work/answers-a"; tail -n "+$((b + 1))" "$work/answers-b"; } | awk -v release="$1" '
        $1 == release && $NF == 200 { count++ }
        END { print "release", release, "has answered", count + 0, "of", NR; exit !(count >= 0.08 * NR && count <= 0.12 * NR) }'
}
answers() { [[ $(reads 20) == *"$1 "* ]]; }
recipe() { follow guides/releases.md "$1"; }
has_shipped() { [ "$(ask "select count(*) from orders where shipped_by = '$1'")" -gt 0 ]; }
all_run() {
    local task
    for task in shop_web.{1,2,3} shop_worker.1; do
        same "$task $1" "$task $(swarm exec "$task" python3 -c 'import shop; print(shop.RELEASE)')"
    done
    same "$1" "$(reads 50 | cut -d' ' -f1 | sort -u)"
    no_request_is_lost
}

start_clients
database=$(swarm service ps -q shop_db)

echo "# a release gets a tenth of the traffic, and is withdrawn"
release two
recipe "Try a release on a tenth of the traffic"
await answers two
gets_a_tenth two
recipe "Withdraw it"
all_run one

echo "# a release that never gets healthy gets none"
release bad
says 1 shop_canary swarm up --timeout 30s canary
recipe "Withdraw it"
all_run one

echo "# another one is promoted"
release three
recipe "Try a release on a tenth of the traffic"
await answers three
gets_a_tenth three
recipe "Promote it"
recipe "Withdraw it"
all_run three

echo "# a rollback does not bring the canary back"
swarm stack rollback shop
all_run one
same "" "$(swarm service ps -q --filter desired-state=running shop_canary)"

echo "# the password is rotated"
follow guides/database.md "Rotate its password"
same "$(cut -d: -f1 db_login)" "$(ask "select rolname from pg_roles where rolname like 'shop\_%'")"
all_run one

echo "# a release is bad for the web server, but not for the worker"
release bad
says 1 'shop_web.*rolled back' swarm up
has_shipped bad
all_run one

stop_clients
same "$database" "$(swarm service ps -q shop_db)"
swarm why
