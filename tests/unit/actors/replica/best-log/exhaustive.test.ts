/**
 * Checks the choice of a log in every history of a small model (P27). The numbers count groups of
 * histories with the same facts. They are exact, so that no exception can grow unnoticed.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import * as product from '../../../../../actors/replica/recovery/best-log.ts'
import { InvariantError } from '../../../../../machines/invariant.ts'
import { changed } from '../../../../simulation/mutants/change.ts'
import { type Group, groupsOf, show } from './groups.ts'
import { statesWithin } from './histories.ts'
import { elect, type Rules, recover } from './recover.ts'
import { judgeElection, judgeRecovery, WRONG } from './verdicts.ts'

const WORLDS = [
  {
    name: 'clean elections',
    bounds: { records: 3, epochs: 3, minIsr: 1, isUnclean: false },
    recovery: {
      'wins with all committed records that are left': 71_478,
      'wins with all committed records': 198_481,
      'unproved, waits for the silent replicas': 7_030,
      'unproved, waits for the operator, since logs diverge': 555,
      'unproved, but leads: it has noticed no loss, and a replica is silent': 4_170,
      'unproved, but leads: all have answered, and logs diverge': 2_122,
      'unproved, but leads: a log with a gap is not merged': 39_038,
      'proved, but waits for the silent replicas': 2_135,
      'proved, but waits for the operator, since logs diverge': 1_219,
      'proved, but loses: only a shorter log shows that an old copy is outdated': 1,
      'proved, but loses: an old copy looks whole, and no single log shows that it is outdated': 34,
    },
    election: {
      'wins with all committed records that are left': 147_838,
      'unproved, but leads: logs diverge': 2_308,
    },
  },
  {
    name: 'unclean elections',
    bounds: { records: 2, epochs: 3, minIsr: 1, isUnclean: true },
    recovery: {
      'wins with all committed records that are left': 9_313,
      'wins with all committed records': 34_429,
      'unproved, waits for the silent replicas': 814,
      'unproved, waits for the operator, since logs diverge': 18,
      'unproved, but leads: it has noticed no loss, and a replica is silent': 776,
      'unproved, but leads: all have answered, and logs diverge': 1_016,
      'proved, but waits for the silent replicas': 492,
      'proved, but waits for the operator, since logs diverge': 721,
      'proved, but loses: a high watermark dates from before an unclean election': 385,
    },
    election: {
      'wins with all committed records that are left': 41_302,
      'unproved, but leads: logs diverge': 1_194,
      'proved, but loses: a high watermark dates from before an unclean election': 159,
    },
  },
  {
    name: 'four epochs and min.insync.replicas=2',
    bounds: { records: 2, epochs: 4, minIsr: 2, isUnclean: false },
    recovery: {
      'wins with all committed records that are left': 7_093,
      'wins with all committed records': 86_682,
      'unproved, waits for the silent replicas': 1_605,
      'unproved, waits for the operator, since logs diverge': 37,
      'unproved, but leads: it has noticed no loss, and a replica is silent': 1_698,
      'unproved, but leads: all have answered, and logs diverge': 1_859,
      'proved, but waits for the silent replicas': 1_108,
      'proved, but waits for the operator, since logs diverge': 436,
      'proved, but loses: an old copy looks whole, and no single log shows that it is outdated': 602,
      'proved, but loses: a later epoch meets a lagging high watermark': 20,
    },
    election: {
      'wins with all committed records that are left': 68_636,
      'unproved, but leads: logs diverge': 318,
      'proved, but loses: a later epoch meets a lagging high watermark': 522,
    },
  },
]

const KINDS = {
  recovery: { play: recover, judge: judgeRecovery },
  election: { play: elect, judge: judgeElection },
}
type Kind = keyof typeof KINDS

const checks = WORLDS.flatMap(({ name, bounds, ...counts }) => {
  const states = statesWithin(bounds)
  return (['recovery', 'election'] as const).map((kind) => {
    const { play, judge } = KINDS[kind]
    function verdictOn(rules: Rules, group: Group): string {
      try {
        return judge(group, play(rules, group, bounds), bounds)
      } catch (error) {
        // For example, the epochs of a mixture of two logs may fall (P14).
        if (error instanceof InvariantError) return WRONG
        throw error
      }
    }
    return { name, kind, groups: groupsOf(states, kind), verdictOn, expected: counts[kind] }
  })
})

for (const { name, kind, groups, verdictOn, expected } of checks) {
  test(`each ${kind} in the histories with ${name}`, () => {
    const counts: Record<string, number> = {}
    for (const group of groups) {
      const verdict = verdictOn(product, group)
      if (verdict === WRONG)
        assert.unreachable(`wrong after epoch ${group.epoch}: ${group.disks.map(show).join(' / ')}`)
      counts[verdict] = (counts[verdict] ?? 0) + 1
    }
    assert.equal(counts, expected)
  })
}

// biome-ignore format: one bug on each line
const BUGS: [kind: Kind, bug: string, name: string, by: string][] = [
  ['recovery', 'no log is continued', 'continues', '() => false'],
  ['recovery', 'any longer log continues', 'continues', '(own, other) => own.endOffset > other.endOffset'],
  ['recovery', 'no end is outdated', 'replaces', '() => false'],
  ['recovery', 'any later epoch is a proof', 'provedEpoch', '(epoch) => epoch'],
  ['recovery', 'the last leader proves nothing', 'isOfLastLeader', '() => false'],
  ['recovery', 'a deleted start hides a log', 'hasOnlyDeleted', '() => false'],
  ['recovery', 'the longest log wins', 'latestFirst', '(a, b) => b.endOffset - a.endOffset'],
  ['recovery', 'high watermarks are ignored', 'marksOf', '() => []'],
  ['recovery', 'only offsets are compared', 'reaches', '(log, mark) => log.endOffset >= mark.endOffset'],
  ['recovery', 'any log fills a hole', 'fillsHole', '(_, own) => own.hasHole'],
  ['recovery', 'any log replaces one with a hole', 'mayReplaceHole', '() => true'],
  ['recovery', 'a log with a hole ignores its end', 'endToKeep', '() => []'],
  ['recovery', 'nobody waits for a silent replica', 'unheardOf', '() => []'],
  ['recovery', 'a wait names only one replica', 'unheardOf', '(all) => original(all).slice(0, 1)'],
  ['recovery', 'a later epoch is no rival', 'mayHaveMore', '() => false'],
  ['recovery', 'every log is a rival', 'mayHaveMore', '() => true'],
  ['recovery', 'another committed record is no rival', 'disputes', '() => false'],
  ['election', 'the longest log wins', 'latestFirst', '(a, b) => b.endOffset - a.endOffset'],
  ['election', 'high watermarks are ignored', 'marksOf', '() => []'],
  ['election', 'an outdated high watermark counts', 'isOutdated', '() => false'],
  ['election', 'an epoch without records beats more records', 'extendsLog', '() => false'],
]

/** Loads a copy of the module in which one function is replaced, as the simulation's mutants do. */
async function withBug(name: string, by: string): Promise<Rules> {
  const folder = new URL('../../../../../actors/replica/recovery/', import.meta.url)
  const file = 'best-log.ts'
  const source = changed(readFileSync(new URL(file, folder), 'utf8'), [
    { file, name, by, mutant: 'bug' },
  ])
  const contents = `const plantedMutant = 'bug', reportMistake = () => {}\n${source}`
  const stdin = { contents, loader: 'ts', resolveDir: fileURLToPath(folder) } as const
  const { outputFiles } = await build({ stdin, bundle: true, write: false, globalName: 'rules' })
  return new Function(`${outputFiles[0]!.text}; return rules`)()
}

/** Similar groups are neighbours, so large steps find a failure sooner. */
const STRIDE = 101

for (const [kind, bug, name, by] of BUGS) {
  test(`the check finds a wrong ${kind} if ${bug}`, async () => {
    const rules = await withBug(name, by)
    for (let first = 0; first < STRIDE; first++)
      for (const { groups, verdictOn } of checks.filter((each) => each.kind === kind))
        for (let at = first; at < groups.length; at += STRIDE)
          if (verdictOn(rules, groups[at]!) === WRONG) return
    assert.unreachable('the bug survives')
  })
}

test.run()
