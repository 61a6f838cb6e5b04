#!/bin/sh
# Gives every command the database's password: the server, the migration and one-off commands.
set -eu
PGPASSWORD=$(cat /run/secrets/db_password)
export PGPASSWORD
exec "$@"
