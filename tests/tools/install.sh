#!/usr/bin/env bash
# Installs the Debian packages that tests/packages.txt lists for some test projects, and leaves them installed.
#   tests/tools/install.sh [--announce] NAME...    --announce only says what would be installed, and gives a person time to stop
set -u
cd "$(dirname "$0")/../.." || exit 1
lacks() { echo "$*" >&2; exit 1; }
packages_of() { # packages_of NAME, as tests/packages.txt has it
    local word
    sed -n "s/^$1  *//p" tests/packages.txt | tr ' ' '\n' | while read -r word; do
        if [[ $word == [[:upper:]]* ]]; then packages_of "$word"; else echo "$word"; fi
    done
}
needs() { [[ " ${packages[*]} " == *" $1 "* ]]; }
announce_packages() {
    local missing
    missing=$(scripts/install-packages.sh --list "${packages[@]}")
    [ -n "$missing" ] || return 0
    echo "This run installs these Debian packages, and leaves them installed: $missing"
    echo "Some may start a service, and single tests install a few more. ./test.sh --quick installs nothing."
    if [ -t 0 ] && [ -t 1 ]; then
        echo "Press Ctrl+C within 10 s to stop."
        sleep 10
    fi
}
install_tools() {
    scripts/install-packages.sh "${packages[@]}" || lacks "Packages are missing."
    ! needs systemd || scripts/unpack-packages.sh resolved systemd-resolved || lacks "systemd-resolved is missing."
    needs qemu-system-x86 || return 0
    # Part of Debian 12's qemu, a package of its own elsewhere.
    [ -x /usr/lib/qemu/virtiofsd ] || scripts/install-packages.sh virtiofsd || lacks "virtiofsd is missing."
    tests/tools/vm-run.sh --prepare || lacks "There is no kernel for the virtual machine."
}

mapfile -t packages < <(for name; do packages_of "$name"; done | sort -u)
if [ "${1:-}" = --announce ]; then announce_packages; else install_tools; fi
