#!/bin/bash
# Sourced by scripts that play a developer's computer, in mount and PID namespaces of their own.
# Their arguments are a scratch folder, the swarm file, and a manager's socket. $over_ssh leads to that socket through a real sshd.
# shellcheck disable=SC2034 # those scripts use the variables
set -Eeuo pipefail
[ $$ -lt 1000 ] || { echo "run it in new mount and PID namespaces" >&2; exit 2; }
trap 'echo "FAILED at line $LINENO ${BASH_LINENO[*]}: $BASH_COMMAND"' ERR
repository=$PWD folder=$1 binary=$2 socket=$3 work=$(mktemp -d -p "$1")
over_ssh=ssh://root@127.0.0.1:2222$socket
unset DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG SWARM_HOST SSH_AUTH_SOCK {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY
export HOME=$work
umask 022

linux() { "$binary" -H "unix://$socket" "$@"; }
until_ok() { local end=$((SECONDS + 120)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.2; done; }
said() { grep -qE -- "$1" "$work/said"; }
says() { # says EXIT-CODE PATTERN COMMAND...
    local code=0
    echo "# $SECONDS s: ${*:3}"
    "${@:3}" 2>&1 | tee "$work/said" || code=$?
    [ "$code" = "$1" ] && said "$2"
}

start_sshd() {
    local sshd=$repository/artifacts/unpacked/client-sshd
    mkdir "$work/.ssh" "$work/bin"
    ln -s "$binary" "$work/bin/swarm"
    ssh-keygen -q -t ed25519 -N '' -f "$work/host-key"
    ssh-keygen -q -t ed25519 -N '' -f "$work/.ssh/id_ed25519"
    cp "$work/.ssh/id_ed25519.pub" "$work/.ssh/authorized_keys"
    echo "* $(cat "$work/host-key.pub")" >"$work/.ssh/known_hosts"
    printf '%s\n' "root:*:0:0::$work:/bin/sh" 'sshd:*:999:999::/run/sshd:/bin/false' >"$work/passwd"
    printf '%s\n' 'ListenAddress 127.0.0.1:2222' 'StrictModes no' 'KexAlgorithms curve25519-sha256' "SetEnv PATH=$work/bin:$PATH" \
        >"$work/sshd_config"
    echo 'root:*:::::::' >"$work/shadow"
    mount --bind "$work/passwd" /etc/passwd
    # shellcheck disable=SC2016 # for the inner shell
    unshare --mount sh -ec 'mount -t tmpfs run /run; mkdir /run/sshd; mount --bind "$0" /etc/shadow; exec "$@"' "$work/shadow" \
        "$sshd/run" "$sshd/usr/sbin/sshd" -f "$work/sshd_config" -h "$work/host-key" -D -e -o LogLevel=ERROR &
    ssh -n -o ConnectionAttempts=60 -p 2222 127.0.0.1 true
}

serves_dashboard() { # serves_dashboard CLIENT
    "$1" ui --port 8377 >"$work/ui" 2>&1 &
    until_ok grep -q 'http://127.0.0.1:8377' "$work/ui"
    curl -sSf -o "$work/said" http://127.0.0.1:8377/
    said '<html'
}

start_sshd
cd "$work"
