# A site behind the shared proxy of ../proxy. It publishes no port, and runs on any node.
name: blog

services:
  site:
    image: caddy:2 # put your own image and command here
    command: [caddy, respond, --listen, ":80", "This is the blog."]
    expose: [80]
    labels:
      traefik.enable: "true"
      traefik.http.routers.blog.rule: Host(`${DOMAIN:?set it to the DNS name of the blog}`)
    networks: [proxy]

networks:
  proxy: {external: true}
