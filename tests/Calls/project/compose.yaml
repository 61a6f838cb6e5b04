name: shop
services:
  db:
    image: busybox:latest
    init: true
    command: sh -c 'date >> /data/log; exec sleep 1d'
    volumes:
      - data:/data
      - ./state:/state
    deploy:
      placement:
        constraints: [node.hostname==node2]
  page:
    build: tool
    init: true
    volumes:
      - ./page:/www:ro
      - /etc/hostname:/etc/host:ro
volumes:
  data:
