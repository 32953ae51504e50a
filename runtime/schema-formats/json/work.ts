/** Counts the work of one validation or comparison, which cannot pause, and matches its patterns. */
import { createRequire } from 'node:module'
import type * as Library from 're2js'
import { compileRegex, type Regex } from '../../../actors/regex/regex.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { shortJson } from './values.ts'

/** Enough for about a megabyte of small fields. A step takes about as long as the check of one keyword. */
const STEPS_MAX = 1_000_000
/** `$ref` can lead much deeper than the text nests. The stack must hold this many schemas. */
const LEVELS_MAX = 400
const CHARACTERS_PER_STEP = 8
const STEPS_PER_INSTRUCTION = 10
const COMPILED_SIZE_MAX = 100_000

/** The message continues a sentence after "because". */
export class GaveUp extends Error {}

export type WorkBudget = {
  spend(steps: number): void
  /** For work that grows with the length of a text. */
  read(characters: number): void
  deeper<Result>(run: () => Result): Result
  /** The two halves of `deeper`. */
  enter(): void
  leave(): void
  matches(pattern: string, text: string): boolean
}

/** A text matches a pattern if it meets all its conditions. */
type Condition = { regex: Regex; isWanted: boolean }

const compiled = new Map<string, Condition[]>()
let compiledSize = 0

/** @throws GaveUp, from each function */
export function startWork(): WorkBudget {
  let [steps, levels] = [0, 0]
  function spend(more: number): void {
    steps += more
    if (steps > STEPS_MAX) throw new GaveUp(`that takes more than ${STEPS_MAX} steps`)
  }
  const read = (characters: number) => spend(1 + characters / CHARACTERS_PER_STEP)
  function enter(): void {
    spend(1)
    if (++levels > LEVELS_MAX) {
      throw new GaveUp(`$ref leads through more than ${LEVELS_MAX} schemas, or in a circle`)
    }
  }
  const leave = () => void levels--
  return {
    spend,
    read,
    enter,
    leave,
    deeper(run) {
      enter()
      const result = run()
      leave()
      return result
    },
    matches: (pattern, text) =>
      (compiled.get(pattern) ?? compile(pattern, spend)).every(({ regex, isWanted }) => {
        read(text.length * regex.size)
        return regex.occursIn(text) === isWanted
      }),
  }
}

/** `\s` is ASCII in Java and RE2, but the translation would widen it. So U+FDD0 replaces its backslash, and is doubled where the pattern has it. */
const withoutSpaces = (source: string) =>
  source
    .replaceAll('\ufdd0', '\ufdd0\ufdd0')
    .replace(/\\(.)/g, (each, letter) => ('sS'.includes(letter) ? `\ufdd0${letter}` : each))
const withSpaces = (source: string) =>
  source.replace(/\ufdd0(.)/g, (_, next) => (next === '\ufdd0' ? next : `\\${next}`))

function compile(pattern: string, spend: WorkBudget['spend']): Condition[] {
  const { RE2JS, RE2JSSyntaxException } = createRequire(import.meta.url)('re2js') as typeof Library
  if (compiledSize > COMPILED_SIZE_MAX) {
    compiled.clear()
    compiledSize = 0
  }
  spend(pattern.length * STEPS_PER_INSTRUCTION)
  const conditions = partsOf(pattern).map(({ source, isWanted }) => {
    try {
      const regex = compileRegex(
        withSpaces(RE2JS.translateRegExp(withoutSpaces(source))),
        'pattern',
      )
      compiledSize += regex.size + source.length
      spend(regex.size * STEPS_PER_INSTRUCTION)
      return { regex, isWanted }
    } catch (why) {
      if (!(why instanceof KafkaError || why instanceof RE2JSSyntaxException)) throw why
      throw new GaveUp(`the pattern ${shortJson(pattern)} needs more than RE2's syntax and size`)
    }
  })
  compiled.set(pattern, conditions)
  return conditions
}

/** RE2 cannot look ahead. But in `^(?=a)(?!b)c`, the usual form, each part is a pattern of its own. */
function partsOf(pattern: string): { source: string; isWanted: boolean }[] {
  const whole = [{ source: pattern, isWanted: true }]
  if (!/^\^\(\?[=!]/.test(pattern)) return whole
  const parts: typeof whole = []
  let [start, depth, isInClass] = [1, 0, false]
  for (const { 0: sign, index } of pattern.matchAll(/\\.|[[\]()|]/gs)) {
    if (sign === '[' || sign === ']') isInClass = sign === '['
    if (isInClass) continue
    if (sign === '|' && depth === 0) return whole
    if (sign === '(') depth++
    if (sign !== ')' || --depth > 0) continue
    const opening = pattern.slice(start, start + 3)
    if (opening !== '(?=' && opening !== '(?!') continue
    parts.push({ source: `^(?:${pattern.slice(start + 3, index)})`, isWanted: opening === '(?=' })
    start = index + 1
  }
  return [...parts, { source: `^${pattern.slice(start)}`, isWanted: true }]
}

/** Confluent's registry takes Java's syntax, which adds flags and possessive forms to JavaScript's. */
export function isPattern(pattern: string): boolean {
  try {
    new RegExp(
      pattern.replace(/\(\?[a-zA-Z-]+[:)]|\(\?>/g, plainGroup).replace(/([*+?}])\+/g, '$1'),
    )
    return true
  } catch {
    return false
  }
}

const plainGroup = (opening: string): string => (opening.endsWith(')') ? '' : '(')
