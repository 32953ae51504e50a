/** Compares the outcome of a run with the manual's list of the tests that cannot apply to Samsa. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../support/processes.ts'
import { fitsReason } from './failures.ts'
import type { Run } from './suite.ts'

export type Verdict = 'passed' | 'failed' | 'not applicable'
/** The reason for each `Class`, `Class#method`, or `Class#method[2]` for one of its clusters. */
export type Reasons = ReadonlyMap<string, string>

export const PAGE = 'docs/internals/kafka-tests.md'

export const shortName = (method: string): string => method.replace(/^[^#]*\./, '')

/** Each reason is a heading. An item names a class, and then its methods, unless it means all. */
export function readReasons(page = readFileSync(join(root, PAGE), 'utf8')): Reasons {
  const section = page.split(/^## /m).find((each) => each.startsWith("Kafka's own tests")) ?? ''
  const reasons = new Map<string, string>()
  for (const part of section.split(/^### /m).slice(1)) {
    const [reason = '', ...lines] = part.split('\n')
    for (const item of lines.filter((line) => line.startsWith('- '))) {
      const [name = '', ...methods] = Array.from(item.matchAll(/`(.+?)`/g), ([, word]) => word)
      if (methods.length === 0) reasons.set(name, reason)
      for (const method of methods) reasons.set(`${name}#${method}`, reason)
    }
  }
  return reasons
}

/** @returns the entries that name no test, such as those of an earlier Kafka */
export function staleEntries(reasons: Reasons, methods: string[]): string[] {
  const known = new Set(methods.map(shortName).flatMap((name) => [name, name.replace(/#.*/, '')]))
  return [...reasons.keys()].filter((entry) => !known.has(entry.replace(/\[.*/, '')))
}

/** A nested class repeats the tests of its outer class with other settings. */
function namesOf(method: string): [method: string, ofClass: string] {
  const name = shortName(method).replace(/\$\w+#/, '#')
  return [name, name.replace(/#.*/, '')]
}

export const isListed = (reasons: Reasons, method: string): boolean =>
  [...reasons.keys()].some((entry) => namesOf(method).includes(entry.replace(/\[.*/, '')))

export function judge(
  reasons: Reasons,
  { method, run, outcome, why }: Run,
): { verdict: Verdict; why: string } {
  if (outcome === 'disabled') return { verdict: 'not applicable', why: 'Kafka has disabled it' }
  const [name, ofClass] = namesOf(method)
  const reason = reasons.get(`${name}[${run}]`) ?? reasons.get(name) ?? reasons.get(ofClass)
  if (reason === undefined) return { verdict: outcome, why }
  if (outcome === 'passed') return { verdict: 'failed', why: `it passes; remove it from ${PAGE}` }
  return fitsReason(reason, why)
    ? { verdict: 'not applicable', why: reason }
    : { verdict: 'failed', why: `it is listed under "${reason}", but fails otherwise:\n${why}` }
}
