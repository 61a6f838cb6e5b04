#!/usr/bin/env bash
# Builds with Docker's client and buildx on a lab's host, for BuildKitTests.
#   buildkit.sh WORK_FOLDER STEP...
# The BuildKit is that of a recent Docker Engine, which has none of the node's images. A stand-in for BuildKit's image leads to it.
set -Eeuo pipefail
trap 'echo "failed at line $LINENO: $BASH_COMMAND" >&2; [ ! -e said ] || cat said >&2' ERR
repository=$(cd "$(dirname "$0")/../../.." && pwd)
unpacked=$repository/artifacts/unpacked/docker
work=$1
host=10.77.0.11
registry=$host:5000
export DOCKER_CONFIG=$work/config
unset DOCKER_BUILDKIT
plugins=$unpacked/usr/libexec/docker/cli-plugins
# BuildKitTests put other releases of the client and its plugins there.
if [ -d "$work/tools" ]; then
    PATH=$work/tools:$PATH
    plugins=$work/tools
fi

until_ok() { local end=$((SECONDS + 120)); until "$@" >/dev/null 2>&1; do [ $SECONDS -lt $end ] || return 1; sleep 0.1; done; }
fails() { if "${@:2}" >said 2>&1; then return 1; fi; grep -qE -- "$1" said; }
build() { docker build --progress plain --network none "$@" >said 2>&1; }
try_build() { docker build --progress plain --network none "$@"; }
run() { docker run --rm --network none --pull never "$@"; }
id_of() { docker image inspect -f '{{.Id}}' "$1"; }
folder() { rm -rf "${work:?}/$1"; mkdir "$work/$1"; cd "$work/$1"; }
manifest() { curl -fs -H 'Accept: application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json' \
    -H 'Accept: application/vnd.docker.distribution.manifest.v2+json' "http://$registry/v2/$1/manifests/$2"; }

