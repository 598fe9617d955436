# Three SyncNet servers on this machine: `docker compose up --build`. See docs/install/docker.md.

name: syncnet

x-server: &server
  image: syncnet
  pull_policy: never
  command: [syncnetd]
  environment: [SYNCNETD_MAX_LEVEL]
  restart: unless-stopped
  depends_on:
    secret: { condition: service_completed_successfully }
  configs:
    - { source: cluster, target: /etc/syncnet/cluster.toml }
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

services:
  # Builds the image, and creates the cluster secret unless it exists.
  secret:
    image: syncnet
    pull_policy: never
    build: { context: ., args: [SYNCNET_BUILDER, SYNCNET_COMMIT] }
    command: [syncnetctl, secret, cluster.secret]
    network_mode: none
    healthcheck: { disable: true }
    volumes: ["secret:/var/lib/syncnet"]

  # Publish these ports on 127.0.0.1 only: conf/compose.toml trusts everything that arrives through them.
  server1:
    <<: *server
    hostname: server1
    ports: ["127.0.0.1:8000:8000", "127.0.0.1:8010:8010"]
    volumes: ["server1:/var/lib/syncnet", "secret:/run/syncnet:ro"]
  server2:
    <<: *server
    hostname: server2
    ports: ["127.0.0.1:8001:8001", "127.0.0.1:8011:8011"]
    volumes: ["server2:/var/lib/syncnet", "secret:/run/syncnet:ro"]
  server3:
    <<: *server
    hostname: server3
    ports: ["127.0.0.1:8002:8002", "127.0.0.1:8012:8012"]
    volumes: ["server3:/var/lib/syncnet", "secret:/run/syncnet:ro"]

  # Hourly backups: `docker compose --profile backup up`. See docs/operate/backup.md.
  backup:
    <<: *server
    profiles: [backup]
    command: [syncnetctl, backup, create, --verify, --every, 1h, backup]
    healthcheck: { disable: true }
    volumes: ["backup:/var/lib/syncnet", "secret:/run/syncnet:ro"]

volumes:
  backup:
  secret:
  server1:
  server2:
  server3:

configs:
  cluster: { file: conf/compose.toml }
