#!/usr/bin/env bash
# Apache Kafka 4.4.0's jars, from Maven Central, for the tests that compare with it.
#
#   kafka.sh             fetches them once and prints their folder; its folder `mirror` holds MirrorMaker 2,
#                        and `older` the broker of Kafka 3.9.1, and `own-tests` Kafka's integration tests
#   kafka.sh CLASS ARGS  runs one of Kafka's tools, such as
#                        org.apache.kafka.tools.TopicCommand --bootstrap-server 127.0.0.1:9092 --list
#
# KAFKA_LIBS names another folder. Needs Java 25, and Maven for the first run.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
libs=${KAFKA_LIBS:-${XDG_CACHE_HOME:-$HOME/.cache}/kafka-4.4.0}

# Copied aside first: a folder that exists is complete.
fetch() {
  local pom=$1 folder=$2 draft
  mkdir -p "$(dirname "$folder")"
  draft=$(mktemp -d "$folder.XXXXXX")
  mvn --quiet --file "$here/$pom" dependency:copy-dependencies -DoutputDirectory="$draft" "${@:3}" >&2
  rm -rf "$folder"
  mv "$draft" "$folder"
}
if [ ! -e "$libs/kafka_2.13-4.4.0.jar" ]; then fetch pom.xml "$libs"; fi

if [ $# -eq 0 ]; then
  if [ ! -e "$libs/mirror" ]; then fetch mirror-maker.xml "$libs/mirror"; fi
  if [ ! -e "$libs/older" ]; then fetch ../../../examples/zookeeper/pom.xml "$libs/older"; fi
  for release in 4.3.1 4.4.0; do
    tests=$libs/own-tests/$release
    if [ ! -e "$tests" ]; then fetch ../../kafka-tests/pom.xml "$tests" "-P$release"; fi
  done
  echo "$libs"
else
  exec java -Xmx512m -cp "$libs/*" "$@"
fi
