# Added to compose.yaml, this puts the shop behind the shared proxy of ./proxy, and drops its own.
services:
  proxy: !reset null
  web:
    labels:
      traefik.enable: "true"
      traefik.http.routers.shop.rule: Host(`${DOMAIN}`)
      traefik.http.services.shop.loadbalancer.server.port: "8080"
    networks: !override [proxy, back]

networks:
  proxy: {external: true}
