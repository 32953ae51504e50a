/**
 * Clients that continue with outdated state: producers and group members that were replaced, and
 * readers with wrong metadata. Each answer that they get is checked.
 */

import { type BadClient, createBadClient, OverError } from '../clients/bad-client.ts'
import { readWithStaleMetadata } from '../clients/stale-reader.ts'
import { actAsZombie } from '../clients/zombie-member.ts'
import { sendAsZombie } from '../clients/zombie-producer.ts'
import type { FaultPorts, Performed } from './faults.ts'

export const zombieFaultNames = ['zombieProducer', 'zombieMember', 'staleReader'] as const
export type ZombieFaultName = (typeof zombieFaultNames)[number]

export type ZombieFault = {
  do: ZombieFaultName
  /** A topic whose records are never deleted. */
  topic: string
  partition: number
  forMs: number
}

export type ZombieFaultPorts = FaultPorts & {
  lasting(ms: number, end: () => void): true
}

/** How often the client waits during its time, so that other events may happen in between. */
const rests = 6

export function createZombieFaults(ports: ZombieFaultPorts): Pick<Performed, ZombieFaultName> {
  const { cluster, checker, trace, client: clientOf, lasting, fail } = ports
  let count = 0

  function begin(
    { do: what, topic, partition, forMs }: ZombieFault,
    act: (bad: BadClient, rest: () => Promise<void>, name: string) => Promise<void>,
  ): boolean {
    const known = cluster.newestImage()?.topicByName(topic)
    if (known === undefined || partition >= known.partitionCount()) return false
    let isOver = false
    const client = clientOf(`${what}-${count++}`)
    const { note } = trace
    const bad = createBadClient({ client, topic, partition, isOver: () => isOver, note })
    act(bad, () => client.sleep(forMs / rests), client.name).catch((why: unknown) => {
      if (!(why instanceof OverError)) fail(why)
    })
    return lasting(forMs, () => {
      isOver = true
    })
  }

  return {
    zombieProducer: (fault) =>
      begin(fault, (bad, rest) => sendAsZombie(bad, checker.producers, rest)),
    zombieMember: (fault) =>
      begin(fault, (bad, rest, name) => actAsZombie(bad, name, checker.offsets.wrongOffset, rest)),
    staleReader: (fault) => begin(fault, (bad, rest) => readWithStaleMetadata(bad, cluster, rest)),
  }
}
