# Shared by `run` and `step`. The file data/zookeeper/NAME.mode says how a process should run.
here=examples/zookeeper
data=data/zookeeper
jars=.cache/kafka-3.9.1
brokers='1 2 3'
controllers='101 102 103'
zookeeper=127.0.0.1:2181
bootstrap=127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094
quorum=127.0.0.1:19092,127.0.0.1:19093,127.0.0.1:19094
jvm="java -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp $jars/*
  -Dorg.slf4j.simpleLogger.defaultLogLevel=${KAFKA_LOG_LEVEL:-error}"
# Java expands the star of the class path itself.
set -f

fail() {
  echo "$*" >&2
  exit 1
}

[ -d $here ] || fail "run this in the root of the repository"

mode_of() {
  cat "$data/$1.mode" 2>/dev/null && return
  case $1 in
    [123]) echo zookeeper ;;
    10?) echo off ;;
    *) echo on ;;
  esac
}

samsa() { node build/samsa.js "$@"; }

# Prints the property file of node $1 in mode $2.
properties() {
  case $1 in
    10?)
      role=controller
      echo "listeners=CONTROLLER://127.0.0.1:$(($1 + 18991))"
      echo "console.listeners=http://127.0.0.1:$(($1 + 9303))"
      ;;
    *)
      role=broker
      echo "listeners=PLAINTEXT://127.0.0.1:$(($1 + 9091))"
      ;;
  esac
  echo "log.dirs=$data/$1"
  echo default.replication.factor=3
  echo min.insync.replicas=2
  echo offsets.topic.num.partitions=3
  echo num.partitions=3
  case $role-$2 in
    broker-zookeeper | broker-migrating)
      echo "broker.id=$1"
      echo inter.broker.protocol.version=3.9
      ;;
    *)
      echo "node.id=$1"
      echo "process.roles=$role"
      echo inter.node.link=tcp
      ;;
  esac
  case $2 in zookeeper | migrating) echo "zookeeper.connect=$zookeeper" ;; esac
  [ "$2" != migrating ] || echo zookeeper.metadata.migration.enable=true
  [ "$2" != zookeeper ] || return 0
  echo controller.quorum.voters=101@127.0.0.1:19092,102@127.0.0.1:19093,103@127.0.0.1:19094
  echo controller.listener.names=CONTROLLER
  echo inter.broker.listener.name=PLAINTEXT
  echo listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
}
