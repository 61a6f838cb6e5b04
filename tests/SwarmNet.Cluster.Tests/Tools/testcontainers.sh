# shellcheck shell=bash
# For host.sh; $1 is the built tests/tools/testcontainers.cs. The resource reaper is off, because its image is only on Docker Hub.
printf 'FROM busybox\nARG PAGE\nRUN mkdir /www && echo %s >/www/index.html\n' "\$PAGE" >Dockerfile
TESTCONTAINERS_RYUK_DISABLED=true no_proxy='*' dotnet "$1" | tee /tmp/said
grep -x "built | built | copied | stored | ready" /tmp/said
[ -z "$(docker ps -aq)$(docker volume ls -q)$(docker network ls -qf type=custom)" ]
# Testcontainers leaves images to the reaper.
docker images --format '{{.Repository}}' | grep ^localhost/testcontainers/
