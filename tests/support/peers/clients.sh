#!/usr/bin/env bash
# The clients that tests/real/client-matrix-* and schema-* try: each in the newest release of its major
# version, below ~/.cache/samsa-tests/clients. install.sh calls this, after it has installed the Debian packages.
#
#   clients.sh            installs what is missing; takes a second when all is here
#   clients.sh --renew    removes the clients first, to get their newest releases
#   clients.sh --all      adds the frameworks that only `npm run test:all` needs
#
# KAFKA_CLIENTS names another folder for them, here and for the suites.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
programs="$root/tests/real/clients/matrix"
schema_programs="$root/tests/real/clients/schemas"
billing_program="$root/tests/real/check/billing.go"
running_program="$root/tests/real/controls/programs/running.go"
services="$root/tests/real/check/frameworks"
clients="${KAFKA_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/samsa-tests/clients}"
mkdir -p "$clients"
clients=$(cd "$clients" && pwd)
if [ "${1:-}" = --renew ]; then rm -rf "${clients:?}"/*; fi

# Every client is built aside and moved when it is complete, so a folder that exists is whole.
install_client() {
  local name=$1
  if [ -e "$clients/$name" ]; then return; fi
  echo "installing $name" >&2
  rm -rf "$clients/.$name"
  mkdir -p "$clients/.$name"
  "install_$name" "$clients/.$name" >&2
  mv "$clients/.$name" "$clients/$name"
}

# librdkafka's client for Node ships as a download that not every machine reaches, so it is compiled.
# node-gyp would download Node's headers, too, unless they lie beside the program.
# It is compiled without OpenSSL: Node has a newer one than Debian 12, and both in one process crash at its end.
# Optimizing it would take minutes, and the tests send few records.
install_confluent_node() {
  local prefix header package="$1/node_modules/@confluentinc/kafka-javascript"
  prefix=$(node -p 'require("node:path").resolve(process.execPath, "../..")')
  for header in "$prefix"/include "$prefix"/node_modules/node-*/include "$prefix"/../node-*/include; do
    if [ -e "$header/node/node.h" ]; then export npm_config_nodedir=${header%/include}; fi
  done
  echo '{ "private": true }' > "$1/package.json"
  npm install --prefix "$1" --no-audit --no-fund --loglevel=error --ignore-scripts \
    @confluentinc/kafka-javascript@1
  sed -i "s/opts = '';/opts = '--disable-ssl --disable-curl --disable-gssapi --disable-optimization --disable-debug-symbols';/" "$package/util/configure.js"
  grep -q disable-ssl "$package/util/configure.js"
  CKJS_LINKING=dynamic npm_config_build_from_source=true npm rebuild --prefix "$1" --loglevel=error
}

install_schemas_node() {
  echo '{ "private": true }' > "$1/package.json"
  npm install --prefix "$1" --no-audit --no-fund --loglevel=error --ignore-scripts \
    @kafkajs/confluent-schema-registry@4 @confluentinc/schemaregistry@1
}

# tests/real/package.test.ts installs Samsa into a copy of this project.
install_frameworks() {
  echo '{ "name": "project", "version": "1.0.0", "private": true }' > "$1/package.json"
  npm install --prefix "$1" --no-audit --no-fund --loglevel=error \
    typescript@5 @types/node@26 publint @arethetypeswrong/cli jest ts-jest @types/jest vitest mocha sinon kafkajs \
    @nestjs/{common,core,microservices,testing} reflect-metadata rxjs
}

# A virtual environment holds absolute paths, so the packages go to a plain folder.
install_packages() {
  python3 -m venv "$1/venv"
  "$1/venv/bin/pip" install --quiet --target "$1/packages" "${@:2}"
  rm -r "$1/venv"
}
install_python() {
  install_packages "$1" 'confluent-kafka>=2,<3' 'aiokafka[lz4,snappy,zstd]>=0.12,<1'
}
install_kafka_python() { install_packages "$1" 'kafka-python[lz4,snappy,zstd]>=3,<4'; }
install_schemas_python() { install_packages "$1" 'confluent-kafka[avro,protobuf,json]>=2,<3'; }
install_kubernetes_validate() { install_packages "$1" 'kubernetes-validate>=1.28,<2'; }
install_pytest() { install_packages "$1" 'pytest>=9,<10'; }

