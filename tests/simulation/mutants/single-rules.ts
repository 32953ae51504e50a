/**
 * Some rules never catch a bug, because another rule notices it earlier. To prove their checks, such a
 * bug is planted again, with the other rules switched off.
 */
import { instead, type Mutant, type Rule } from './mutant.ts'

const bugsByRule: [Rule, string][] = [
  ['R10', 'a damaged voter grants its vote'],
  ['R12', 'a voter with a new disk counts as the same voter'],
  ['R25', 'a voter trusts its disk after a second process has stood in for it'],
  ['P11', 'an ISR change ignores the partition epoch'],
  ['P20', 'a batch with a later epoch than that of the fetch is stored'],
  ['P26', 'a replica becomes eligible although the ISR can commit without it'],
  ['O5', 'an answer to Produce has the previous offset'],
  ['O6', 'a retried batch is stored again'],
  ['O7', 'an answer to Produce has the previous offset'],
  ['O9', 'a fetch skips a record at its start'],
  ['O10', 'a retry gets the offset of the newest batch'],
  ['M1', 'snapshots leave quotas out'],
  ['S14', 'a sync counts for records that replaced truncated ones'],
  ['S20', 'a truncation is not synced'],
  ['A4', 'snapshots lack the ACLs'],
  ['L6', 'nodes with an odd id skip no-op records'],
]

const onlyChecking = (rule: Rule) =>
  instead('tests/simulation/checkers/violation.ts', 'isChecked', `(rule) => rule === '${rule}'`)

export const singleRuleMutants = (mutants: readonly Mutant[]): Mutant[] =>
  bugsByRule.map(([rule, name]) => {
    const bug = mutants.find((each) => each.name === name)
    if (bug === undefined) throw new Error(`no mutant has the name "${name}"`)
    const patches = [...bug.patches, ...onlyChecking(rule)]
    return { name: `${name} (only ${rule})`, rules: [rule], patches, run: bug.run }
  })
