# One reverse proxy for all sites of a swarm. Deploy it once with `swarm up`. A site joins the network "proxy" and has Traefik's labels.
# See "Many sites behind one proxy" in the manual.
name: proxy

services:
  traefik:
    image: traefik:v3.7
    restart: unless-stopped
    # It has no health check, because the ports would then still be closed when the certificate authority calls back.
    ports: ["80:80", "443:443"]
    command:
      - --providers.swarm.endpoint=unix:///run/proxy.sock
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.refreshSeconds=2
      - --entrypoints.web.address=:80
      - --entrypoints.web.http.redirections.entrypoint.to=websecure
      - --entrypoints.web.http.redirections.entrypoint.priority=1 # a site's own router for "web" wins
      - --entrypoints.websecure.address=:443
      - --entrypoints.websecure.asDefault=true
      - --entrypoints.websecure.http.tls.certResolver=letsencrypt
      - --certificatesResolvers.letsencrypt.acme.caServer=${ACME_CA:-https://acme-v02.api.letsencrypt.org/directory}
      - --certificatesResolvers.letsencrypt.acme.httpChallenge.entrypoint=web
      - --certificatesResolvers.letsencrypt.acme.storage=/certificates/acme.json
      # A VIP picks a task for each connection, so a reused connection would take all requests to one replica.
      - --serversTransport.maxIdleConnsPerHost=-1
      - --global.checkNewVersion=false
    # Without this, each request would block one of the proxy's 28,000 source ports for a minute.
    sysctls: {net.ipv4.tcp_tw_reuse: 1}
    volumes:
      # Unlike Docker's socket, this one changes nothing, and shows only the sites' names, Traefik labels and addresses.
      - {type: bind, source: /run/swarmnet/proxy.sock, target: /run/proxy.sock, read_only: true, bind: {create_host_path: false}}
      - certificates:/certificates
    networks: [proxy]
    read_only: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    security_opt: ["no-new-privileges:true"]
    deploy:
      placement:
        constraints: [node.role == manager]

networks:
  proxy: {name: proxy}

volumes:
  certificates:

# With three managers, another one takes over. Two proxies at a time do no harm, and a fence would stop all sites when the quorum is lost.
x-standby-copies: {every: 1m, failover: 15s, max-loss: 30d, fence: false}
