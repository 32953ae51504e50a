/** Builds `examples/Dockerfile` in a real Docker, and runs both Compose examples. */
import * as assert from 'uvu/assert'
import { type Guest, numbers, type Steps, waitFor } from './guest.ts'

const EXAMPLES = [
  { file: 'compose.yaml', services: ['kafka'], urls: ['8081/subjects', '9404/ready'] },
  { file: 'compose-three-nodes.yaml', services: ['kafka1', 'kafka2', 'kafka3'], urls: [] },
]

const RESTRICTIONS = {
  read_only: true,
  user: '12345',
  mem_limit: '512m',
  cap_drop: ['ALL'],
  security_opt: ['no-new-privileges'],
}

/** The emulator needs longer timeouts, and builds the image only once. */
const FOR_EMULATOR = {
  image: 'samsa',
  healthcheck: { timeout: '5m', start_period: '20m', start_interval: '30s', interval: '2m' },
  stop_grace_period: '5m',
}

/** Health checks would slow the start of three nodes on one processor, so one runs afterwards. */
const FOR_THREE_NODES = {
  healthcheck: { disable: true },
  environment: {
    KAFKA_INITIAL_BROKER_REGISTRATION_TIMEOUT_MS: 900_000,
    KAFKA_BROKER_SESSION_TIMEOUT_MS: 30_000,
    KAFKA_CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS: 10_000,
    KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: 20_000,
    KAFKA_CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS: 20_000,
  },
}

const KCAT = 'kcat -b localhost:9092 -X broker.address.family=v4 -m 120 -t orders'

async function runExample(
  { run }: Guest,
  { file, services, urls }: (typeof EXAMPLES)[number],
  isRestricted: boolean,
): Promise<void> {
  const added = {
    ...FOR_EMULATOR,
    ...(services.length > 1 && FOR_THREE_NODES),
    ...(isRestricted && RESTRICTIONS),
  }
  const override = { services: Object.fromEntries(services.map((name) => [name, added])) }
  await run(`echo '${JSON.stringify(override)}' >override.yaml`)
  const compose = `docker compose -f /mnt/clone/examples/${file} -f override.yaml`

  const logs = `docker ps -q | xargs -n 1 docker logs`
  const up = `${compose} up ${services.length > 1 ? '--detach' : '--wait'}
    until [ $(${logs} | grep -c ^ready) = ${services.length} ]; do sleep 3; done`

  await run(up)
  const inside = `${compose} exec -T ${services[0]}`
  const facts = `id -u; cat /sys/fs/cgroup/memory.max; findmnt -no VFS-OPTIONS / | cut -d, -f1`
  assert.equal(
    (await run(`${inside} sh -c '${facts}'`)).split('\n'),
    isRestricted ? ['12345', String(512 * 2 ** 20), 'ro'] : ['1000', 'max', 'rw'],
  )
  await run(waitFor(`${inside} /opt/samsa/image/healthcheck`))
  for (const url of urls) await run(waitFor(`curl -fsS http://localhost:${url}`))
  await run(`seq 1000 | ${KCAT} -P -X enable.idempotence=true`)

  await run(`${compose} kill; ${compose} down; ${up}`)
  assert.is(await run(`${KCAT} -C -c 1000 | sort -n`), numbers(1000))

  await run(`${compose} stop`)
  const codes = await run(`${compose} ps --all --format '{{.ExitCode}}' ${services.join(' ')}`)
  assert.equal(
    codes.split('\n'),
    services.map(() => '0'),
  )
  await run(`${compose} down --volumes`)
}

export const dockerSteps: Steps = {
  async 'Docker starts, and imports local stand-ins for the base images'({ run }) {
    await run(`systemctl start docker
      docker import -c 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' /mnt/node.tar node:26-slim
      docker import -c 'ENTRYPOINT ["/usr/sbin/nats-server"]' /mnt/nats.tar nats:2`)
  },
  async 'the Dockerfile builds'({ run }) {
    await run('cd /mnt/clone; docker build -t samsa -f examples/Dockerfile .')
  },
}

for (const example of EXAMPLES) {
  dockerSteps[`${example.file} keeps its records through a kill, and stops cleanly`] = (guest) =>
    runExample(guest, example, false)
  dockerSteps[`${example.file} does so with a read-only root, another user and 512 MB`] = (guest) =>
    runExample(guest, example, true)
}
