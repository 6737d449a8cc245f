# This file starts three NATS servers and two nodes of one chat on one machine:
#
#   docker load -i parley_1.0.0_linux_amd64.oci.tar
#   VERSION=1.0.0 docker compose -f docs/examples/compose.yaml up
#
# Then connect with "nc 127.0.0.1 1310" and "nc 127.0.0.1 1311". Only the chat ports are
# published, so nobody outside can reach NATS.
name: parley

x-nats: &nats
  image: nats:2.15-alpine
  restart: unless-stopped
  configs:
    - source: nats
      target: /etc/nats/nats.conf
  networks: [inside]

x-node: &node
  image: parley:${VERSION}
  pull_policy: never
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  networks: [inside, outside]
  depends_on: [nats1, nats2, nats3]
  stop_grace_period: 10s

services:
  nats1:
    <<: *nats
    command: ["--config", "/etc/nats/nats.conf", "--name", "nats1"]
    volumes: ["nats1:/data"]
  nats2:
    <<: *nats
    command: ["--config", "/etc/nats/nats.conf", "--name", "nats2"]
    volumes: ["nats2:/data"]
  nats3:
    <<: *nats
    command: ["--config", "/etc/nats/nats.conf", "--name", "nats3"]
    volumes: ["nats3:/data"]
  node1:
    <<: *node
    command: &serve
      - serve
      - --sum=off
      - --web=off
      - --cluster=nats://nats1:4222,nats://nats2:4222,nats://nats3:4222
      - --cluster-name=lab
      - --cluster-replicas=3
    ports: ["127.0.0.1:1310:1300"]
    hostname: node1
  node2:
    <<: *node
    command: *serve
    ports: ["127.0.0.1:1311:1300"]
    hostname: node2

configs:
  nats:
    content: |
      listen: "0.0.0.0:4222"
      jetstream { store_dir: /data, sync_interval: always }
      cluster {
        name: chat
        listen: "0.0.0.0:6222"
        routes: ["nats://nats1:6222", "nats://nats2:6222", "nats://nats3:6222"]
      }

volumes:
  nats1:
  nats2:
  nats3:

networks:
  inside:
    internal: true
  outside:
