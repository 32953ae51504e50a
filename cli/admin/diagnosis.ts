/** Explains why groups are stuck, for `samsa groups`. */

import type { Client } from '../../runtime/client/client.ts'
import { ignoreKafkaError } from '../../runtime/client/failures.ts'
import { examining, type ReceivedDiagnosis } from '../../runtime/diagnosis/ask.ts'
import { watchingLag } from '../../runtime/diagnosis/growing-lag.ts'
import { isStall } from '../../runtime/observe/model/diagnosis.ts'
import { chunksOf } from '../../util/lists.ts'
import { printable } from '../../util/printable.ts'
import { sleep } from '../../util/timers.ts'

const LOOK_EVERY_MS = 1_000
const GROUPS_AT_ONCE = 10
const LISTED_MAX = 200

const labels: Record<string, string> = {
  stops: 'Blocker',
  delays: 'Delay',
  warns: 'Warning',
  note: 'Note',
}

const isOpen = (diagnosis: ReceivedDiagnosis | undefined): boolean =>
  diagnosis?.verdict === 'watching' || diagnosis?.verdict === 'working'

/**
 * Polls until each group has a diagnosis. @returns undefined for a group that the brokers reject
 */
export async function diagnoseAll(
  client: Client,
  groups: readonly string[],
  { watchMs, onWatch }: { watchMs: number; onWatch?(groups: string[]): void },
): Promise<Map<string, ReceivedDiagnosis | undefined>> {
  const { clock } = client
  const endMs = clock.monotonic() + watchMs
  const all = new Map<string, ReceivedDiagnosis | undefined>()
  const undecided = new Set<string>()
  const watched = groups.map((group) => {
    const [examine, withLag] = [examining(client, group), watchingLag(client, group)]
    async function look(): Promise<ReceivedDiagnosis> {
      if (watchMs === 0) return examine()
      const { isUndecided, ...diagnosis } = await withLag(await examine())
      undecided[isUndecided ? 'add' : 'delete'](group)
      return diagnosis
    }
    return { group, look }
  })
  async function lookAt(these: typeof watched): Promise<void> {
    for (const some of chunksOf(these, GROUPS_AT_ONCE)) {
      const responses = await Promise.all(some.map(({ look }) => look().catch(ignoreKafkaError)))
      for (const [index, { group }] of some.entries()) all.set(group, responses[index])
    }
  }
  let open = watched
  for (let round = 0; ; round++) {
    await lookAt(open)
    const fresh = new Set(open)
    open = open.filter(({ group }) => undecided.has(group) || isOpen(all.get(group)))
    if (open.length === 0 || clock.monotonic() >= endMs) {
      // An older diagnosis would contradict the offsets that are printed beside it.
      await lookAt(watched.filter((one) => !fresh.has(one)))
      return all
    }
    if (round === 0) onWatch?.(open.map(({ group }) => group))
    await sleep(clock, LOOK_EVERY_MS)
  }
}

export function diagnosisText({
  verdict,
  summary,
  findings,
  omissions,
}: ReceivedDiagnosis): string {
  const found = findings.flatMap(({ level, title, evidence, advice, command }) => [
    `${labels[level] ?? level}: ${title}`,
    ...[...evidence, advice, ...(command === null ? [] : [`$ ${command}`])].map((it) => `  ${it}`),
  ])
  const isSaid = isStall(verdict) || findings.some(({ title }) => title === summary)
  return [...(isSaid ? [] : [summary]), ...found, ...omissions].map(printable).join('\n')
}

/** One line for each group that the first poll shows to be stuck. */
export async function stallLines(client: Client, groups: readonly string[]): Promise<string[]> {
  const all = await diagnoseAll(client, groups.slice(0, LISTED_MAX), { watchMs: 0 })
  const lines = [...all].flatMap(([group, diagnosis]) =>
    diagnosis !== undefined && isStall(diagnosis.verdict)
      ? printable(`${group}: ${diagnosis.summary}`)
      : [],
  )
  const rest = `Only the first ${LISTED_MAX} groups were examined.`
  return groups.length > LISTED_MAX ? [...lines, rest] : lines
}

/** A group is not listed if its clients are rejected, or while its coordinator is down. */
export async function whyUnlisted(client: Client, group: string): Promise<string | undefined> {
  const diagnosis = await examining(client, group)().catch(ignoreKafkaError)
  const first = diagnosis?.findings.find(
    ({ cause, level }) => cause !== 'noGroup' && level !== 'note',
  )
  return first && isStall(diagnosis?.verdict ?? '') ? `${first.title} ${first.advice}` : undefined
}
