# A service for each key of the Compose Specification that reaches a container. The test gives all of them the probe as their image.
services:
  plain: {}
  published: {ports: ["18080:7777"]}
  host-port: {ports: [{target: 7777, published: 18081, mode: host}]}
  vpn-server: {cap_add: [NET_ADMIN], ports: ["51820:51820/udp"], sysctls: {net.ipv4.conf.all.src_valid_mark: 1}}
  two-networks: {networks: [back, default], ports: ["18082:7777"]}
  priority: {networks: {back: {}, default: {priority: 10}}}
  gateway-priority: {networks: {back: {}, default: {gw_priority: 10}}}
  closed: {networks: [closed]}
  six: {networks: [six]}
  fixed: {networks: {back: {ipv4_address: 172.28.0.20, aliases: [second]}}}
  no-network: {network_mode: none}
  owner: {ports: ["18083:7777"]}
  joined: {network_mode: "service:owner"}
  named: {container_name: given, hostname: short, domainname: example.test}
  dotted: {hostname: mail.example.test}
  linked: {links: ["plain:other"], extra_hosts: ["far:192.0.2.9", "far:2001:db8::9", "linked:127.0.0.1"]}
  resolver:
    entrypoint:
      - sh
      - -c
      - |
        /.probe/ld-*.so.* --library-path /.probe /.probe/dnsmasq -u root -g root -x /tmp/pid -R -A /intranet.example/192.0.2.7
        exec /.probe/probe
    networks: {back: {ipv4_address: 172.28.0.53}, closed: {ipv4_address: 172.29.0.53}}
  asking: {dns: [172.28.0.53], dns_search: [example.test], dns_opt: ["timeout:1"], networks: [back]}
  asking-closed: {dns: [172.29.0.53], networks: [closed]}
  user: {user: "1000:1001", group_add: ["44"], working_dir: /srv/new, command: [one, "two words"]}
  variables: {environment: {EMPTY: "", BRACES: "{{.Name}}", PRICE: $$5, NUMBER: 1}, env_file: ./variables.env}
  terminal: {tty: true, stdin_open: true}
  init: {init: true}
  hardened: {read_only: true, cap_drop: [ALL], cap_add: [CHOWN], security_opt: ["no-new-privileges:true"]}
  privileged: {privileged: true}
  devices: {devices: ["/dev/zero:/dev/given"]}
  limits:
    mem_limit: 64m
    mem_reservation: 32m
    memswap_limit: 96m
    cpus: 0.5
    cpu_shares: 512
    cpuset: "0"
    pids_limit: 400
    oom_score_adj: 100
    shm_size: 16m
    ulimits: {nofile: {soft: 1000, hard: 2000}, nproc: 500}
    sysctls: {net.core.somaxconn: 512}
  resources: {deploy: {resources: {limits: {cpus: "0.25", memory: 48m, pids: 500}, reservations: {memory: 16m}}}}
  mounts:
    user: "1000"
    tmpfs: [/run, "/scratch:size=1m,mode=1770,uid=1000,exec"]
    volumes:
      - data:/data
      - ./folder:/read:ro
      - ./written:/written
      - ./missing:/missing
      - ./variables.env:/etc/one.conf:ro
      - /anonymous
      - {type: tmpfs, target: /memory, tmpfs: {size: 2m, mode: 0700}}
    secrets: [password, {source: password, target: /etc/other}]
    configs: [inline, {source: inline, target: /etc/inline, uid: "1000", mode: 0400}]
  lender: {volumes: ["data:/data", /own]}
  borrower: {volumes_from: ["lender:ro"]}
networks:
  back: {ipam: {config: [{subnet: 172.28.0.0/24}]}}
  closed: {internal: true, ipam: {config: [{subnet: 172.29.0.0/24}]}}
  six: {enable_ipv6: true, ipam: {config: [{subnet: "fd00:5::/64"}]}}
volumes:
  data:
secrets:
  password: {file: ./variables.env}
configs:
  inline: {content: text}
