#!/usr/bin/env bash
# Writes a root file system with programs of Debian packages as a tar archive: real services for images of tests and demos.
#   scripts/debian-rootfs.sh OUT.tar PACKAGE...     the packages, and the libraries that they need; for example: nginx nginx-common
# Their installation scripts are not run. There are the users root, www-data, redis and postgres.
# LLVM is left out, and with it PostgreSQL's optional query compiler, because they would be half of that image.
set -eu
[ $# -ge 2 ] || { sed -n '2,4p' "$0" | sed 's/^# \{0,1\}//'; exit 2; }
out=$(realpath -m "$1"); shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
mkdir "$work/root" "$work/packages"

# Container images turn apt's cache off, and then each query parses all package lists again.
cached=(-o "Dir::Cache::pkgcache=$work/pkgcache.bin")
apt-cache "${cached[@]}" show "$@" >/dev/null 2>&1 || flock /var/lib/apt apt-get update -qq
packages=() queue=("$@")
while [ ${#queue[@]} -gt 0 ]; do
    package=${queue[0]} queue=("${queue[@]:1}")
    [[ " ${packages[*]} " != *" $package "* && $package != libllvm* ]] || continue
    packages+=("$package")
    # Of what is only a choice of names the first is taken.
    mapfile -t libraries < <(apt-cache "${cached[@]}" depends --important "$package" |
        sed -n 's/^ *\(Pre\)\{0,1\}Depends: \(lib[^ <>]*\|zlib1g\|libc6\)$/\2/p')
    queue+=("${libraries[@]}")
done
download() { (cd "$work/packages" && apt-get "${cached[@]}" download -qq "${packages[@]}") >/dev/null; }
chmod 777 "$work/packages"
# Lists that are old name files that are gone: then once more with new ones.
download 2>/dev/null || { flock /var/lib/apt apt-get update -qq && download; }
for package in "$work/packages"/*.deb; do dpkg-deb --fsys-tarfile "$package" | tar x -C "$work/root" --keep-directory-symlink; done
rm -rf "$work/root/usr/share"/{doc,man,locale,lintian,bug} "$work/root"/usr/lib/postgresql/*/lib/{bitcode,llvmjit*}

# As Debian has them since 12: /bin and the like are in /usr.
for folder in bin sbin lib lib64; do
    [ -d "$work/root/$folder" ] && [ ! -L "$work/root/$folder" ] && mkdir -p "$work/root/usr/$folder" && cp -a "$work/root/$folder/." "$work/root/usr/$folder/" && rm -rf "${work:?}/root/$folder"
    ln -sfn "usr/$folder" "$work/root/$folder"
done
mkdir -p "$work/root"/{dev,etc,proc,root,run,sys,tmp,var/log}
chmod 1777 "$work/root/tmp"
printf '%s\n' root:x:0:0:root:/root:/bin/sh www-data:x:33:33::/var/www:/bin/false redis:x:101:101::/var/lib/redis:/bin/false postgres:x:102:102::/var/lib/postgresql:/bin/sh >"$work/root/etc/passwd"
printf '%s\n' root:x:0: adm:x:4: www-data:x:33: redis:x:101: postgres:x:102: >"$work/root/etc/group"
mkdir -p "$(dirname "$out")"
tar -C "$work/root" --owner=0 --group=0 -cf "$out.$$" .
mv "$out.$$" "$out" # nobody finds half an archive
