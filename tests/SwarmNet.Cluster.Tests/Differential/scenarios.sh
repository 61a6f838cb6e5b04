#!/bin/bash
# shellcheck disable=SC2016 # quoted commands are expanded by the shell that runs them
# Functions that run on the host of each compared engine. cases.json has the output that is expected of the scenarios.
here=$(dirname "${BASH_SOURCE[0]}")
quiet() { "$@" >/dev/null; }
await() { for _ in $(seq 600); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; echo "timeout: $*"; }
show() { docker inspect -f "$2" "$1"; }
shows() { [ "$(show "$1" "$2")" = "$3" ]; }
api() { curl -s --unix-socket /run/docker.sock -H 'Content-Type: application/json' "${@:2}" "http://localhost$1"; }
actions() { docker events --since "$1" --until "$(date +%s.%N)" "${@:3}" --format "$2" | xargs; }
has_event() { actions "$1" '{{.Action}}' -f container="$2" | grep -w "$3"; }
succeeds() { if "$@" >/dev/null 2>&1; then echo yes; else echo no; fi; }
zombies() { pgrep -c -r Z "$1"; }

prepare() {
  mkdir -p /run/root /run/host/{plain,private,shared}
  bash "$here/../busybox-rootfs.sh" /run/root.tar && tar -C /run/root -xf /run/root.tar
  install -m 755 "$here/probe.sh" /run/root/bin/probe
  echo 'web:x:33:34::/var/www:/bin/sh' >>/run/root/etc/passwd
  printf 'web:x:34:\nstaff:x:50:web\naudio:x:29:\n' >>/run/root/etc/group
  mkdir -p /run/root/data/part && echo image >/run/root/data/part/file
  tar -C /run/root -c . | quiet docker import -c 'CMD ["probe"]' - box
  tar -C /run/root -c . | quiet docker import -c 'ENTRYPOINT ["probe"]' -c 'CMD ["echo","image"]' -c 'USER web' -c 'WORKDIR /var/www' \
    -c 'ENV A=image B=image' -c 'VOLUME /data' -c 'EXPOSE 81' -c 'LABEL from=image' - full
  for kind in private shared; do
    mount -t tmpfs -o size=1m,nosuid,noexec none /run/host/$kind && mount --make-$kind /run/host/$kind
    mkdir /run/host/$kind/{below,later,inner} && mount -t tmpfs -o size=1m none /run/host/$kind/below
  done
  quiet docker network create --subnet 172.28.0.0/24 own
  quiet docker run -d --name donor --hostname giver --ipc shareable --shm-size 3m -v given:/given box sh -c 'echo hi >/dev/shm/note; exec sleep 900'
  echo prepared
}

has_ended() { docker logs "$1" 2>&1 | grep -q '^end='; }
probed() { await has_ended "$1"; docker logs "$1"; }
bundle() { cat /var/lib/docker/containers/"$1"/config.json /run/{,docker/}containerd/{,daemon/}io.containerd.runtime.v2.task/moby/"$1"/config.json 2>/dev/null; }
events_of() { actions "$2" '{{.Action}}' -f container="$1"; }

a_removed_link_leaves_no_variables() {
  docker run --name linked --link donor:far box sh -c 'echo "${FAR_NAME:-none}"'
  quiet docker rm --link linked/far
  docker start -a linked
  quiet docker rm linked
}

exec_sees_link_variables_after_an_update() {
  quiet docker run -d --name linked --link donor:far box sleep 99
  quiet docker update --cpu-shares 512 linked
  docker exec linked env | grep ^FAR_NAME
  quiet docker restart -t 0 linked
  docker exec linked sh -c 'tr "\0" "\n" </proc/1/environ | grep -c ^FAR_NAME'
  quiet docker rm -f linked
}

a_taken_port_is_the_error_of_a_start() {
  quiet docker run -d --name holder -p 127.0.0.1:9999:80 box sleep 99
  quiet succeeds docker run -d --name rival -p 127.0.0.1:9999:80 box true
  show rival '{{.State.Status}} {{.State.ExitCode}}'
  show rival '{{.State.Error}}' | grep -o 'port is already allocated'
  quiet docker rm -f holder rival
}

