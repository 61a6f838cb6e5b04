services:
  app:
    image: seats
    pull_policy: never
    restart: always
    ports: ["8080:8080"]
    hostname: "member-{{.Task.Slot}}"
    environment:
      Raft__Members: member-1:7000,member-2:7000,member-3:7000
      Raft__Directory: /home/app/raft
      Raft__Certificates__Certificate: /run/secrets/member
      Raft__Certificates__Key: /run/secrets/member
      Raft__Certificates__Authority: /run/secrets/member
    # Each replica gets a volume of its own. In .NET's images, this folder belongs to the user 1654, as whom the program runs.
    volumes: [/home/app]
    secrets: [{source: member, uid: "1654", mode: 0400}]
    healthcheck: {start_period: 1m, start_interval: 1s}
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
      update_config: {parallelism: 1, order: stop-first}
      x-health-http: 8080/health

secrets:
  member: {file: ./member.pem}
