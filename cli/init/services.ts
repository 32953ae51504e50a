/** The script that installs the files of a machine. */
import type { Machine, Site } from './site.ts'

function founding(site: Site, { nodeId, directoryId }: Machine): string {
  if (directoryId === undefined)
    return "fail 'this machine is none of the first voters; use --join'"
  const voters = site.machines
    .filter((each) => each.directoryId !== undefined)
    .map((each) => `${each.nodeId}@${each.host}:9093:${each.directoryId}`)
  return `[ ! -e /etc/samsa/formatted ] || fail 'this node was formatted before; use --join for a new disk, or no option'
    if timeout 20 samsa nodes --command-config admin.properties 2>/dev/null | grep -q '^ *${nodeId} .* broker[, ]'; then
      fail 'the cluster runs, and knows this node; use --join'
    fi
    set -- --initial-controllers ${voters.join()} --add-scram @first-user`
}

/** In an argument, all users of the machine could see the password. */
export const firstUser = ({ passwords }: Site): string =>
  `SCRAM-SHA-512=[name=admin,password=${passwords.admin}]\n`

/** The unit never formats: on an empty disk, a node with its first directory id could vote twice. */
export const installScript = (site: Site, machine: Machine): string => `#!/bin/sh
# Installs node ${machine.nodeId} and its NATS server on ${machine.host}. Run it there as root.
if grep -q "$(printf '\\r')" "$0"; then echo 'install.sh: the files have line ends of Windows; run dos2unix on all of them' >&2; exit 1; fi # This comment takes the CR.
set -eu
cd "$(dirname "$0")"
SERVICE_PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin
PATH=$PATH:$SERVICE_PATH
as_service() { setpriv --reuid samsa --regid samsa --clear-groups env -C / PATH=$SERVICE_PATH "$@" >/dev/null; }
fail() { echo "install.sh: $1" >&2; exit 1; }
has_address() { node -e 'net.createServer().listen(0, process.argv[1], process.exit)' "$1" 2>/dev/null; }

if [ -e /etc/samsa/formatted ]; then
  [ "$(cat /etc/samsa/formatted)" = '${site.clusterId} ${machine.nodeId}' ] ||
    fail 'this machine has another node; use the folder of that one. To discard it, run systemctl stop samsa samsa-nats, remove /etc/samsa, and empty /var/lib/samsa'
elif ! has_address ${machine.host}; then
  # Behind NAT, a machine has none of these addresses.
  for host in ${site.machines.map(({ host }) => host).join(' ')}; do
    if has_address $host; then fail "this is the folder of ${machine.host}; use that of $host here"; fi
  done
fi

case "$*" in
  --new-cluster)
    ${founding(site, machine)}
    ;;
  --join)
    if [ ! -e /etc/samsa/formatted ] && timeout 20 samsa nodes --command-config admin.properties 2>&1 | grep -q 'start the cluster'; then
      fail 'no broker answers; start the cluster first. If it has never run, each of its first machines needs --new-cluster'
    fi
    set -- --no-initial-controllers --ignore-formatted
    ;;
  '')
    [ -e /etc/samsa/formatted ] || fail 'give --new-cluster, or --join if the cluster has run'
    if grep -qx log.dirs=/var/lib/samsa node.properties && [ ! -e /var/lib/samsa/meta.properties ]; then
      fail '/var/lib/samsa is not formatted; mount its disk, or give --join for a new one'
    fi
    ;;
  *) fail 'give --new-cluster at the first start, --join for a new machine or disk, or no option to update the files' ;;
esac

[ "$(id -u)" = 0 ] || fail 'run it as root'
for program in samsa nats-server systemctl; do
  command -v $program >/dev/null || fail "$program is not installed"
done
if systemctl is-active --quiet nats-server; then
  fail 'the service nats-server has the ports; if nothing needs it, run systemctl disable --now nats-server'
fi
if [ $# -gt 0 ] && systemctl is-active --quiet samsa; then
  fail 'a node runs here; give no option to update its files, or first run systemctl stop samsa'
fi

id samsa >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/samsa samsa
install -d -g samsa -m 750 /etc/samsa
install -d -o samsa -g samsa -m 750 /var/lib/samsa
# A file that differs stays as a backup, with a ~ behind its name.
install -v -C -b -g samsa -m 640 nats.conf node.pem ca.pem /etc/samsa
samsa node --validate node.properties ||
  fail 'node.properties is not installed, but the certificates are. Correct the mistake, and run this again before the node restarts'
if grep '^node\\.id *=' node.properties | grep -qvw ${machine.nodeId}; then
  fail 'node.properties is that of another machine; delete it in the folder of the cluster, and run samsa init again without hosts'
fi
install -v -C -b -g samsa -m 640 node.properties /etc/samsa
install -v -C -b -m 600 admin.properties /etc/samsa
install -v -C -b -m 644 samsa.service samsa-nats.service /etc/systemd/system
as_service samsa --version || fail "the user samsa cannot run samsa; install it and Node for all users, in $SERVICE_PATH"
as_service nats-server -t -c /etc/samsa/nats.conf || fail 'the user samsa cannot run nats-server with /etc/samsa/nats.conf'

if [ $# -gt 0 ]; then
  samsa format --cluster-id=${site.clusterId} --config /etc/samsa/node.properties "$@"
  echo '${site.clusterId} ${machine.nodeId}' > /etc/samsa/formatted
fi

systemctl daemon-reload
systemctl enable --quiet samsa-nats samsa
systemctl reload-or-restart samsa-nats
systemctl start samsa
echo 'installed; journalctl -u samsa has the log. A changed node.properties needs systemctl restart samsa'
`
