# A network of three members on one machine, for evaluation. In this directory:
#   docker compose up --build --detach
#   docker compose exec uy-dna precinto --at uy-dna status
# The APIs and explorers are at http://127.0.0.1:8701, :8702 and :8703. `docker compose down --volumes` deletes the network.
# One service generates every member's keys, so real members found their network as docs/operating/DEPLOYMENT.md describes.

x-container: &container
  image: precinto
  user: "10001:10001"
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  depends_on:
    init: {condition: service_completed_successfully}
  # The service init builds the image.
  pull_policy: never
  environment: {PRECINTO_DIR: /network}
  restart: on-failure:10
  stop_grace_period: 30s
  ulimits: {nofile: 65536, core: 0}

services:
  init:
    <<: *container
    build:
      context: ../..
      dockerfile: ops/docker/Dockerfile
      args: [PRECINTO_COMMIT]
    entrypoint: [sh, /setup/init.sh, /setup/network.toml, /volumes]
    command: []
    network_mode: none
    healthcheck: {disable: true}
    volumes: [".:/setup:ro", "uy-dna:/volumes/1", "br-rfb:/volumes/2", "pe-sunat:/volumes/3"]

  # The service names are the host names in network.toml.
  uy-dna:
    <<: *node
    command: [/network/nodes/1]
    ports: ["127.0.0.1:8701:8701"]
    volumes: ["uy-dna:/network"]

  br-rfb:
    <<: *node
    command: [/network/nodes/2]
    ports: ["127.0.0.1:8702:8701"]
    volumes: ["br-rfb:/network"]

  pe-sunat:
    <<: *node
    command: [/network/nodes/3]
    ports: ["127.0.0.1:8703:8701"]
    volumes: ["pe-sunat:/network"]

volumes:
  uy-dna:
  br-rfb:
  pe-sunat:
