#!/bin/sh
# Applies each file in migrations/ once, in the order of their names. A file is applied whole or not at all.
set -eu
sql() { psql --quiet --no-align --tuples-only --set ON_ERROR_STOP=1 "$@"; }

# The database may be restarting in the same deployment.
tries=60
until pg_isready --quiet || [ $((tries -= 1)) = 0 ]; do sleep 1; done

sql --command 'set client_min_messages = error; create table if not exists migrations (name text primary key)'
for file in migrations/*.sql; do
    applied=$(echo "select count(*) from migrations where name = :'name'" | sql --set name="$file")
    [ "$applied" = 0 ] || continue
    echo "applying $file"
    echo "insert into migrations values (:'name')" | sql --set name="$file" --single-transaction --file "$file" --file -
done