# What the Go programs are built from: those of the client matrix and the documentation.
go_of_docs() { sed -n '/^```go$/,/^```$/ { /^```/d; p }' "$root/docs/$1.md"; }
go_sources() { cat "$programs"/go/* && go_of_docs guide/clients; }

install_go() {
  cp "$programs"/go/* "$1"
  mkdir "$1/hello"
  go_of_docs guide/clients > "$1/hello/main.go"
  (
    cd "$1"
    go get github.com/twmb/franz-go@latest github.com/twmb/franz-go/pkg/kadm@latest \
      github.com/IBM/sarama@latest github.com/segmentio/kafka-go@latest ||
      echo "the newest releases need a newer Go: taking those that go.mod names"
    go build -o clients .
    go build -o hello-of-docs ./hello
  )
  go_sources > "$1/built-from"
}

install_schemas_go() {
  cp "$schema_programs"/go/* "$1"
  (
    cd "$1"
    go get github.com/twmb/franz-go@latest github.com/twmb/franz-go/pkg/sr@latest ||
      echo "the newest releases need a newer Go: taking those that go.mod names"
    go build -o schemas .
  )
  cat "$schema_programs"/go/* > "$1/built-from"
}

# It takes the releases that install_go has chosen, so Go compiles franz-go only once.
build_with_franz() {
  cp "$2" "$clients"/go/go.{mod,sum} "$1"
  (
    cd "$1"
    go build -o "$(basename "$2" .go)" .
  )
  cp "$2" "$1/built-from"
}
install_billing_go() { build_with_franz "$1" "$billing_program"; }
install_running_go() { build_with_franz "$1" "$running_program"; }

install_java() {
  mvn --quiet --file "$root/tests/support/peers/java-clients.xml" dependency:copy-dependencies \
    -Drelease="$2" -Dclient="$3" -DoutputDirectory="$1" "${@:4}"
}
install_java_2() { install_java "$1" 2.1.1 kafka-clients; }
install_java_4() { install_java "$1" 4.4.0 kafka-streams; }
install_junit() {
  local console=junit-platform-console-standalone
  install_java "$1" 6.1.3 "$console" -Dgroup=org.junit.platform -DincludeArtifactIds="$console"
}
install_avro() { install_java "$1" '[1.12,1.13)' avro -Dgroup=org.apache.avro; }
# The newest release that Maven Central has the file connectors of.
install_connect() {
  install_java "$1/libs" 4.3.1 connect-runtime
  install_java "$1/plugins" 4.3.1 connect-file -DincludeArtifactIds=connect-file
}

install_nestjs() {
  echo '{ "private": true }' > "$1/package.json"
  npm install --prefix "$1" --no-audit --no-fund --loglevel=error --ignore-scripts \
    @nestjs/{common,core,microservices}@12 reflect-metadata rxjs kafkajs typescript@5 @types/node@26
  cp "$services"/nestjs/* "$1"
  (cd "$1" && node_modules/.bin/tsc --strict --skipLibCheck --module nodenext --target es2022 \
    --experimentalDecorators --emitDecoratorMetadata billing.mts)
}

# Its pom names one release, because a range would include Spring's milestones.
install_spring() {
  cp -R "$services"/spring/* "$1"
  mvn --quiet --file "$1/pom.xml" package
}

install_faststream() {
  install_packages "$1" 'faststream[kafka]>=0.7,<1' pydantic
  cp "$services"/faststream/billing.py "$1/packages"
}

install_watermill() {
  cp "$services"/watermill/* "$1"
  (
    cd "$1"
    go mod init billing
    go mod tidy
    go build -o billing .
  )
}

install_nsc() { GOBIN="$1" go install github.com/nats-io/nsc/v2@latest; }

# Debian's Gradle cannot run tests on Java 25. Without its dependencies, conda-forge's uses the JDK on the PATH.
install_gradle() {
  rmdir "$1"
  micromamba create --yes --quiet --no-deps --channel conda-forge --prefix "$1" 'gradle>=9.1'
}

# Our part of these programs may have changed since they were built.
if ! go_sources | cmp -s - "$clients/go/built-from"; then rm -rf "$clients/go"; fi
if ! cat "$schema_programs"/go/* | cmp -s - "$clients/schemas_go/built-from"; then rm -rf "$clients/schemas_go"; fi
if ! cmp -s "$billing_program" "$clients/billing_go/built-from"; then rm -rf "$clients/billing_go"; fi

# Its makefiles work with one job only, so the others are installed meanwhile.
install_client confluent_node &
for name in python kafka_python pytest kubernetes_validate java_2 java_4 junit connect go; do install_client "$name"; done
for name in avro frameworks schemas_node schemas_python schemas_go billing_go; do install_client "$name"; done
wait $!

# TLS and SCRAM need OpenSSL. The librdkafka of the Python client contains one that it keeps to itself, so the
# Node client loads that library for logins.
install_librdkafka() { cp "$clients"/python/packages/confluent_kafka.libs/librdkafka-*.so.1 "$1/librdkafka.so.1"; }
install_client librdkafka

if [ "${1:-}" = --all ]; then
  if ! cmp -s "$running_program" "$clients/running_go/built-from"; then rm -rf "$clients/running_go"; fi
  install_client running_go
  install_client nsc
  if command -v micromamba >/dev/null; then
    install_client gradle
  elif [ ! -e "$clients/gradle" ]; then
    echo "no micromamba here; unpack Gradle 9.1 or later as $clients/gradle" >&2
  fi
  for name in nestjs spring faststream watermill; do
    if diff -r "$services/$name" "$clients/$name/built-from" >/dev/null 2>&1; then continue; fi
    rm -rf "${clients:?}/$name"
    install_client "$name"
    cp -R "$services/$name" "$clients/$name/built-from"
  done
fi
