#!/usr/bin/env bash
# Brings what some suites need beside Node: NATS, openssl, iproute2, kcat, librdkafka's Python client,
# foreman, Chromium, Prometheus, PostgreSQL, Kafka's jars, wine, @platformatic/kafka, by clients.sh the
# clients of the client matrix, and by runtimes.sh Bun, Deno and Node for other platforms.
# On Debian and Ubuntu by apt (as root, or by sudo); elsewhere it says what to install.
# With --all, it adds the frameworks and the emulated ARM that only `npm run test:all` needs,
# and Gradle if micromamba is on the PATH.
# Suites whose software is missing skip themselves.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)

# Debian's own releases of these are too old.
require() {
  local found
  found=$("${@:3}" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p) || true
  if printf '%s\n' "$2" "${found:-0}" | sort -CV; then return; fi
  echo "the tests need $1 $2 or later on the PATH, but it has ${found:-none}" >&2
  exit 1
}
require JDK 25 javac -version
require Go 1.27 go version
require Python 3.15 python3 --version

packages=(nats-server openssl iproute2 kcat python3-confluent-kafka ruby-foreman maven)
# It checks the units that samsa init writes.
packages+=(systemd)
# For the console, the playground and the metrics.
packages+=(chromium firefox-esr fonts-inter prometheus)
# The tests of the image copy these packages of examples/Dockerfile from this machine. Other tests ask ps, too.
packages+=(curl net-tools netcat-openbsd procps)
# For the examples of samsa check.
packages+=(postgresql)
# For the clients that are compiled here: a Java program, and librdkafka inside a package for Node.
packages+=(python3-venv g++ make libsasl2-dev libzstd-dev liblz4-dev zlib1g-dev libssl-dev libcurl4-openssl-dev)
# For Node, and for that of Windows.
packages+=(libatomic1)
[ "$(uname -m)" != x86_64 ] || packages+=(wine wine64)
if [ "$(uname -m) ${1-}" = 'x86_64 --all' ]; then
  packages+=(qemu-user {libc6,libstdc++6,libatomic1}-arm64-cross)
fi
command -v git >/dev/null || packages+=(git)
# Debian's Node has its headers in another package; others bring them along.
if [ "$(command -v node)" = /usr/bin/node ] && [ ! -e /usr/include/node/node.h ]; then
  packages+=(libnode-dev)
fi

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }
apt_install() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
}

missing=()
if command -v apt-get >/dev/null; then
  for package in "${packages[@]}"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
  done
  if [ ${#missing[@]} -gt 0 ]; then
    as_root apt-get update -qq
    # The tests start their own PostgreSQL, so a first installation needs no cluster of the system.
    if [ ! -e /etc/postgresql-common/createcluster.conf ]; then
      apt_install postgresql-common
      echo 'create_main_cluster = false' | as_root tee -a /etc/postgresql-common/createcluster.conf >/dev/null
    fi
    apt_install "${missing[@]}"
  fi
else
  echo "no apt here; install by hand: ${packages[*]}" >&2
fi

"$root/tests/support/peers/runtimes.sh" "$@" &
runtimes=$!
"$root/tests/support/peers/kafka.sh" >/dev/null

peers="${XDG_CACHE_HOME:-$HOME/.cache}/samsa-tests/peers"
if ! ls "$peers"/node_modules/{@platformatic/kafka,puppeteer-core} >/dev/null 2>&1; then
  mkdir -p "$peers"
  [ -e "$peers/package.json" ] || echo '{ "private": true }' > "$peers/package.json"
  npm install --prefix "$peers" --no-audit --no-fund --loglevel=error @platformatic/kafka@2 puppeteer-core@26
fi
"$root/tests/support/peers/clients.sh" "$@"
"$root/tests/support/peers/class-archives.sh"
wait "$runtimes"
echo "all peers are here"
