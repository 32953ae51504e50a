#!/usr/bin/env bash
# Stores the classes that Kafka's broker, tools and clients load, already parsed, beside their jars.
# The tests start about a hundred JVMs, and each would parse them again. install.sh calls this.
# Java ignores an archive that does not fit, so remove the .jsa files after an upgrade of Java.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
libs=$("$here/kafka.sh")
clients=${KAFKA_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/samsa-tests/clients}
scratch=$(mktemp -d)
trap 'jobs -p | xargs -r kill -9; rm -rf "$scratch"' EXIT
quick=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx512m)

free_ports() {
  node -e 'console.log(...[0, 0].map((any) => `${net.createServer().listen(any).unref().address().port}`))'
}

# Writes and reads a record on one node, and lists the classes that this loads.
list_classes() {
  local folder=$1 jars=$1 work port controller broker
  if [ -e "$folder/classes.txt" ]; then return; fi
  work=$(mktemp -d -p "$scratch")
  read -r port controller < <(free_ports)
  cat > "$work/node.properties" <<END
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$controller
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:$controller
log.dirs=$work/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
END
  listed() { exec java "${quick[@]}" -XX:DumpLoadedClassList="$work/$1.list" -cp "$jars/*" "$@"; }
  tool() (jars=$libs listed "org.apache.kafka.tools.$1" --bootstrap-server "127.0.0.1:$port" --topic a "${@:2}")
  {
    (listed kafka.tools.StorageTool format -t AAAAAAAAQACAAAAAAAAAAQ -c "$work/node.properties")
    listed kafka.Kafka "$work/node.properties" &
    broker=$!
    # A tool that fails only makes the list shorter.
    tool TopicCommand --create || true
    tool VerifiableProducer --max-messages 1 || true
    tool consumer.ConsoleConsumer --from-beginning --max-messages 1 --timeout-ms 60000 || true
    kill "$broker"
    wait "$broker" || true
  } > "$work/output" 2>&1
  sed 's/ id: [0-9]*$//; / id: /d' "$work"/*.list | awk '!seen[$0]++' > "$folder/classes.txt"
}

archive() {
  local file=$1 list=$2 class_path=$3
  if [ -e "$file" ]; then return; fi
  echo "writing $file" >&2
  java "${quick[@]}" -Xshare:dump -Xlog:disable -XX:SharedClassListFile="$list" \
    -XX:SharedArchiveFile="$file.draft" -cp "$class_path"
  mv "$file.draft" "$file"
}

list_classes "$libs"
list_classes "$libs/older"
archive "$libs/classes.jsa" "$libs/classes.txt" "$libs/*"
archive "$libs/with-logger.jsa" "$libs/classes.txt" "$libs/older/slf4j-simple-1.7.36.jar:$libs/*"
archive "$libs/older/classes.jsa" "$libs/older/classes.txt" "$libs/older/*"
archive "$clients/java_4/classes.jsa" "$libs/classes.txt" "$clients/java_4/*"