restart_keeps_an_auto_removed_container() {
  quiet docker run -d --rm --name kept -v /data box sh -c 'echo run >>/data/runs; exec sleep 99'
  await docker exec kept cat /data/runs
  local since; since=$(date +%s.%N)
  quiet docker restart -t 0 kept
  actions "$since" '{{.Action}}' -f container=kept -f event=die -f event=stop -f event=start -f event=restart -f event=destroy | xargs -n1 | sort | xargs
  await docker exec kept sh -c '[ "$(wc -l </data/runs)" = 2 ]'
  quiet docker kill kept
  await eval '! docker inspect kept'
}

kill_suspends_the_restart_policy() {
  quiet docker run -d --name policy --restart always --stop-signal USR1 --init box sleep 99
  await docker exec policy pidof sleep
  quiet docker kill -s TERM policy
  await shows policy '{{.RestartCount}} {{.State.Status}}' '1 running'
  quiet docker kill policy
  await shows policy '{{.State.Status}}' exited
  show policy '{{.RestartCount}} {{.State.ExitCode}}'
  quiet docker start policy && quiet docker pause policy && docker rm -f policy
}

stop_outlives_its_client() {
  quiet docker run -d --name slow --network none box sleep 99

  # The client leaves once the container has had its signal, which shows that the engine has the request.
  abandon() {
    local since; since=$(date +%s.%N)
    curl -s --unix-socket /run/docker.sock -X POST "http://localhost/containers/slow/$1?t=2" &
    await has_event "$since" slow kill
    { kill $!; wait $!; } 2>/dev/null
  }
  local started; started=$(show slow '{{.State.StartedAt}}')
  abandon restart
  await eval "! shows slow '{{.State.StartedAt}}' $started"
  await shows slow '{{.State.Status}}' running
  abandon stop
  await shows slow '{{.State.Status}}' exited
  docker rm slow
}

stop_uses_signal_and_timeout() {
  quiet docker run -d --name signalled --network none --stop-signal USR1 --stop-timeout -1 box \
    sh -c 'trap "exit 7" USR1; touch /ready; while :; do sleep 0.1; done'
  await docker exec signalled ls /ready
  quiet docker stop signalled
  show signalled '{{.State.ExitCode}}'
  docker logs --tail -1 signalled
  quiet docker rm signalled
}

health_checks_end_cleanly() {
  quiet docker run -d --name forking --network none --health-cmd 'sleep 1000 & true' --health-interval 200ms --health-timeout 20s box sleep 99
  quiet docker run -d --name hanging --network none --health-cmd 'exec tail -f /dev/null' --health-interval 200ms --health-timeout 300ms \
    --health-retries 2 box sleep 99
  await shows forking '{{.State.Health.Status}}' healthy
  await shows hanging '{{.State.Health.Status}}' unhealthy
  show hanging '{{(index .State.Health.Log 0).Output}}'
  await eval '[ "$(zombies "tail|crun")" = 0 ]'
  quiet docker kill forking
  await shows forking '{{.State.Status}}' exited
  show forking '{{.State.Health.Status}} {{gt (len .State.Health.Log) 0}}'
  quiet docker rm -f forking hanging
}

paths_are_cleaned() {
  quiet docker create --name slashes --network none -v /run/host//private/:/data/ box true
  quiet docker create --name dots --network none --mount dst=/a/../kept/ box true
  show slashes '{{range .Mounts}}{{.Destination}} {{.Source}}{{end}}'
  show dots '{{range .Mounts}}{{.Destination}}{{end}}'
  docker ps -a -f volume=/data -f name=^slashes --format '{{.Names}}'
  for path in . /./ /data/part/./ /data/part/; do api "/containers/dots/archive?path=$path" | tar t | sed -n 1p; done
  quiet docker rm -v slashes dots
}

