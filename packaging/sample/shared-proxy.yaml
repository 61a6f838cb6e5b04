# Added to compose.yaml, this puts the shop behind the shared proxy of ./proxy, and drops its own.
services:
  proxy: !reset null
  web:
    labels: &route
      traefik.enable: "true"
      traefik.http.routers.shop.rule: Host(`${DOMAIN}`)
      traefik.http.services.shop.loadbalancer.server.port: "8080"
    networks: !override [proxy, back]
    deploy: {x-weight: 9}

  # Only `swarm up canary` starts this. It then gets one request for each nine of web's.
  canary:
    extends: {file: compose.yaml, service: web}
    profiles: [canary]
    labels: *route
    networks: !override [proxy, back]
    deploy: {replicas: 1, x-weight: 1}

networks:
  proxy: {external: true}
