/**
 * The diagnosis of real consumers names the cause of each stall, keeps it while it lasts, and finds
 * nothing in healthy groups. The clients need real time, so all situations play at once.
 *
 * `SITUATIONS=slow,quota` plays only those whose names contain one of these words.
 */
import * as assert from 'uvu/assert'
import type { ReceivedDiagnosis } from '../../runtime/diagnosis/ask.ts'
import { gatherByProtocol } from '../../runtime/diagnosis/by-protocol.ts'
import { diagnose } from '../../runtime/diagnosis/diagnose.ts'
import { inProcess } from '../cluster/cli/support/in-process.ts'
import { callConsole } from '../support/console.ts'
import { eventually, sleep, within } from '../support/hang.ts'
import { skipUnless } from '../support/peers.ts'
import { realSuite } from '../support/real-suite.ts'
import { healthy } from './stalls/healthy.ts'
import { type Healthy, openScene, type Stage, type Stall } from './stalls/scene.ts'
import { stallsOfJava } from './stalls/stalled-java.ts'
import { stallsOfNode } from './stalls/stalled-node.ts'

const test = realSuite('stalls')

/** All at once, the first requests would wait for longer than the clients allow. */
const START_EVERY_MS = 200
/** It divides none of the clients' intervals, so the looks meet all their phases. */
const LOOK_EVERY_MS = 1_700
/** Longer than the pauses between two fetches, heartbeats or commits. */
const LOOKS_AT_A_STALL = 8
/** Longer than the 30 s after which an offset that stands still gets a warning. */
const LOOKS_AT_A_HEALTHY_GROUP = 24

type Seen = {
  verdict: string | null
  summary: string
  findings: Omit<ReceivedDiagnosis['findings'][number], 'command'>[]
  omissions: string[]
}

let scene: Awaited<ReturnType<typeof openScene>>
const outcomes = new Map<string, PromiseSettledResult<void> | undefined>()

const textOf = ({ verdict, summary, findings }: Seen): string =>
  [
    `${verdict}: ${summary}`,
    ...findings.flatMap(({ level, cause, title, evidence, advice }) => [
      `${level} ${cause}: ${title}`,
      ...evidence,
      advice,
    ]),
  ].join('\n')

/** A look takes milliseconds. If one takes this long, the machine also holds up the healthy consumers. */
const STARVED_LOOK_MS = 3_000
const RECOVERY_MS = 45_000
let starvedAtMs = Number.NEGATIVE_INFINITY

/**
 * Looks until `isOver` returns true. An error of `isOver` ends that, unless the machine has starved
 * the cluster just before. Then the diagnosis may be right, and the count of the looks begins again.
 */
async function follow(
  what: string,
  look: () => Promise<Seen>,
  isOver: (found: Seen, looks: number) => boolean | Promise<boolean>,
): Promise<void> {
  let [last, isLate] = ['nothing', false]
  async function run() {
    for (let looks = 1; !isLate; looks++) {
      const beganMs = performance.now()
      const found = await look()
      if (performance.now() - beganMs > STARVED_LOOK_MS) starvedAtMs = performance.now()
      last = textOf(found)
      try {
        if (await isOver(found, looks)) return
      } catch (why) {
        if (performance.now() - starvedAtMs > RECOVERY_MS) throw why
        looks = 0
      }
      await sleep(LOOK_EVERY_MS)
    }
  }
  await within(() => `${what}; last: ${last}`, run()).finally(() => {
    isLate = true
  })
}

function protocolOnly(group: string): () => Promise<Seen> {
  const standings = {}
  return async () => diagnose(await gatherByProtocol(scene.admin, group, standings))
}

/** A command takes over the output of this process, so only one runs at a time. */
let commands: Promise<unknown> = Promise.resolve()
async function samsaGroups(group: string): Promise<string> {
  const env = { KAFKA_BOOTSTRAP_SERVERS: scene.bootstrap }
  function run() {
    const ended = commands.then(() => inProcess(['groups', group, '--watch', '0'], env))
    commands = ended
    return ended
  }
  // The command gives each request 10 s, which a very busy machine may exceed.
  const { lines, errors } = await eventually(
    'samsa groups',
    run,
    ({ errors }) => !errors.some((line) => line.includes('no response within')),
  )
  return [...lines, ...errors].join('\n')
}

