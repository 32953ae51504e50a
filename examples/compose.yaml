# One container in place of a broker, a Schema Registry, a UI and a script that creates topics.
#   docker compose -f examples/compose.yaml up --wait
#
#                  on the host              in other containers
#   brokers        localhost:9092           kafka:19092
#   registry       http://localhost:8081    http://kafka:8081
#   console        http://localhost:9404
#
# This prints the console's password:
#   docker compose -f examples/compose.yaml exec kafka cat /var/lib/kafka/data/embedded/console.password
services:
  kafka:
    image: samsa
    build: { context: .., dockerfile: examples/Dockerfile }
    command: >-
      start --brokers 1 --host 0.0.0.0 --advertised-host localhost --advertised-host kafka
      --schema-registry 8081 --console 9404 --topic orders:6
    ports:
      - 127.0.0.1:9092:9092
      - 127.0.0.1:8081:8081
      - 127.0.0.1:9404:9404
    volumes:
      - kafka:/var/lib/kafka/data

volumes:
  kafka:
