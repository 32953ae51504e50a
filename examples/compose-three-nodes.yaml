# Three nodes, each broker and controller, which talk over NATS.
#   docker compose -f examples/compose-three-nodes.yaml up --wait
#
# Applications on the host use localhost:9092,localhost:9093,localhost:9094, and those in other
# containers kafka1:19092,kafka2:19092,kafka3:19092.
x-node: &node
  build: { context: .., dockerfile: examples/Dockerfile }
  depends_on: [nats]
  # A node hands its partitions over before it stops.
  stop_grace_period: 30s

x-environment: &environment
  KAFKA_NATS_SERVERS: nats://nats:4222
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:29093,2@kafka2:29093,3@kafka3:29093
  KAFKA_LISTENERS: HOST://:9092,CONTAINERS://:19092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,CONTAINERS:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: CONTAINERS
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2

services:
  nats:
    image: nats:2

  kafka1:
    <<: *node
    environment:
      <<: *environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,CONTAINERS://kafka1:19092
    ports: ['127.0.0.1:9092:9092']
    volumes: ['kafka1:/var/lib/kafka/data']

  kafka2:
    <<: *node
    environment:
      <<: *environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,CONTAINERS://kafka2:19092
    ports: ['127.0.0.1:9093:9092']
    volumes: ['kafka2:/var/lib/kafka/data']

  kafka3:
    <<: *node
    environment:
      <<: *environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,CONTAINERS://kafka3:19092
    ports: ['127.0.0.1:9094:9092']
    volumes: ['kafka3:/var/lib/kafka/data']

volumes:
  kafka1:
  kafka2:
  kafka3:
