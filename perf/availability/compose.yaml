# The project of availability.sh. Its health checks have the default intervals. A new value of WEB or ALL is an update.
services:
  proxy:
    image: localhost/proxy
    command: [nginx, -c, /nginx.conf]
    environment: {VERSION: "${ALL}"}
    restart: unless-stopped
    ports: ["8080:80"]
    volumes: ["./nginx.conf:/nginx.conf:ro"]
    healthcheck: {test: [CMD, curl, -sf, "http://127.0.0.1/health"]}
    depends_on: [web]

  web:
    image: localhost/web
    command:
      - python3.11
      - -c
      - |
        import contextlib, http.server, psycopg2

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if self.path != '/health':
                    with contextlib.closing(psycopg2.connect(host='db', user='postgres', connect_timeout=2)) as db:
                        db.cursor().execute('update pgbench_accounts set abalance = abalance + 1 where aid = 1')
                        db.commit()
                self.send_response(204)
                self.end_headers()

        http.server.ThreadingHTTPServer(('', 8000), Handler).serve_forever()
    environment: {VERSION: "${ALL}.${WEB}", RUN: "${LAB}"}
    restart: unless-stopped
    stop_signal: SIGINT
    healthcheck: {test: [CMD, curl, -sf, "http://127.0.0.1:8000/health"]}
    depends_on: [db]

  db:
    image: localhost/db
    command:
      - sh
      - -ec
      - |
        chown postgres /data
        as_postgres='chroot --userspec postgres:postgres /'
        [ -e /data/PG_VERSION ] || { $$as_postgres initdb --no-locale && echo host all all all trust >>/data/pg_hba.conf; }
        exec $$as_postgres postgres -h '*' -k /tmp
    environment: {VERSION: "${ALL}", PGDATA: /data, PATH: "/usr/lib/postgresql/15/bin:/usr/bin:/usr/sbin"}
    restart: unless-stopped
    stop_signal: SIGINT
    volumes: ["rows:/data"]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]}

volumes:
  rows:
