#!/usr/bin/env bash
# Makes a distribution folder: Linux and NuGet packages, the Windows client, install.sh, manual, site, the HTTPS sample and SHA256SUMS.
#   scripts/release.sh [--no-build] [--parts amd64,arm64,nuget,windows,site] [FOLDER]    the default is artifacts/release; it must be empty
# --no-build takes the native files that scripts/publish.sh has made and the assemblies of the last Release build.
# It runs on x86-64, and compiles for about ten minutes per architecture.
set -euo pipefail
fail() { echo "release.sh: $*" >&2; exit 1; }
repository=$(realpath "$(dirname "$0")/..")
build=1 parts=(amd64 arm64 nuget windows site) out=$repository/artifacts/release
while [ $# -gt 0 ]; do
    case $1 in
        --no-build) build=0 ;;
        --parts) IFS=, read -ra parts <<<"${2:?--parts needs a list}"; shift ;;
        -*) sed -n '2,5s/^# //p' "$0" >&2; exit 2 ;;
        *) out=$(realpath -m "$1") ;;
    esac
    shift
done
cd "$repository"
for part in "${parts[@]}"; do
    [[ $part =~ ^(amd64|arm64|nuget|windows|site)$ ]] || fail "there is no part $part: use amd64, arm64, nuget, windows or site"
done
[ -z "$(ls -A "$out" 2>/dev/null)" ] || fail "$out is not empty: remove it, or name another folder"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
umask 022
[[ ${parts[*]} != *64* ]] || command -v rpmbuild >/dev/null || scripts/install-packages.sh rpm

# The folder appears only when it is complete.
mkdir -p "$(dirname "$out")"
work=$(mktemp -d "$out.XXXXXX")
trap 'rm -rf "$work"' EXIT
release=$work/release
mkdir "$release"

native() { # native FOLDER [ARGUMENT]: makes or finds a native file
    [ $build = 0 ] || scripts/publish.sh "${@:2}"
    if [ ! -x "$1/swarm" ] || [ ! -s "$1/version" ]; then fail "$1 has no native file: leave out --no-build"; fi
}

make_rpm() { # make_rpm ARCHITECTURE TREE
    local machine=x86_64
    [ "$1" = amd64 ] || machine=aarch64
    rpmbuild -bb --quiet --target "$machine-linux" --define "_topdir $work/rpm" --define "_dbpath $work/rpm/db" \
        --define "swarm_version $version" --define "tree $2" packaging/swarmnet.spec >&2
    mv "$work/rpm/RPMS/$machine"/*.rpm "$release/"
}

package() { # package ARCHITECTURE [ARGUMENT]: the Debian packages, and the same files as an RPM and as a tarball for /usr/local
    local deb tree=$work/$1
    deb=$(SWARMNET_PACKAGES=$release scripts/package.sh "${@:2}")
    dpkg-deb -x "$deb" "$tree"
    cp -r "$tree/lib" "$tree/usr/"
    rm -r "$tree/usr/share/lintian"
    mv "$tree/usr/share/zsh/vendor-completions" "$tree/usr/share/zsh/site-functions"
    cp LICENSE "$tree/usr/share/doc/swarmnet/"
    make_rpm "$1" "$tree"
    sed -i 's,=/usr/bin/swarm,=/usr/local/bin/swarm,' "$tree"/usr/lib/systemd/system/*.service
    tar -C "$tree/usr" --owner=0 --group=0 --sort=name -czf "${deb%.deb}.tar.gz" bin lib share
}

windows_client() {
    local client=$work/swarm options=() own
    [ $build = 1 ] || options=(--no-build)
    scripts/install-packages.sh zip
    scripts/publish-windows.sh "${options[@]}" "$client"
    {
        cat LICENSE
        printf '\nThe page of "swarm ui" contains xterm.js:\n\n'
        cat src/Cli/SwarmNet.Cli/Ui/Page/xterm/LICENSE*
        printf '\nThe program contains these libraries. The terms of MIT are above, and those of BSD-3-Clause follow.\n\n'
        scripts/list-libraries.sh "$client/SwarmNet.Tool.deps.json"
        tail -n +3 /usr/share/common-licenses/BSD
    } >"$client/LICENSE.txt"
    own=$(sed -n 's/.*"SwarmNet.Version": "\([^+]*\)+.*/\1/p' "$client/SwarmNet.Tool.runtimeconfig.json")
    (cd "$work" && zip -qr "$release/swarmnet-client_${own}_win-x64.zip" swarm)
}

site() {
    local options=()
    [ $build = 1 ] || options=(--no-build)
    scripts/site.sh "${options[@]}" "$work/site" >/dev/null
    tar -C "$work" --owner=0 --group=0 --sort=name -czf "$release/swarmnet-site_$version.tar.gz" site
}

# Every architecture needs this machine's file, which prints the manual pages.
own=${SWARMNET_NATIVE_FOLDER:-artifacts/swarm}
native "$own"
version=$(cat "$own/version")
for part in "${parts[@]}"; do
    case $part in
        amd64) package amd64 ;;
        arm64) native artifacts/swarm-arm64 --arm64; package arm64 --arm64 ;;
        windows) windows_client ;;
        site) site ;;
        nuget)
            options=(-c Release -o "$release" -v q -nologo)
            [ $build = 1 ] || options+=(--no-build)
            {
                echo '<Solution>'
                # The tool's libraries are listed too, or they would be built for Debug.
                grep -rlE --include='*.csproj' '(IsPackable|Portable)>true' "$repository/src" | sed 's,.*,<Project Path="&" />,'
                echo '</Solution>'
            } >"$work/packages.slnx"
            dotnet pack "$work/packages.slnx" "${options[@]}"
            ;;
    esac
done
for file in "$release"/*; do
    [[ $file == *[._-]"$version"[._-]* ]] || fail "${file##*/} is not of version $version: leave out --no-build"
done

sed "s/@VERSION@/$version/" packaging/install.sh >"$release/install.sh"
chmod +x "$release/install.sh"
cp -r packaging/sample/* "$release/"
scripts/package-manual.sh "$release"
(cd "$release" && find . -type f -printf '%P\n' | sort | xargs -d '\n' sha256sum >../SHA256SUMS && mv ../SHA256SUMS .)
mv -T "$release" "$out"
echo "$out"