execs_have_their_user_and_events() {
  quiet docker run -d --name entered --network none --group-add audio box sleep 99

  # An exec's client can end before the engine has published exec_die.
  local since; since=$(date +%s.%N)
  docker exec entered sh -c 'echo late:x:77:78::/home/late:/bin/sh >>/etc/passwd'
  await has_event "$since" entered exec_die
  since=$(date +%s.%N)
  docker exec -u late -e A=1 entered sh -c 'echo $(id) $HOME $A ${TERM:-none}'
  await has_event "$since" entered exec_die
  actions "$since" '{{.Action}}' -f container=entered | grep -o 'exec_[a-z]*' | xargs
  docker diff entered | sort | xargs
  quiet docker pause entered; succeeds docker exec entered true
  quiet docker rm -f entered
}

updates_reach_the_cgroup() {
  quiet docker run -d --name limited --network none -m 32m box sleep 99
  quiet docker update --pids-limit 40 --cpu-quota 15000 --cpu-period 100000 -m 40m --memory-swap 50m limited
  limits() { docker exec limited sh -c 'cd /sys/fs/cgroup; cat pids/pids.max pids.max cpu*/cpu.cfs_quota_us cpu.max 2>/dev/null' | cut -d' ' -f1 | uniq | xargs; }
  limits
  show limited '{{with .HostConfig}}{{.PidsLimit}} {{.CpuQuota}} {{.CpuPeriod}} {{.NanoCpus}} {{.MemorySwap}}{{end}}'
  quiet docker update --pids-limit -1 --cpu-quota -1 limited
  limits | sed 's/ -1//'
  quiet docker rm -f limited
}

mounts_propagate() {
  quiet docker run -d --name spreading --network none --cap-add SYS_ADMIN --security-opt apparmor=unconfined \
    -v /run/host/shared:/both:rshared -v /run/host/shared:/in:rslave -v /run/host/shared:/none box sleep 99
  mount -t tmpfs none /run/host/shared/later && touch /run/host/shared/later/file
  docker exec spreading sh -c 'ls /*/later/file; mount -t tmpfs none /both/inner; mount -t tmpfs none /in/later; touch /both/inner/file'
  ls /run/host/shared/{inner,later}/file
  umount /run/host/shared/{inner,later}
  quiet docker rm -f spreading
  mountpoint /run/host/shared/below
  docker run --rm -v /run/host/private:/in:rslave box true 2>&1 | grep -o 'it is not a shared or slave mount'
  docker run --rm -v /run/host/private:/in:rshared box true 2>&1 | grep -o 'it is not a shared mount'
}

bridges_follow_their_options() {
  local since; since=$(date +%s.%N)
  quiet docker network create -o com.docker.network.bridge.host_binding_ipv4=127.0.0.1 open
  quiet docker run -d --name server --hostname www --network open -u 1000 -p 8080:80 -v site:/site box httpd -f -p 80 -h /data/part
  docker port server
  await curl -f http://127.0.0.1:8080/file
  docker run --rm --network open -u 1000 --cap-drop ALL box wget -qO- http://www/file
  quiet docker rm -f server; quiet docker network rm open; quiet docker volume rm site
  actions "$since" '{{.Action}}' -f network=open | xargs -n1 | sort | xargs
  actions "$since" '{{.Action}}' -f volume=site
}

a_bridge_can_isolate_its_containers() {
  quiet docker network create -o com.docker.network.bridge.enable_icc=false closed
  quiet docker run -d --name alone --network closed -p 8081:80 box httpd -f -p 80 -h /data/part
  await curl -f http://127.0.0.1:8081/file
  succeeds docker run --rm --network closed box nc -w 1 alone 80 -e true
  quiet docker rm -f alone
  succeeds docker network create -o com.docker.network.bridge.name=named named
}

services_have_the_same_defaults() {
  docker swarm init --advertise-addr 127.0.0.1 >/dev/null 2>&1
  printf '#!/bin/sh\nid; cat /proc/sys/net/ipv4/ip_unprivileged_port_start; exec sleep 99\n' | quiet docker config create script -

  # Docker takes a config from a node once no task there needs it, and a restart fails without it.
  quiet docker service create -d --name keeper --no-resolve-image --stop-signal KILL --config script box sleep 900
  quiet docker service create -d --name web --no-resolve-image -u 1000:1000 --read-only --cap-drop ALL --stop-grace-period 1s --restart-delay 100ms \
    --config source=script,target=/entry,mode=0555 -e COLOR=red --log-opt env=COLOR --log-driver json-file box /entry
  await eval 'docker service logs web | grep " 0$"'
  docker service logs --raw web
  docker service logs --details web | grep -o 'COLOR=red' | uniq
  local task; task=$(docker ps -q -f name=^web)
  succeeds docker restart -t 0 "$task"
  succeeds docker rm -f "$task"
  await eval "docker ps -q -f name=^web | grep -v $task"
  quiet docker service rm web keeper
}

