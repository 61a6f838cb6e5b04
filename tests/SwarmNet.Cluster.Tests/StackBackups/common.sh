# shellcheck shell=bash
# What the scripts of StackBackupTests share. Their arguments are SWARM LAB BUSYBOX-TAR, and the lab's hosts are in no swarm yet.
set -Eeu -o pipefail
binary=$1 lab=$2 busybox=$3 manager=1
labs=${SWARMNET_LABS:-/var/lib/swarmnet-labs}
work=$(mktemp -d)
export DOCKER_HOST=unix:///run/no-docker.sock
trap 'echo "failed in line $LINENO of ${BASH_SOURCE[0]##*/}: $BASH_COMMAND" >&2' ERR
trap 'jobs -p | xargs -r kill || true; rm -rf "$work"' EXIT
mkdir "$work/shop"
cd "$work/shop"

socket() { echo "unix://$labs/$lab/node$1/run/swarm.sock"; }
swarm() { "$binary" -H "$(socket "$manager")" "$@"; }
on() { manager=$1 swarm "${@:2}"; }
host() { "$binary" lab exec --name "$lab" "node$1" -- "${@:2}"; }
inside() { swarm exec "$1.1" sh -ec "$2"; }
tasks() { swarm stack ps -q --filter desired-state=running "$1" | sort; }
join() { on "$1" join --token "$(swarm join-token -q "$2")" "10.77.0.1$manager:2377"; }
same() { [ "$1" = "$2" ] || { printf 'expected: %s\nbut was: %s\n' "$1" "$2" >&2; false; }; }
git() { command git -c user.name=test -c user.email=test@example.com "$@"; }
commit() { git init -q && git add -A && git commit -qm version; }

init() {
    swarm init --advertise-addr "10.77.0.1$manager" >/dev/null
    swarm image import "$busybox" localhost/busybox
}

says() { # says EXIT-CODE PATTERN COMMAND...
    local code=0
    "${@:3}" >"$work/said" 2>&1 || code=$?
    cat "$work/said"
    same "$1" $code
    grep -qE -- "$2" "$work/said"
}

run_section() { # run_section PAGE HEADING: the commands that the manual has under that heading
    local commands
    commands=$(awk -v heading="$2" '/^##+ / { here = substr($0, length($1) + 2) == heading } /^```$/ { block = 0 } here && block
        /^```sh run$/ { block = 1 }' "$1")
    eval "${commands:?$1 has no commands under $2}"
}

await() {
    local end=$((SECONDS + 120))
    until "$@"; do
        [ $SECONDS -lt $end ] || { echo "gave up waiting for: $*" >&2; return 1; }
        sleep 0.5
    done
}

# A volume, a writable path, read-only files, a secret, a port and a proxy route.
write_shop() {
    mkdir site uploads
    echo hello >site/index.html
    echo logo >uploads/logo
    echo sesame >password
    cat >compose.yaml <<'END'
services:
  web:
    image: localhost/busybox
    command: [httpd, -f, -h, /www]
    stop_signal: SIGKILL
    ports: ["${PORT:-8080}:80"]
    environment: {VERSION: "${VERSION:-1}", VIRTUAL_HOST: "${SITE:-shop.example.com}"}
    volumes: ["./site:/www:ro", "./uploads:/uploads", "data:/data"]
    secrets: [password]
volumes:
  data: {name: "${DATA:-${COMPOSE_PROJECT_NAME}_data}"}
secrets:
  password: {file: ./password}
END
    commit
}

write_data() { inside "$1_web" "echo $2 >/data/row; echo $2 >/uploads/photo"; }
has_data() { same "$2 $2 hello sesame" "$(inside "$1_web" 'cat /data/row /uploads/photo /www/index.html /run/secrets/password' | xargs)"; }
