/**
 * Finds the smallest script that still breaks the same rule (delta debugging, Zeller and
 * Hildebrandt 2002). It first removes the actions after the failure, then the faults of messages,
 * then topics, producers and nodes, and then ever smaller pieces of the list of actions.
 */

import type { MigrationPlan } from '../migration/plan.ts'
import { play } from '../simulate.ts'
import { quietNetwork } from '../world/paths.ts'
import {
  LEDGER,
  type ProducerSpec,
  type Script,
  type TopicSpec,
  type TransactorSpec,
} from '../world/script.ts'
import { type Outcome, outcomeOf } from './outcome.ts'

export type Shrunk = { script: Script; outcome: Outcome }

/** The kind of the failure, without numbers. */
const kindOf = ({ failure }: Outcome): string | undefined =>
  failure === undefined ? undefined : (failure.rule ?? failure.message.replaceAll(/\d+/g, 'N'))

/** @returns undefined if the script does not fail */
export async function shrink(
  script: Script,
  say: (line: string) => void,
): Promise<Shrunk | undefined> {
  const result = await outcomeOf(play(script))
  const kind = kindOf(result)
  if (kind === undefined) return undefined
  let best: Shrunk = { script, outcome: result }
  let tries = 0

  async function isEnough(candidate: Script): Promise<boolean> {
    tries++
    const found = await outcomeOf(play(candidate))
    if (kindOf(found) !== kind) return false
    best = { script: candidate, outcome: found }
    say(
      `${candidate.actions.length} actions after ${tries} tries: ${found.failure!.message.slice(0, 100)}`,
    )
    return true
  }

  const atMs = () => best.outcome.failure!.atMs
  say(`${kind}: ${script.actions.length} actions`)
  if (atMs() < script.faultyMs) {
    const faultyMs = atMs() + 1
    const actions = script.actions.filter(({ at }) => at <= faultyMs)
    await isEnough({ ...script, faultyMs, actions })
  }
  for (const name of ['lossRate', 'repeatRate', 'stallRate', 'delayMs'] as const) {
    const { network } = best.script
    if (network[name] === quietNetwork[name]) continue
    await isEnough({ ...best.script, network: { ...network, [name]: quietNetwork[name] } })
  }
  for (let at = 0; ;) {
    const candidate = withoutParts(best.script)[at]
    if (candidate === undefined) break
    // After a removal, another part has this index.
    if (!(await isEnough(candidate))) at++
  }
  for (let size = Math.ceil(best.script.actions.length / 2); size > 0;) {
    const before = best.script.actions.length
    // Start at the end, so that a removal does not move the actions that are still to be tried.
    for (let end = before; end > 0; end -= size) {
      const { actions } = best.script
      const rest = actions.filter((_, at) => at >= end || at < end - size)
      await isEnough({ ...best.script, actions: rest })
    }
    const isSmaller = best.script.actions.length < before
    if (size > 1) size = Math.ceil(size / 2)
    else if (!isSmaller) break
  }
  return best
}

function withoutTraps(script: Script, plan: MigrationPlan): Script[] {
  return plan.traps.map((trap) => ({
    ...script,
    migration: { ...plan, traps: plan.traps.filter((each) => each !== trap) },
  }))
}

/** Each result lacks one trap, producer, topic, broker or controller, and the actions that need it. */
function withoutParts(script: Script): Script[] {
  if (script.migration) return withoutTraps(script, script.migration)
  if (script.bulk) return []
  const { shape, workload, actions } = script
  const { topics, producers, groups, transactors = [] } = workload
  const { shareGroup, ...unshared } = workload
  const { brokers, controllers, config } = shape
  const dropTopic = ({ name }: TopicSpec): Script => ({
    ...script,
    workload: {
      ...workload,
      topics: topics.filter((topic) => topic.name !== name),
      groups: groups.filter(({ topic }) => topic !== name),
      streamsGroups: workload.streamsGroups?.filter(({ topic }) => topic !== name),
    },
    actions: actions.filter(
      (action) =>
        !('topic' in action && action.topic === name) &&
        !(
          'group' in action && groups.some(({ id, topic }) => id === action.group && topic === name)
        ),
    ),
  })
  const dropProducer = ({ name }: ProducerSpec): Script => ({
    ...script,
    workload: { ...workload, producers: producers.filter((each) => each.name !== name) },
    actions: actions.filter((action) => action.do !== 'produce' || action.producer !== name),
  })
  const dropTransactor = ({ name }: TransactorSpec): Script => ({
    ...script,
    workload: { ...workload, transactors: transactors.filter((each) => each.name !== name) },
    actions: actions.filter((action) => !('producer' in action) || action.producer !== name),
  })
  // Transactional producers and the share group need their topics.
  const isNeeded = ({ name }: TopicSpec) =>
    (name === LEDGER && transactors.length > 0) || name === shareGroup?.topic
  const factor = String(Math.min(Number(config['default.replication.factor']), brokers - 1))
  const fewerBrokers: Script = {
    ...script,
    shape: {
      ...shape,
      brokers: brokers - 1,
      config: { ...config, 'default.replication.factor': factor },
    },
  }
  const fewerControllers: Script = { ...script, shape: { ...shape, controllers: controllers - 1 } }
  return [
    ...(shareGroup === undefined ? [] : [{ ...script, workload: unshared }]),
    ...transactors.map(dropTransactor),
    ...(topics.length > 1 ? topics.filter((topic) => !isNeeded(topic)).map(dropTopic) : []),
    ...(producers.length > 1 ? producers.map(dropProducer) : []),
    ...(brokers > 3 ? [fewerBrokers] : []),
    ...(controllers > 1 ? [fewerControllers] : []),
  ]
}
