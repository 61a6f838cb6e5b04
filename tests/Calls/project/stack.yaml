services:
  web:
    image: busybox:latest
    init: true
    environment:
      VERSION: ${VERSION:-1}
    deploy:
      update_config: { monitor: 1s }
      rollback_config: { monitor: 1s }
