# The play of docker-host.sh. Its second run must change nothing.
- hosts: all
  gather_facts: false
  environment:
    PYTHONPATH: "{{ libraries }}"
  tasks:
    - community.docker.docker_swarm:
        state: present
    - community.docker.docker_network:
        name: local
        labels: {team: shop}
        ipam_config: [{subnet: 172.28.5.0/24}]
    - community.docker.docker_network:
        name: back
        driver: overlay
        attachable: true
    - community.docker.docker_volume:
        name: data
        labels: {team: shop}
    - community.docker.docker_container:
        name: site
        image: busybox:test
        command: [httpd, -f, -p, "80", -h, /data]
        env: {MODE: test}
        labels: {team: shop}
        networks: [{name: local, aliases: [www], ipv4_address: 172.28.5.9}]
        published_ports: ["8080:80"]
        volumes: ["data:/data"]
        tmpfs: [/scratch]
        memory: 64M
        cpus: 0.5
        cap_drop: [NET_RAW]
        ulimits: ["nofile:1024:2048"]
        etc_hosts: {db: 192.0.2.5}
        log_driver: json-file
        log_options: {max-size: 1m}
        restart_policy: unless-stopped
        healthcheck: {test: [CMD, "true"], interval: 30s}
    - community.docker.docker_secret:
        name: password
        data: hunter2
    - community.docker.docker_config:
        name: settings
        data: "debug = false"
    - community.docker.docker_swarm_service:
        name: api
        image: busybox:test
        command: [httpd, -f, -p, "80", -h, /run/secrets]
        replicas: 2
        env: {MODE: test}
        networks: [back]
        secrets: [{secret_name: password}]
        configs: [{config_name: settings, filename: /settings}]
        mounts: [{type: volume, source: data, target: /data}]
        publish: [{published_port: 8081, target_port: 80}]
        limits: {memory: 64M}
        placement: {constraints: [node.role==manager]}
        update_config: {parallelism: 1, order: start-first}
        restart_config: {condition: on-failure}
    - community.docker.docker_stack:
        name: shop
        compose: [/run/stack.yml]
