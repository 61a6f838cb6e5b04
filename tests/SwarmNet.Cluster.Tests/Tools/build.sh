# shellcheck shell=bash
# Builds with the docker command of our package. For host.sh.
echo "# without buildah, the error says what to install"
mv /usr/bin/buildah /usr/bin/hidden
fails "apt-get install buildah" docker build -f - . <<<"FROM busybox"
mv /usr/bin/hidden /usr/bin/buildah

echo "# buildx asks for a cgroup parent that is no slice unless the driver is systemd"
[ "$(docker info -f '{{.CgroupDriver}}')" = systemd ]

echo "# stages, the node's images, arguments, labels and .dockerignore"
docker tag busybox local/tools:1
mkdir logs; touch kept secret logs/a logs/b
printf 'secret\nlogs\n!logs/a\nDockerfile\n' >.dockerignore
cat >Dockerfile <<'END'
ARG BASE=missing
FROM $BASE AS first
ARG WORD=default
RUN echo $WORD $RANDOM$RANDOM >/word
FROM busybox
COPY --from=first /word /word
COPY --from=local/tools:1 /bin/busybox /copied
COPY . /context
HEALTHCHECK CMD true
CMD cut -d' ' -f1 /word; find /copied /context -type f | sort
END
build=(docker build --build-arg BASE=local/tools:1 --build-arg WORD=hello --label 'a=b, c')
"${build[@]}" -t one -t two:2 --iidfile /tmp/id . | grep -x "Successfully tagged two:2"
[ "$(docker run --rm one | xargs)" = "hello /context/.dockerignore /context/kept /context/logs/a /copied" ]
[ "$(docker inspect -f '{{.Id}} {{.Config.Labels.a}} {{.Config.Healthcheck.Test}}' two:2)" = "$(cat /tmp/id) b, c [CMD-SHELL true]" ]
[ "$("${build[@]}" -q .)" = "$(cat /tmp/id)" ]
[ "$("${build[@]}" -q --no-cache .)" != "$(cat /tmp/id)" ]
fails "No such file" docker run --rm "$("${build[@]}" -q --target first .)" ls /copied

echo "# steps have the network and the limits that were asked for"
docker network create back
docker run -d --name web --network back --stop-signal KILL busybox sh -c 'echo served >/index.html; httpd -f -h /'
step() { docker build --no-cache "${@:2}" -f - . <<<"FROM busybox"$'\n'"RUN $1"; }
step 'wget -qO- http://web/' --network back | grep -x served
step 'ip -o addr; cat /etc/hosts' --add-host db:10.9.9.9 >said
grep 'eth0 .*inet 172\.' said; grep -E '^10.9.9.9\s+db' said
step '! ip link show eth0' --network none
step 'ip -o addr' --network host | grep 192.0.2.11
step 'ulimit -n; df -k /dev/shm' --ulimit nofile=123:123 --shm-size 8m >said
grep -x 123 said; grep ' 8192 ' said
step 'cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; true' --memory 64m | grep -x $((64 << 20))
fails "The command '/bin/sh -c exit 3' returned a non-zero code: 3" step 'exit 3' -t failed
fails "its output" step 'echo its" "output; false' -q
fails "network nowhere not found" step true --network nowhere
fails "No such image" docker image inspect failed

echo "# base images come from a registry with the client's credentials"
mkdir /tmp/registry
cat >/tmp/registry/serve.yml <<'END'
{"version": "0.1", "log": {"level": "error"}, "storage": {"filesystem": {"rootdirectory": "/tmp/registry"}}, "http": {"addr": ":5000"},
 "auth": {"htpasswd": {"realm": "test", "path": "/tmp/registry/users"}}}
END
# shellcheck disable=SC2016
perl -e 'print "user:", crypt("word", q($2b$04$abcdefghijklmnopqrstuu)), "\n"' >/tmp/registry/users
docker-registry serve /tmp/registry/serve.yml >/dev/null 2>&1 &
until_ok docker login -u user -p word localhost:5000
docker tag one localhost:5000/base; docker push -q localhost:5000/base; docker rmi localhost:5000/base
docker build -f - . <<<"FROM localhost:5000/base" | grep "^Pulling localhost:5000/base"
docker logout localhost:5000
docker build -q - <<<"FROM localhost:5000/base"
fails "localhost:5000/base" docker build -q --pull -f - . <<<"FROM localhost:5000/base"

echo "# progress comes while a step runs, and the step ends with its client or its daemon"
is_clean() { ! pgrep -f '^sleep 4242' >/dev/null && [ -z "$(ls /var/lib/swarmnet/build/work)" ]; }
printf 'FROM busybox\nRUN echo started; exec sleep 4242\n' >Dockerfile
for victim in client daemon; do
    rm said
    docker build --network back . >said 2>&1 &
    until_ok grep -sx started said
    if [ $victim = client ]; then kill -KILL $!; else systemctl kill --kill-whom=main --signal KILL swarm; fi
    until_ok is_clean
done
docker rm -f web; docker network rm back
[ -z "$(find /sys/fs/cgroup -name 'build-*')" ]

echo "# the killed daemon's cache was not synced and is dropped, and a new one is counted and pruned"
until_ok test ! -e /var/lib/swarmnet/build/cache
step 'echo cached >/file'
docker system df | grep -E '^Build Cache +1 +0 +[1-9]'
docker builder prune -f --filter until=24h | grep -x "Total reclaimed space: 0B"
docker builder prune -f | grep -E "Total reclaimed space: [1-9]"
docker system df | grep -E '^Build Cache +0 '
step true