/** The number of rounds may rise between two questions. */
const withoutCounts = (text: string): string => text.replace(/once|\d+ times/g, 'N times')

async function playStall(stall: Stall, stage: Stage): Promise<void> {
  const { name, cause, level, says, advises, later = says } = stall
  const byProtocol = protocolOnly(name)
  await stall.play(stage)
  if (stall.byProtocol) await byProtocol()
  const isFound = ({ findings: [first] }: Seen) =>
    first?.cause === cause && first.level === level && says.test(first.title)
  await follow(`${level} ${cause}`, stage.diagnosis, isFound)
  await follow(`${later}`, stage.diagnosis, (found, looks) => {
    assert.ok(isFound(found), `it has changed at look ${looks} to ${textOf(found)}`)
    return looks >= LOOKS_AT_A_STALL && later.test(textOf(found))
  })

  const { title, advice } = (await stage.diagnosis()).findings[0]!
  assert.match(advice, advises, advice)
  const ask = () => callConsole(scene.cluster.consoleUrl, 'groupDiagnosis', { group: name })
  const told = [textOf(await eventually('the console', ask, () => true)), await samsaGroups(name)]
  if (!stall.hasNoLag) {
    const waiting = scene.cluster.until.lag(name, 0, { timeoutMs: 1 })
    told.push(await waiting.then(() => 'no lag', String))
  }
  for (const text of told) {
    assert.ok(withoutCounts(text).includes(withoutCounts(title)), `“${title}” is not in ${text}`)
    assert.ok(text.includes(advice), `the advice is not in ${text}`)
  }
  if (stall.byProtocol)
    await follow(
      'the protocol',
      byProtocol,
      ({ findings }) => findings[0]?.cause === stall.byProtocol,
    )
  if (stall.mend === undefined) return
  await stall.mend(stage)
  await follow('the end of the stall', stage.diagnosis, ({ verdict }) => verdict === 'caughtUp')
}

async function playHealthy({ name, play, shows }: Healthy, stage: Stage): Promise<void> {
  await play(stage)
  const isAbsent = ({ cause }: Seen['findings'][number]) =>
    /^(noGroup|noMembers|coordinator)$/.test(cause)
  await follow('the first member', stage.diagnosis, ({ findings }) => !findings.some(isAbsent))
  const byProtocol = protocolOnly(name)
  const verdicts = new Set<Seen['verdict']>()
  await follow(`the verdict ${shows}`, stage.diagnosis, async (found, looks) => {
    const others = looks % 7 === 1 ? [await byProtocol()] : []
    for (const one of [found, ...others])
      assert.is(one.findings.length, 0, `look ${looks}: ${textOf(one)}\n${one.omissions}`)
    verdicts.add(found.verdict)
    return looks >= LOOKS_AT_A_HEALTHY_GROUP && verdicts.has(shows)
  })
}

const words = process.env['SITUATIONS']?.split(',') ?? ['']
const situations = [
  ...healthy.map((one) => ({ ...one, kind: 'healthy', run: playHealthy.bind(null, one) })),
  ...[...stallsOfNode, ...stallsOfJava].map((one) => ({
    ...one,
    kind: one.cause,
    run: playStall.bind(null, one),
  })),
].filter(({ name }) => words.some((word) => name.includes(word)))

if (skipUnless('javac', 'java-clients', 'confluent-node', 'platformatic-kafka')) {
  test.before(async () => {
    scene = await openScene()
    const settled = await Promise.allSettled(
      situations.map(({ name, run }, index) =>
        sleep(index * START_EVERY_MS).then(() => run(scene.stageOf(name))),
      ),
    )
    for (const [index, { name }] of situations.entries()) outcomes.set(name, settled[index])
  })
  test.after(() => scene.close())

  for (const { name, kind, about } of situations) {
    test(`${name} (${kind}): ${about}`, () => {
      const outcome = outcomes.get(name)
      if (outcome?.status === 'fulfilled') return
      throw new Error([outcome?.reason, ...scene.errorsOf(name).slice(-3)].join('\n'))
    })
  }
  test.run()
}
