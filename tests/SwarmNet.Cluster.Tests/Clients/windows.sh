#!/bin/bash
# swarm.exe under Wine deploys the sample over SSH, from a clone without modes and links.
# shellcheck source=laptop.sh
. "$(dirname "$0")/laptop.sh"
windows() { wine "$folder/client/swarm.exe" "$@"; }
commit() { git add -A && git -c user.name=test -c user.email=test@example.test commit -qm "$1"; }
tasks() { linux stack ps -q --no-trunc shop | sort; }

# The client is what is tested, so busybox stands in for both of the sample's images.
"$repository/scripts/busybox-rootfs.sh" image.tar
mkdir image
tar -C image -xf image.tar
echo 'postgres:x:102:102::/:/bin/sh' >>image/etc/passwd
echo 'postgres:x:102:' >>image/etc/group
cat >image/bin/perl <<'END'
#!/bin/sh
[ "$1" = app.pl ] || exit 0
trap exit TERM
grep -s 'greeting =' app.pl
sleep 3600 & wait
END
chmod +x image/bin/perl
cp image/bin/perl image/bin/psql
cp image/bin/perl image/bin/pg_isready
tar -C image -cf image.tar .
linux image import --change 'CMD ["perl", "app.pl"]' image.tar postgres:17
linux image tag postgres:17 caddy:2

cp -r "$repository/packaging/sample" origin
cd origin
mkdir tools uploads
printf '#!/bin/sh\necho it runs\n' >tools/run
chmod +x tools/run
ln -s run tools/link
cp -a tools app/
echo kept >uploads/größe.txt
echo secret >db_password
echo '*.log' >.gitignore
printf '%s\n' DOMAIN=shop.example.com COMPOSE_FILE=compose.yaml:files.yaml >.env
cat >files.yaml <<'END'
services:
  proxy: {volumes: ["${PWD}/tools:/tools:ro", "./uploads:/uploads"]}
END
git init -q
commit first
git clone -q -c core.symlinks=false -c core.fileMode=false . "../My Shop"
cd "../My Shop"
chmod -x tools/run app/tools/run
export -n PWD

says 1 '^swarm lab needs Linux' windows lab up
[ "$(wc -l <"$work/said")" = 1 ]
says 0 lab windows context create lab --docker "host=$over_ssh"
says 0 lab windows context use lab
says 0 shop_web windows up
says 0 '^it runs$' linux project exec -T proxy /tools/link
says 0 '^it runs$' windows project run --rm --no-deps -T web tools/link

# The update also brings a script with CRLF, and an ignored file that must stay here.
sed -i s/Hello/Welcome/ app/app.pl
sed -i 's/$/\r/' app/tools/run
echo local >uploads/debug.log
COMPOSE_FILE="Z:${PWD//\//\\}\\compose.yaml;.\\files.yaml" says 0 'tools/run has CRLF' windows up
said 'debug.log.*git ignores it'
says 0 Welcome windows project logs web
echo piped | says 7 '^piped$' windows project exec -T web sh -c 'cat; exit 7'
says 0 shop_web windows stack rollback shop
says 0 Hello linux project exec -T web grep 'greeting =' app.pl

# A rollback runs no job, so the migration returns only with its source.
git checkout -q app
chmod -x app/tools/run
says 0 'shop_web is up to date' windows up

before=$(tasks)
(cd ../origin && says 0 'No changes' linux up --dry-run && linux up)
[ "$(tasks)" = "$before" ]

windows project cp '.\tools' proxy:/tmp/
says 0 '^it runs$' linux project exec -T proxy /tmp/tools/link
windows project cp proxy:/uploads "Z:${work//\//\\}\\fetched"
diff -r ../origin/uploads ../fetched
says 0 shop_web windows why shop_web
windows stack backup shop '..\shop.tar'
linux down -v
windows stack restore --replace '..\shop.tar'
says 0 '^kept$' linux project exec -T proxy cat /uploads/größe.txt
serves_dashboard windows
echo "all held"