a_task_takes_a_sidecar_and_a_restart() {
  docker swarm init --advertise-addr 127.0.0.1 >/dev/null 2>&1
  quiet docker network create -d overlay --attachable mesh
  quiet docker service create -d --name site --no-resolve-image --network mesh --stop-grace-period 1s box httpd -f -p 80 -h /data/part
  await eval 'docker exec $(docker ps -q -f name=^site) wget -qO- http://site/file'
  local task vip; task=$(docker ps -q -f name=^site)
  vip=$(docker service inspect -f '{{(index .Endpoint.VirtualIPs 0).Addr}}' site)
  quiet docker run -d --name proxy --network "container:$task" --cap-add NET_ADMIN box sh -c 'echo sidecar >/tmp/file; httpd -f -p 99 -h /tmp'
  await docker exec "$task" wget -qO- http://127.0.0.1:99/file
  nsenter -n -t "$(show proxy '{{.State.Pid}}')" iptables -t nat -A OUTPUT -d "${vip%/*}" -p tcp --dport 81 -j REDIRECT --to-ports 99
  docker exec "$task" sh -c 'wget -qO- http://site/file http://site:81/file'
  quiet docker rm -f proxy
  quiet docker restart "$task"
  await docker exec "$task" wget -qO- http://site/file
  docker service ps --format '{{.DesiredState}}' site
  quiet docker run -d --name guest --network mesh box sleep 99
  show guest '{{len .NetworkSettings.Networks}}'
  quiet docker swarm leave -f
  await shows guest '{{len .NetworkSettings.Networks}}' 0
  quiet docker rm -f guest
}

a_full_disk_stops_nothing() {
  local id; id=$(docker run -d --network none -v /data box sh -c 'trap "exit 9" TERM; touch /data/ready; while :; do sleep 0.1; done')
  await docker exec "$id" ls /data/ready
  local volume; volume=$(show "$id" '{{(index .Mounts 0).Name}}')

  # The daemon's next write of the record finds no room.
  ln -s /dev/full "/var/lib/docker/containers/$id/container.json.new"
  quiet docker stop "$id"
  show "$id" '{{.State.Status}} {{.State.ExitCode}}'
  quiet docker rm "$id"
  succeeds docker volume rm "$volume"
}

the_remaining_fields_have_their_effects() {
  echo typed | docker run -i --name typing --network none -l tier=1 --log-opt labels=tier --log-opt tag=mine \
    --mount src=labelled,dst=/data,volume-label=a=b box cat
  docker logs --details typing
  docker volume inspect -f '{{.Labels}}' labelled
  docker run --rm --network host --dns 127.0.0.9 box grep nameserver /etc/resolv.conf 2>/dev/null
  quiet api '/containers/create?name=shelled' -d '{"Image": "box", "Cmd": ["sleep", "99"], "Shell": ["echo", "-n", "own"],
    "Healthcheck": {"Test": ["CMD-SHELL", "shell"], "Interval": 200000000}, "HostConfig": {"NetworkMode": "none"}}'
  quiet docker start shelled
  await shows shelled '{{.State.Health.Status}}' healthy
  show shelled '{{(index .State.Health.Log 0).Output}}'
  quiet docker rm -f typing shelled
  local since; since=$(date +%s.%N)
  for type in container volume; do quiet docker $type prune -f --filter label=none; done
  actions "$since" '{{.Type}}' -f event=prune
}

detaching_leaves_a_terminal_open() {
  quiet docker create -it -a stdin -a stdout --name shell box sh
  quiet docker start shell
  { sleep 1; printf '\020\021'; } | quiet script -qec 'docker attach shell' /dev/null
  sleep 1 # for an end of input that must not come
  docker exec shell echo alive
  show shell '{{.State.Status}} {{.Config.StdinOnce}}'
  quiet docker rm -f shell
}

