# Three nodes on one machine: docker compose up
# Clients on the host use localhost:19092, other containers weir-1:9092. The dashboard is at http://localhost:8081.
# Other containers push metrics to http://weir-1:8080. Nothing needs a login, so keep the ports on 127.0.0.1.
name: weir

x-node: &node
  build: .
  restart: unless-stopped
  stop_grace_period: 60s
  healthcheck:
    test: [CMD, weir, topic, list, -b, "localhost:9092"]
    interval: 10s

x-settings: &settings
  CLUSTER_ID: Wm9V3fJqTQ2xk1cE7pLh0g
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@weir-1:9093,2@weir-2:9093,3@weir-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENERS: INTERNAL://:9092,CONTROLLER://:9093,HOST://:9094
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_WEIR_HTTP_TRUST_NETWORK: "true"
  KAFKA_WEIR_HTTP_ALLOWED_HOSTS: weir-1,weir-2,weir-3

services:
  weir-1:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://weir-1:9092,HOST://127.0.0.1:19092
      KAFKA_WEIR_HTTP_ADVERTISED_URL: http://localhost:8081
    ports: ["127.0.0.1:19092:9094", "127.0.0.1:8081:8080"]
    volumes: ["data-1:/var/lib/kafka/data"]
  weir-2:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://weir-2:9092,HOST://127.0.0.1:19093
      KAFKA_WEIR_HTTP_ADVERTISED_URL: http://localhost:8082
    ports: ["127.0.0.1:19093:9094", "127.0.0.1:8082:8080"]
    volumes: ["data-2:/var/lib/kafka/data"]
  weir-3:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://weir-3:9092,HOST://127.0.0.1:19094
      KAFKA_WEIR_HTTP_ADVERTISED_URL: http://localhost:8083
    ports: ["127.0.0.1:19094:9094", "127.0.0.1:8083:8080"]
    volumes: ["data-3:/var/lib/kafka/data"]

volumes:
  data-1:
  data-2:
  data-3:
