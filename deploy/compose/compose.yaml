# Three nodes of Synod on one machine: docker compose up --detach. See ../README.md.
name: synod

x-peer: &peer
  image: synod:0.1.0
  pull_policy: never
  command: [node, --log, json]
  environment:
    SYNOD_PEERS: synod-1,synod-2,synod-3
    SYNOD_SECRET_FILE: /etc/synod/secret
    SYNOD_DATA: /var/lib/synod/data
    SYNOD_ETCD: "[::]:2379"
    SYNOD_QUOTA_BYTES: "268435456"
    # For commands in `docker compose exec`.
    SYNOD_ENDPOINTS: 127.0.0.1:4400
  # A node needs up to five times its quota while it installs a snapshot, and the program 256 MiB.
  mem_limit: 1536m
  depends_on:
    secret: { condition: service_completed_successfully }
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

services:
  # Makes the secret at the first start.
  secret:
    image: synod:0.1.0
    build: { context: ../.., dockerfile: deploy/container/Dockerfile }
    entrypoint: [sh, -ec]
    command: ["[ -s secret ] || { umask 077; head -c 32 /dev/urandom | base64 > secret; sync secret; }"]
    working_dir: /var/lib/synod
    volumes: ["secret:/var/lib/synod"]
    network_mode: none
  synod-1:
    <<: *peer
    volumes: ["secret:/etc/synod:ro", "data-1:/var/lib/synod"]
    ports: ["127.0.0.1:2379:2379"]
  synod-2:
    <<: *peer
    volumes: ["secret:/etc/synod:ro", "data-2:/var/lib/synod"]
    ports: ["127.0.0.1:22379:2379"]
  synod-3:
    <<: *peer
    volumes: ["secret:/etc/synod:ro", "data-3:/var/lib/synod"]
    ports: ["127.0.0.1:32379:2379"]

volumes: { secret: {}, data-1: {}, data-2: {}, data-3: {} }
