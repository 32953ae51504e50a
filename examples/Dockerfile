# Build it in the root of the repository:
#   docker build -t samsa -f examples/Dockerfile .
FROM node:26-slim AS build
WORKDIR /src
COPY . .
# This also builds dist/.
RUN npm ci
# npm keeps TypeScript, because a dependency names it as an optional peer.
RUN npm prune --omit=dev --ignore-scripts && rm -rf node_modules/typescript node_modules/@typescript
# COPY keeps the modes of a clone, which may be readable only for its owner.
RUN chmod -R a+rX package.json LICENSE dist

FROM node:26-slim
# The health checks and init scripts of Compose files call these programs.
RUN apt-get update \
 && apt-get install -y --no-install-recommends curl net-tools netcat-openbsd procps \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /src/package.json /src/LICENSE /opt/samsa/
COPY --from=build /src/node_modules /opt/samsa/node_modules
COPY --from=build /src/dist /opt/samsa/dist
COPY examples/image /opt/samsa/image
RUN bash /opt/samsa/image/install
ENV SAMSA_CONTAINER=true KAFKA_HOME=/opt/kafka PATH=$PATH:/opt/kafka/bin
# The images of Apache and Confluent have this user id, too, so their volumes stay writable.
USER 1000
WORKDIR /var/lib/kafka
VOLUME /var/lib/kafka/data
EXPOSE 9092 8081 9404
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["/opt/samsa/image/healthcheck"]
ENTRYPOINT ["/opt/samsa/image/entrypoint"]
CMD ["start", "--from-env"]