borrowed_volumes_win_over_anonymous_ones_and_the_last_source_wins() {
  quiet docker run --name first -v /data -v /only box sh -c 'echo first >/data/note'
  quiet docker run --name second -v /data box sh -c 'rm -r /data/*; echo second >/data/note'
  docker run --rm --volumes-from first -v /data box cat /data/note
  docker run --rm --volumes-from first --volumes-from second box sh -c 'cat /data/note; rm /data/note'
  docker run --rm --volumes-from second box sh -c 'ls /data | wc -l'
  docker run --rm --volumes-from first -v named:/data box ls /data
  local volume; volume=$(show second '{{(index .Mounts 0).Name}}')
  quiet docker create --name borrower --volumes-from second box
  quiet docker rm -v first second; succeeds docker volume inspect "$volume"
  quiet docker rm -v borrower; succeeds docker volume inspect "$volume"
  quiet docker volume rm named
}

networks_refuse_what_they_cannot_honour() {
  succeeds docker run --rm --ip 172.17.0.77 box true
  quiet docker run -d --name lonely --network none box sleep 99
  docker ps -f network=none --format '{{.Names}}'
  succeeds docker network connect own lonely
  succeeds docker network disconnect none lonely
  succeeds docker network connect own lonely
  succeeds docker network connect --ip 172.17.0.77 bridge lonely
  quiet docker network create --internal inner
  quiet docker run -d --name hidden --network inner -p 8083:80 box httpd -f -p 80 -h /data/part
  succeeds curl -f http://127.0.0.1:8083/file
  quiet docker network connect own hidden
  await curl -f http://127.0.0.1:8083/file
  quiet docker rm -f lonely hidden; quiet docker network rm inner
  succeeds docker run --rm --device /etc/default:/dev/nothing box true
}

links_and_host_names_resolve() {
  quiet docker run -d --name db box httpd -f -p 80 -h /data/part
  await docker exec db wget -qO- http://127.0.0.1/file
  docker run --rm --link db:store -h one.example.test box sh -c 'wget -qO- http://db/file http://store/file; grep -o "one.*" /etc/hosts'
  quiet docker run -d --name beside --network container:db box sleep 99
  docker run --rm --link beside box wget -qO- "http://$(docker inspect -f '{{.Config.Hostname}}' db)/file" http://beside/file
  quiet docker create --name linked --link db:store box wget -qO- http://store/file
  docker start -a linked
  quiet docker rm -f linked beside db
}

a_shared_network_gives_its_names_at_each_start() {
  quiet docker create --name early --network container:owner --domainname own.test box sh -c \
    'cat /etc/hostname /proc/sys/kernel/hostname /proc/sys/kernel/domainname; echo $HOSTNAME'
  for name in first second; do
    quiet docker run -d --name owner -h $name --domainname $name.test box sleep 99
    docker start -a early
    docker inspect -f '{{.Config.Hostname}} {{.Config.Domainname}}' early
    quiet docker rm -f owner
  done
  quiet docker rm early
}

events_and_lists_name_the_image() {
  quiet docker tag full moving:1
  quiet docker create --name moved -w /made/here moving:1
  quiet docker tag box moving:1
  for filter in image=moving label=from=image; do
    docker events --until "$(date +%s.%N)" -f $filter --format '{{.Type}} {{.Action}} {{.Actor.Attributes.name}}' | grep mov | xargs
  done
  docker ps -af name=moved --format '{{.Image}}' | grep -cE '^[0-9a-f]{12}$'
  docker cp moved:/made - | tar -t | xargs
  quiet docker rm -v moved; quiet docker rmi moving:1
  quiet docker run -d --name frozen box sleep 99; quiet docker pause frozen
  echo $(($(docker info -f '{{.Containers}} - {{.ContainersRunning}} - {{.ContainersPaused}} - {{.ContainersStopped}}')))
  quiet docker rm -f frozen
}

a_health_check_that_times_out_leaves_no_process() {
  quiet docker run -d --init --name slow --health-cmd 'sleep 4343; true' --health-interval 100ms --health-timeout 500ms --health-retries 3 box sleep 99
  await shows slow '{{.State.Health.Status}}' unhealthy
  if [ "$(docker top slow | grep -c ' sleep 4343$')" -le 1 ]; then echo yes; else docker top slow; fi
  quiet docker rm -f slow
}

long_requests_are_taken() {
  api "/_ping?padding=$(printf 'x%.0s' $(seq 40000))"; echo
  quiet docker create --name many -p 20000-27999:20000-27999 box
  show many '{{len .HostConfig.PortBindings}}'
  quiet docker rm many
}

users_come_from_the_containers_own_files() {
  quiet docker create --name account --user late box sh -c 'echo "$(id -u):$(id -g) $HOME"; exec sleep 99'
  docker start account 2>&1 | grep -o 'unable to find user late'
  mkdir -p /run/accounts && printf 'root:x:0:0::/root:/bin/sh\nlate:x:77:78::/home/late:/bin/sh\n' >/run/accounts/passwd
  docker cp /run/accounts/passwd account:/etc/ &>/dev/null
  quiet docker start account
  await sh -c 'docker logs account | grep .'
  docker logs account
  docker exec -u 0 account sh -c 'echo team:x:90:late >>/etc/group'
  docker exec account id -G
  docker exec -u absent account true 2>&1 | grep -o 'unable to find user absent'
  quiet docker restart -t 0 account
  docker exec account grep Groups /proc/1/status | xargs
  quiet docker rm -f account
  docker run --rm --user web: box id -g
}

a_link_leads_to_the_default_bridge_and_to_no_other_container() {
  local name
  name=$(show donor '{{slice .Id 0 4}}')
  quiet docker run -d --name "$name" --network own --expose 80 box sleep 99
  docker network connect bridge "$name"
  [ "$(docker run --name linked --link "$name:store" box sh -c 'echo $STORE_PORT_80_TCP_ADDR')" = \
    "$(show "$name" '{{.NetworkSettings.Networks.bridge.IPAddress}}')" ] && echo bridge
  quiet docker rm -f "$name"
  succeeds docker start linked
  quiet docker rm -f linked
}

a_start_looks_up_devices_again() {
  ln -sfn /dev/zero /run/by-id
  docker run --name plugged --device /run/by-id:/dev/given box stat -c %t:%T /dev/given
  ln -sfn /dev/full /run/by-id
  docker start -a plugged
  rm /run/by-id
  succeeds docker start plugged
  quiet docker rm plugged
}

a_start_creates_a_missing_folder_again() {
  docker run --name short -v /run/gone/below:/in box true
  docker run --name long --mount type=bind,src=/run/gone/below,dst=/in box true
  rm -r /run/gone
  succeeds docker start -a long
  succeeds docker start -a short
  stat -c %a /run/gone/below
  rm -r /run/gone
  succeeds docker cp short:/etc/passwd -
  quiet docker rm short long
}

an_emptied_volume_stays_empty() {
  quiet docker run -d --name emptied --device /dev/zero:/dev/given -v /data box sleep 99
  docker exec emptied rm -r /data/part
  quiet docker update --pids-limit 50 emptied
  quiet docker restart -t 0 emptied
  docker exec emptied find /data
  quiet docker rm -fv emptied
}

a_number_is_never_the_name_of_an_account() {
  docker run --name numbered box sh -c 'echo 1000:x:0:0::/:/bin/sh >>/etc/passwd; echo 2000:x:0: >>/etc/group'
  quiet docker commit numbered numbered
  docker run --rm --user 1000:2000 numbered sh -c 'echo "$(id -u):$(id -g)"'
  quiet docker rm numbered; quiet docker rmi numbered
}

a_range_of_host_ports_gives_a_free_one() {
  for name in first second; do quiet docker run -d --name $name -p 127.0.0.1:9090-9091:80 box httpd -f -p 80 -h /data/part; done
  succeeds docker run -d --name third -p 127.0.0.1:9090-9091:80 box sleep 99
  quiet docker rm -f first
  docker network connect own second
  docker port second
  await curl -sf http://127.0.0.1:9091/file
  quiet docker start third
  docker port third
  show third '{{json .HostConfig.PortBindings}}'
  quiet docker rm -f second third
}
