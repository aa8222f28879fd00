# Three servers with quorum writes, three sentinels and a proxy by Docker Compose, from the directory of the project:
#
#   docker build -t holdfast .
#   mkdir -m 700 secrets && for name in password node-seed; do openssl rand -hex 24 > secrets/$name; done && chmod 644 secrets/*
#   docker compose -f examples/deploy/compose.yaml up -d
#
# Applications join the network `holdfast` and connect to redis://:<password>@proxy.holdfast:6379: names of containers
# mean something only there. Any server or sentinel may be stopped, updated or lost: a server that
# starts asks the sentinels who is the primary, and a primary that is told to stop hands over first.
#
# If the volumes of all servers are lost, they refuse clients. To begin empty, remove the sentinels' volumes too.
name: holdfast

x-container: &container
  image: holdfast
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  # Longer than the handover and the save at the end.
  stop_grace_period: 80s
  secrets: [password, node-seed]

x-environment: &environment
  POD_NAMESPACE: compose
  # The deployment-id. Give each deployment its own before the first start; it cannot change afterwards.
  HOLDFAST_DEPLOYMENT_ID: holdfast.compose
  # The primary records these servers, and the sentinels in the file beside it, as the members. A sentinel without
  # state asks these servers who is the primary.
  HOLDFAST_SERVERS_FILE: /etc/holdfast/servers
  HOLDFAST_DOMAIN: holdfast
  HOLDFAST_BIND: "*"
  HOLDFAST_DATA: /data
  HOLDFAST_PASSWORD_FILE: /run/secrets/password
  # The nodes log in with a secret that follows from the password and this seed, which applications do not get.
  HOLDFAST_SERVER_USER: holdfast-node
  HOLDFAST_NODE_SEED_FILE: /run/secrets/node-seed
  HOLDFAST_CONTROL_TOKEN_FILE: /run/secrets/password
  HOLDFAST_ENCRYPT_LINKS: "yes"
  HOLDFAST_PRIMARY_NAME: mymaster
  HOLDFAST_SENTINELS: &sentinels sentinel-1.holdfast:26379,sentinel-2.holdfast:26379,sentinel-3.holdfast:26379

x-server: &server
  <<: *container
  command: [/app/kubernetes/main.js, server]
  configs:
    - {source: server, target: /etc/holdfast/server.conf}
    - {source: servers, target: /etc/holdfast/servers}
    - {source: sentinels, target: /etc/holdfast/sentinels}

x-server-environment: &server-environment
  <<: *environment
  HOLDFAST_PORT: "6379"
  HOLDFAST_CONFIG: /etc/holdfast/server.conf

x-sentinel: &sentinel
  <<: *container
  command: [/app/kubernetes/main.js, sentinel]
  configs:
    - {source: sentinel, target: /etc/holdfast/sentinel.conf}
    - {source: servers, target: /etc/holdfast/servers}

x-sentinel-environment: &sentinel-environment
  <<: *environment
  HOLDFAST_PORT: "26379"
  HOLDFAST_CONFIG: /etc/holdfast/sentinel.conf

services:
  server-1:
    <<: *server
    environment: {<<: *server-environment, POD_NAME: server-1}
    networks: {holdfast: {aliases: [server-1.holdfast]}}
    volumes: [server-1:/data]
  server-2:
    <<: *server
    environment: {<<: *server-environment, POD_NAME: server-2}
    networks: {holdfast: {aliases: [server-2.holdfast]}}
    volumes: [server-2:/data]
  server-3:
    <<: *server
    environment: {<<: *server-environment, POD_NAME: server-3}
    networks: {holdfast: {aliases: [server-3.holdfast]}}
    volumes: [server-3:/data]
  sentinel-1:
    <<: *sentinel
    environment: {<<: *sentinel-environment, POD_NAME: sentinel-1}
    networks: {holdfast: {aliases: [sentinel-1.holdfast]}}
    volumes: [sentinel-1:/data]
    # The topology page, for this machine: http://127.0.0.1:29379/ui/ (its token is the password).
    ports: ["127.0.0.1:29379:29379"]
  sentinel-2:
    <<: *sentinel
    environment: {<<: *sentinel-environment, POD_NAME: sentinel-2}
    networks: {holdfast: {aliases: [sentinel-2.holdfast]}}
    volumes: [sentinel-2:/data]
  sentinel-3:
    <<: *sentinel
    environment: {<<: *sentinel-environment, POD_NAME: sentinel-3}
    networks: {holdfast: {aliases: [sentinel-3.holdfast]}}
    volumes: [sentinel-3:/data]
  proxy:
    <<: *container
    command: [/app/kubernetes/main.js, proxy, --sentinels, *sentinels, --primary-name, mymaster, --bind, "*", --port, "6379",
      --encrypt-links, "yes"]
    environment: {<<: *environment, HOLDFAST_PORT: "6379"}
    networks: {holdfast: {aliases: [proxy.holdfast]}}

# Files, because Compose cannot put inline content into a read-only container. All users must be able to read them.
configs:
  server: {file: ./compose-server.conf}
  sentinel: {file: ./compose-sentinel.conf}
  servers: {file: ./compose-servers.txt}
  sentinels: {file: ./compose-sentinels.txt}

# The containers' user must be able to read the files, so their directory keeps the users of this machine out.
secrets:
  password: {file: ../../secrets/password}
  node-seed: {file: ../../secrets/node-seed}

networks:
  holdfast: {name: holdfast}

volumes: {server-1: {}, server-2: {}, server-3: {}, sentinel-1: {}, sentinel-2: {}, sentinel-3: {}}
