# Three nodes on one machine, to try a cluster. Clients reach them on ports 7410, 7420 and 7430 of
# the loopback interface only, because nobody has to sign in.

x-node: &node
  image: ${QUORATE_IMAGE:-quorate:latest}
  # The network of the containers is closed to others, hence --insecure.
  command: ["server", "--config", "/etc/quorate/quorate.toml", "--insecure"]
  restart: on-failure
  stop_grace_period: 60s
  read_only: true
  mem_limit: 2g
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  quorate-1:
    <<: *node
    environment: { QUORATE_NODE__ID: "1" }
    ports: ["127.0.0.1:7410:7400", "127.0.0.1:7412:7402"]
    volumes: ["data-1:/var/lib/quorate", "./quorate.toml:/etc/quorate/quorate.toml:ro"]
  quorate-2:
    <<: *node
    environment: { QUORATE_NODE__ID: "2" }
    ports: ["127.0.0.1:7420:7400", "127.0.0.1:7422:7402"]
    volumes: ["data-2:/var/lib/quorate", "./quorate.toml:/etc/quorate/quorate.toml:ro"]
  quorate-3:
    <<: *node
    environment: { QUORATE_NODE__ID: "3" }
    ports: ["127.0.0.1:7430:7400", "127.0.0.1:7432:7402"]
    volumes: ["data-3:/var/lib/quorate", "./quorate.toml:/etc/quorate/quorate.toml:ro"]

volumes:
  data-1:
  data-2:
  data-3:
