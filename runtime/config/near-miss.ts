/** Decides whether the name of a configuration is a mistake for another one. */
import { editDistance } from '../../util/edit-distance.ts'

/** Also accepts container variables, such as KAFKA_CFG_NODE_ID. */
export const plainName = (name: string): string =>
  name
    .toLowerCase()
    .replace(/^kafka_(cfg_)?/, '')
    .replaceAll('_', '.')

const lettersOf = (name: string): string => plainName(name).replace(/[.-]/g, '')
const sorted = (letters: string): string => [...letters].sort().join('')
const wordsOf = (name: string): string => name.split('.').sort().join()
const withoutLastWord = (name: string): string => name.replace(/\.[^.]*$/, '')

/** Whether one letter is wrong, missing or added, or two are swapped. */
export const isTypoOf = (given: string, meant: string): boolean =>
  editDistance(given, meant) <= (sorted(given) === sorted(meant) ? 2 : 1)

/**
 * Short names may differ less, because they are close to real ones: `ssl.enabled`, `nats.url`.
 *
 * @param onlyTypos - for configurations that protect nothing. Valid names of clients and plug-ins differ
 * from those by as little as two letters (`fetch.min.bytes`), and short ones by less (`brokerid`).
 */
export function isNearMiss(given: string, meant: string, { onlyTypos = false } = {}): boolean {
  const [letters, right] = [lettersOf(given), lettersOf(meant)]
  if (onlyTypos) return letters.length >= 10 && isTypoOf(letters, right)
  if (isTypoOf(letters, right) || wordsOf(given) === wordsOf(meant)) return true
  if (letters.length < 13) return false
  return editDistance(letters, right) <= 2 || given === withoutLastWord(meant)
}
