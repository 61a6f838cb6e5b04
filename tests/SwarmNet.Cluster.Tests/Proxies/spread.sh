#!/bin/bash
# The shipped proxy spreads requests over the replicas, and loses none while they change.
# shellcheck source=flask.sh
. "$(dirname "$0")/flask.sh"
spreads_over() { # Each of that many replicas answers at least ten of 90 requests in sequence.
    reads 90 | sort | uniq -c | tee "$work/shares"
    same "$1" "$(awk '$1 >= 10 && $NF == 200' "$work/shares" | wc -l)"
}
has_left() { [[ $(nodes_of shop_web) != *$1* && -z $(on "${1#node}" ps -q --filter name=^shop_web) ]]; }

spreads_over 3
start_clients

echo "# an update"
release two
swarm up -q
no_request_is_lost

echo "# a drain"
drained=$(nodes_of shop_web | grep -o 'node[23]$')
swarm node update --availability drain "$drained"
await has_left "$drained"
no_request_is_lost

echo "# a scale-down"
swarm service scale shop_web=2
stop_clients
spreads_over 2

echo "# closed connections do not use up the proxy's source ports"
swarm service update -q --sysctl-add 'net.ipv4.ip_local_port_range=40000 40039' proxy_traefik
await is_up
same 150 "$(reads 150 --rate 15/s | grep -c ' 200$')"
