# Build it in the root of the repository:
#   docker build -t samsa -f examples/Dockerfile .
FROM node:24-slim AS build
WORKDIR /src
COPY . .
# This also builds dist/.
RUN npm ci
# npm keeps TypeScript, because a dependency names it as an optional peer.
RUN npm prune --omit=dev --ignore-scripts && rm -rf node_modules/typescript node_modules/@typescript

FROM node:24-slim
COPY --from=build /src/package.json /src/LICENSE /opt/samsa/
COPY --from=build /src/node_modules /opt/samsa/node_modules
COPY --from=build /src/dist /opt/samsa/dist
# Services mount their volumes at these folders, and a new volume takes the owner of its folder.
RUN ln -s /opt/samsa/dist/runtime/cli/samsa.js /usr/local/bin/samsa \
 && install -d -o 1000 -g 0 -m 775 /var/lib/kafka /var/lib/kafka/data /kafka \
    /bitnami /bitnami/kafka /bitnami/kafka/data \
 && install -d -o 1000 -g 0 -m 1777 /tmp/kafka-logs /tmp/kraft-combined-logs
ENV SAMSA_CONTAINER=true
# The images of Apache and Confluent have this user id, too, so their volumes stay writable.
USER 1000
WORKDIR /var/lib/kafka
VOLUME /var/lib/kafka/data
EXPOSE 9092 8081 9404
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["samsa", "health"]
ENTRYPOINT ["samsa"]
CMD ["start", "--from-env"]