prepare() {
    mkdir -p "$DOCKER_CONFIG"
    ln -s "$plugins" "$DOCKER_CONFIG/cli-plugins"
    folder image
    "$repository/scripts/busybox-rootfs.sh" busybox.tar
    docker import busybox.tar localhost/base:1
    echo "{\"features\": {\"containerd-snapshotter\": true}, \"insecure-registries\": [\"$registry\"]}" >"$work/docker.json"
    mkdir /run/peer
    setsid "$unpacked/dockerd" --config-file "$work/docker.json" -H tcp://$host:2375 --tls=false --bridge none --iptables=false \
        --ip6tables=false --data-root "$work/docker" --exec-root /run/peer --pidfile /run/peer/pid >"$work/docker.log" 2>&1 </dev/null &
    mkdir bin
    printf '#!/bin/sh\nexec nc %s 2375 3<&0 4>&1 -e /bin/upgrade\n' $host >bin/buildctl
    cat >bin/upgrade <<'END'
#!/bin/sh
printf 'POST /grpc HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n'
while read -r line && [ ${#line} -gt 1 ]; do :; done
exec 5<&0
# busybox cat would splice, and can stall with the pipe locked.
tee <&5 >&4 &
tee <&3
kill $!
END
    printf '#!/bin/sh\necho "$@" >/var/lib/buildkit/arguments\ntrap exit TERM\nsleep 1d & wait\n' >bin/buildkitd
    chmod +x bin/*
    mkdir root
    tar -xf busybox.tar -C root
    cp bin/* root/bin/
    tar -cf stand-in.tar -C root .
    docker import -c 'ENTRYPOINT ["buildkitd"]' stand-in.tar moby/buildkit:buildx-stable-1
    until_ok docker -H tcp://$host:2375 version
}

# The second build of a tag runs, from a base that only the node has.
plain() {
    folder plain
    printf 'FROM localhost/base:1\nCOPY . /app\nCMD ["sh", "-c", "cd /app; echo *; cat version"]\n' >Dockerfile
    printf 'Dockerfile\nsaid\nsecret\nid\n' >.dockerignore
    touch secret
    for version in one two; do
        echo $version >version
        # The session must outlast a step during which nobody calls it.
        [ $version = one ] || echo 'RUN sleep 3' >>Dockerfile
        build -t localhost/app --iidfile id .
        [ "$(run localhost/app | xargs)" = "version $version" ]
        [ "$(cat id)" = "$(id_of localhost/app)" ]
    done
    [ "$(docker ps --format '{{.Names}}')" = swarmnet-buildkit ]
    [ "$(docker inspect -f '{{.HostConfig.Init}}' swarmnet-buildkit)" = false ]
    docker system df | grep -E '^Build Cache +[1-9]'
    docker builder prune -af | grep -E '^Total:\s+[1-9]'
}

options() {
    folder options
    echo hidden >token
    for n in $(seq 2000); do echo "some/long/ignored/folder/number-$n/**/*.tmp"; done >.dockerignore
    touch a 'b, c'
    cat >Dockerfile <<'END'
FROM localhost/base:1 AS first
ARG WORD
RUN --mount=type=secret,id=token echo $WORD $(cat /run/secrets/token) >/result
FROM localhost/base:1
COPY --from=first /result /result
COPY ["a", "b, c", "/files/"]
END
    local flags=(--secret "id=token,src=token" --build-arg WORD=hello)
    echo "# secrets, arguments, labels, several tags, and repeated headers"
    build "${flags[@]}" --label 'a=b, c' -t localhost/one -t localhost/two:2 .
    [ "$(run localhost/two:2 sh -c 'cat /result; ls /files' | xargs)" = "hello hidden a b, c" ]
    [ "$(docker image inspect -f '{{.Id}} {{.Config.Labels.a}}' localhost/one)" = "$(id_of localhost/two:2) b, c" ]
    echo "# --load, no tag, a target, and standard input"
    build "${flags[@]}" --load -t localhost/loaded .
    run localhost/loaded cat /result
    fails 'No such file' run "$(docker build -q --network none "${flags[@]}" --target first .)" ls /files
    build -t localhost/piped - <<<$'FROM localhost/one\nRUN echo more >>/result'
    [ "$(run localhost/piped wc -l /result)" = "2 /result" ]
    echo "# a base that has changed"
    docker tag localhost/base:1 localhost/one
    build -t localhost/piped - <<<$'FROM localhost/one\nRUN echo more >>/result'
    [ "$(run localhost/piped cat /result)" = more ]
    echo "# outputs for the client, alone and beside the image"
    build "${flags[@]}" -o type=local,dest="$work/out" .
    grep -x 'hello hidden' "$work/out/result"
    build "${flags[@]}" -o type=tar,dest="$work/out.tar" --load -t localhost/both .
    tar -tf "$work/out.tar" result
    id_of localhost/both
    echo "# a failing step leaves the old image"
    local before
    before=$(id_of localhost/two:2)
    fails 'exit code: 3' try_build -t localhost/two:2 - <<<$'FROM localhost/base:1\nRUN echo its" "output; exit 3'
    grep 'its output' said
    [ "$(id_of localhost/two:2)" = "$before" ]
    echo "# the node has a name, and the host's network gets a warning"
    build --add-host node:host-gateway -t localhost/named - <<<$'FROM localhost/base:1\nRUN grep node /etc/hosts >/result'
    run localhost/named cat /result | grep -F "$(docker network inspect -f '{{(index .IPAM.Config 0).Gateway}}' bridge)"
    if grep "not the node's" said; then false; fi
    build --network host - <<<$'FROM localhost/base:1\nLABEL a=b'
    grep "not the node's" said
    echo "# other platforms"
    # shellcheck disable=SC2016
    printf 'FROM scratch\nARG TARGETARCH\nLABEL arch=$TARGETARCH\nCOPY a /\n' >Dockerfile
    build --platform linux/s390x -t localhost/foreign .
    [ "$(docker image inspect -f '{{.Architecture}}' localhost/foreign)" = s390x ]
    build --platform "linux/s390x,linux/$(dpkg --print-architecture)" -t localhost/multi .
    [ "$(docker image inspect -f '{{.Config.Labels.arch}}' localhost/multi)" = "$(dpkg --print-architecture)" ]
    fails 'no match for platform' try_build - <<<'FROM --platform=linux/s390x localhost/base:1'
    echo "# a large base and a large context"
    head -c 150M /dev/urandom >large
    build -t localhost/large - < <(printf 'FROM localhost/base:1\nCOPY large /\n' >Dockerfile; tar -c Dockerfile large)
    docker builder prune -af >said
    build -t localhost/larger -f - . <<<$'FROM localhost/large\nCOPY large /again\nRUN cmp /large /again'
    [ "$(run localhost/larger md5sum /large | cut -c1-32)" = "$(md5sum large | cut -c1-32)" ]
}

registries() {
    folder registries
    echo "{version: 0.1, log: {level: error}, storage: {filesystem: {rootdirectory: $PWD/blobs}}, http: {addr: ':5000'}}" \
        >"$work/registry.yml"
    setsid docker-registry serve "$work/registry.yml" >/dev/null 2>&1 </dev/null &
    until_ok curl -fs http://$registry/v2/
    mkdir app
    cd app
    echo one >version
    printf 'FROM localhost/base:1\nCOPY version /\n' >Dockerfile
    echo "# a push compresses the local base, tells the registry's digest, and also stores the image"
    build --push --provenance=false -t $registry/app --metadata-file ../metadata .
    manifest app "$(jq -r '."containerimage.digest"' ../metadata)" | jq -e '[.layers[].mediaType] | all(test("gzip"))'
    [ "$(run $registry/app cat /version)" = one ]
    echo "# FROM prefers the node's image, and --pull the registry's"
    echo two >version
    build -t $registry/app .
    build -t localhost/child - <<<"FROM $registry/app"
    [ "$(run localhost/child cat /version)" = two ]
    build --pull -t localhost/child - <<<"FROM $registry/app"
    [ "$(run localhost/child cat /version)" = one ]
    echo "# several platforms, and the export of the cache"
    printf 'FROM scratch\nCOPY version /\n' >Dockerfile
    build --push --platform linux/s390x,linux/riscv64 -t $registry/multi --cache-to type=registry,ref=$registry/cache \
        --cache-to type=local,dest=../cache .
    manifest multi latest | jq -e '[.manifests[].platform.architecture] | contains(["s390x", "riscv64"])'
    manifest cache latest >/dev/null
    [ -s ../cache/index.json ]
    fails 'connection refused' try_build --push -t $host:1/app .
}

# Compose builds through bake, whose targets share a session and may start from each other.
bake() {
    folder bake
    printf 'FROM localhost/base:1 AS first\nCOPY a /\nFROM linked AS second\nCOPY b /\n' >Dockerfile
    echo 1 >a
    echo 2 >b
    cat >compose.yaml <<'END'
services:
  first: {image: localhost/first, build: {context: ., target: first}}
  second: {image: localhost/second, build: {context: ., target: second, additional_contexts: {linked: "service:first"}}}
END
    docker buildx bake --progress plain >said 2>&1
    [ "$(run localhost/second cat /a /b | xargs)" = "1 2" ]
    id_of localhost/first
}

compose() {
    folder compose
    # conda-forge's buildx states no version, so Compose refuses it and gets Debian's.
    mkdir cli-plugins
    ln -s "$work/tools/docker-compose" "$unpacked/usr/libexec/docker/cli-plugins/docker-buildx" cli-plugins/
    local -x DOCKER_CONFIG=$PWD
    folder compose/app
    printf 'FROM localhost/base:1\nCOPY version /\n' >Dockerfile
    echo 'services: {app: {build: ., command: [cat, /version], network_mode: none}}' >compose.yaml
    for version in one two; do
        echo $version >version
        docker compose up --build --exit-code-from app >said 2>&1
        grep "| $version" said
    done
    docker compose down
}

# dockerode opens a session without methods, and then sends its context with version=2.
dockerode() {
    folder dockerode
    printf 'FROM localhost/base:1\nCOPY version /\n' >Dockerfile && echo three >version && tar -cf context.tar Dockerfile version
    local api=(curl -sS --unix-socket "${DOCKER_HOST#unix://}")
    # shellcheck disable=SC2016
    perl -MIO::Socket::UNIX -e '$| = 1; $s = IO::Socket::UNIX->new(shift); print $s shift; print while <$s>' "${DOCKER_HOST#unix://}" \
        $'POST /session HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nTransfer-Encoding: chunked\r\n\r\n' >session &
    until_ok grep 101 session
    "${api[@]}" -H 'Content-Type: application/x-tar' --data-binary @context.tar 'http://d/build?version=2&session=a&t=localhost/ode' >said
    kill $!
    [ "$(run localhost/ode cat /version)" = three ]
    echo "# the API prunes both caches"
    build -t localhost/ode .
    "${api[@]}" -X POST 'http://d/build/prune?filters=%7B%22until%22%3A%5B%2224h%22%5D%7D' | jq -e '.CachesDeleted == null'
    "${api[@]}" -X POST 'http://d/build/prune?all=1' | jq -e '.CachesDeleted | length > 1 and any(. == "buildah")'
    echo "# only admins build"
    for route in grpc session; do "${api[@]}" -X POST -H 'Swarmnet-Read-Only: 1' http://d/$route | grep 'takes the role admin'; done
}

is_sleeping() { pgrep -f '^sleep 4242'; }
is_awake() { ! is_sleeping; }

start_endless_build() {
    folder endless
    printf 'FROM localhost/base:1\nRUN exec sleep 4242\n' >Dockerfile
    setsid bash -c 'docker build --progress plain --network none -t localhost/endless . >said 2>&1; echo $? >status' \
        >/dev/null 2>&1 </dev/null &
    until_ok is_sleeping
}

endless_build_has_failed() {
    cd "$work/endless"
    until_ok test -s status
    [ "$(cat status)" != 0 ]
    until_ok is_awake
    fails 'No such image' id_of localhost/endless
}

cancelled() {
    for signal in INT KILL; do
        start_endless_build
        kill -$signal "$(pgrep -f 'docker-buildx buildx build.*localhost/endless')"
        endless_build_has_failed
    done
}

container() {
    folder container
    echo "# a stopped or removed BuildKit comes back, and looking at the cache starts none"
    docker stop -t 0 swarmnet-buildkit
    docker system df | grep -E '^Build Cache +1 '
    [ -z "$(docker ps -q)" ]
    build -t localhost/again - <<<'FROM localhost/base:1'
    docker pause swarmnet-buildkit
    fails 'docker unpause' try_build - <<<'FROM localhost/base:1'
    docker unpause swarmnet-buildkit
    echo "# a prune starts none either, and takes a stopped one's cache as a whole"
    docker stop -t 0 swarmnet-buildkit
    docker system prune -f --filter until=1h
    docker volume inspect swarmnet-buildkit-cache >said
    DOCKER_BUILDKIT=0 docker builder prune -f | grep -x buildkit
    [ -z "$(docker ps -aq --filter name=swarmnet-buildkit; docker volume ls -q --filter name=swarmnet-buildkit)" ]
    build -t localhost/again - <<<'FROM localhost/base:1'
    docker rm -f swarmnet-buildkit
    echo "# another container of that name is left alone"
    docker create --name swarmnet-buildkit localhost/base:1 true
    fails 'another container has the name' try_build - <<<'FROM localhost/base:1'
    docker rm swarmnet-buildkit
    echo "# the container of buildx's own builder does not keep a build from storing its image"
    docker create --name buildx_buildkit_default localhost/base:1 true
    docker buildx inspect | grep -E '^Driver: +docker$'
    build -t localhost/beside - <<<'FROM localhost/base:1'
    id_of localhost/beside
    docker rm buildx_buildkit_default
}

# buildx 0.34 offers an empty source policy for a context that is an archive.
policies() {
    folder policies
    printf 'FROM localhost/base:1\nLABEL a=b\n' >Dockerfile
    build -t localhost/piped - < <(tar -c Dockerfile)
    echo "# a real policy judges names in registries, so FROM does not get the node's image"
    printf 'package docker\ndefault allow := true\ndecision := {"allow": allow}\n' >Dockerfile.rego
    fails 'localhost/base:1: failed to' try_build .
}

uses_the_configured_gateway() {
    folder gateway
    printf 'FROM localhost/base:1\nRUN grep "^192.0.2.7.*node" /etc/hosts\n' >Dockerfile
    build --add-host node:host-gateway .
    DOCKER_BUILDKIT=0 docker build --add-host node:host-gateway . >said 2>&1
}

fails_without_its_image() {
    folder missing
    fails 'BuildKit cannot be started: its image localhost:1/none.*buildkit-image' try_build - <<<'FROM localhost/base:1'
}

uses_an_address() {
    folder address
    fails 'BuildKit does not answer at tcp://127.0.0.1:1234.*buildkit-address' try_build - <<<'FROM localhost/base:1'
    setsid busybox nc -ll -p 1234 -e docker exec -i swarmnet-buildkit buildctl dial-stdio >/dev/null 2>&1 </dev/null &
    echo "FROM localhost/base:1" >Dockerfile
    until_ok build -t localhost/addressed .
    id_of localhost/addressed
}

is_off() { docker buildx inspect | grep -E '^Driver: +docker-container$'; }

for step in "${@:2}"; do
    echo "## $step"
    "$step"
done
