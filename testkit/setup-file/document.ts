/** Reads a JSON or YAML file, and finds the line of each of its values for messages. */
import { statSync } from 'node:fs'
import { stripComments } from 'jsonc-parser'
import {
  isCollection,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  parseDocument,
  visit,
  type YAMLError,
} from 'yaml'
import { readText } from '../../runtime/config/file-text.ts'
import { UserError } from '../../util/user-error.ts'
import { firstMisreading, namesAbove } from './misreadings.ts'
import { type IsContent, numberOf, withNumbersPlaced } from './numbers.ts'

export type DocumentPath = readonly (string | number)[]

/** @param isPlain - JSON would write the number in the same way */
export type IsText = (path: DocumentPath, isPlain: boolean) => boolean

type Places = {
  /**
   * Where a number is kept as text, as in `key: 007`. The path has the names above the number, and an
   * index for each list directly around it.
   */
  isText: IsText
  isContent: IsContent
  /** Whether the entries under these names are records or passwords. */
  isData(names: readonly string[]): boolean
  /** Whether null at this path is a tombstone. The path is like that of `isText`. */
  isValue(path: DocumentPath): boolean
}

export type Document = {
  value: unknown
  /** @returns an error that names the file, and the line of this value or of the nearest one above it */
  mistake(path: DocumentPath, why: string): UserError
}

export const VALUE_MISSING = 'value is missing; for a tombstone, write null as the value'

/** The parser needs about a second and 100 MB for each MiB. */
const BYTES_MAX = 8 * 1024 * 1024

export function sizeOfFile(file: string): number {
  const found = statSync(file, { throwIfNoEntry: false })
  if (found === undefined) throw new UserError(`${file}: no such file`)
  // Docker mounts an empty directory if the host lacks the file.
  if (found.isDirectory()) throw new UserError(`${file} is a directory; name a file`)
  return found.size
}

const withoutYamlComments = (text: string): string =>
  Array.from(new Lexer().lex(text), (token) => (token.startsWith('#') ? '#' : token)).join('')

/** The parser's own messages do not point to these causes. */
function slipIn(line: string): string | undefined {
  if (line.startsWith('```')) return 'this line belongs to Markdown; remove it'
  if (/^[ -]*\u00a0|:\u00a0/.test(line))
    return 'this line has a no-break space; type a blank instead'
  return /[{[,]([^"']*\s)?\$\{/.test(line)
    ? 'inside { } or [ ], put a variable in quotes'
    : undefined
}

/** YAML takes 007 and a telephone number with its + for numbers, too. */
const losesDigits = (source: string, value: number): boolean =>
  /^[+-]?0\d|^\+\d{7,}$/.test(source) || (/^0[xo]/.test(source) && !Number.isSafeInteger(value))

const causes: Partial<Record<YAMLError['code'], string>> = {
  TAB_AS_INDENT: 'YAML allows no tabs for indentation; use spaces',
  DUPLICATE_KEY: 'this name is given twice; remove one of them',
  // The parser's message has the text, which may be a password.
  TAG_RESOLVE_FAILED: 'put a text that begins with ! in quotes',
  MULTIPLE_DOCS: 'a second document begins here; remove the ---',
  BLOCK_AS_IMPLICIT_KEY: 'correct the indentation, or put a text that contains ": " in quotes',
}

function causeOf({ code, message }: YAMLError, isJson: boolean): string {
  if (isJson && code === 'TAG_RESOLVE_FAILED') return 'this is no JSON; put a text in double quotes'
  return causes[code] ?? message
}

/** @throws UserError with the line and the cause */
export function readDocument(file: string, places: Places): Document {
  const { isText, isContent, isData, isValue } = places
  if (sizeOfFile(file) > BYTES_MAX) {
    throw new UserError(`${file} is larger than 8 MiB; put its records into a .jsonl file`)
  }
  const isJson = /\.jsonc?$/i.test(file)
  const withLineFeeds = (text: string) => text.replace(/\r(?!\n)/g, '\n')
  const withoutComments = (text: string) =>
    isJson ? stripComments(text, ' ') : withoutYamlComments(withLineFeeds(text))
  const written = withLineFeeds(readText(file, withoutComments))
  const text = isJson ? stripComments(written, ' ').replaceAll('\t', ' ') : written
  const lineCounter = new LineCounter()
  const at = (offset: number, why: string) =>
    new UserError(`${file}:${lineCounter.linePos(offset).line}: ${why}`)
  const parsed = parseDocument(text, {
    lineCounter,
    prettyErrors: false,
    stringKeys: true,
    ...(isJson ? { schema: 'json' } : { merge: true }),
  })
  const [error] = [...parsed.errors, ...parsed.warnings]
  if (error !== undefined) {
    const line = text.split('\n')[lineCounter.linePos(error.pos[0]).line - 1] ?? ''
    throw at(error.pos[0], slipIn(line) ?? causeOf(error, isJson))
  }
  const misread = isJson ? undefined : firstMisreading(parsed, text, isData)
  if (misread !== undefined) throw at(misread.offset, misread.why)
  visit(parsed, {
    Alias(_, alias) {
      if (alias.resolve(parsed) !== undefined) return
      throw at(
        alias.range?.[0] ?? 0,
        'no anchor has this name; put a text that begins with * in quotes',
      )
    },
    Scalar(index, scalar, above) {
      const { value, source = '', range } = scalar
      if (typeof value === 'string') return
      const lists = above.slice(above.findLastIndex((node) => !isSeq(node)) + 1)
      const path = [...namesAbove(above), ...lists.map(() => Number(index))]
      const here = (why: string) => at(range?.[0] ?? 0, why)
      if (source === '' && isValue(path)) throw here(VALUE_MISSING)
      // `key: TRUE` means these four letters.
      if (/^[TF]/.test(source) && isData(namesAbove(above)) && isText(path, false))
        scalar.value = source
      if (typeof value !== 'number') return
      if (isText(path, source === String(value))) {
        scalar.value = source
        return
      }
      if (losesDigits(source, value))
        throw here(`${source} would be read as ${value}; put it in quotes`)
      if (/\.(inf|nan)$/i.test(source)) throw here(`JSON has no number ${source}; put it in quotes`)
      scalar.value = numberOf(source, value)
    },
  })

  function offsetOf(path: DocumentPath): number {
    const parent = path.length > 1 ? parsed.getIn(path.slice(0, -1), true) : parsed.contents
    const name = path.at(-1)
    if (name === undefined) return parsed.contents?.range[0] ?? 0
    const node = isMap(parent)
      ? parent.items.find(({ key }) => isScalar(key) && key.value === name)?.key
      : isCollection(parent) && parent.get(name, true)
    return (isNode(node) ? node.range?.[0] : undefined) ?? offsetOf(path.slice(0, -1))
  }

  const mistake = (path: DocumentPath, why: string) => at(offsetOf(path), why)
  try {
    return { value: withNumbersPlaced(parsed.toJS(), isContent, mistake), mistake }
  } catch (cause) {
    if (cause instanceof UserError) throw cause
    throw new UserError(`${file}: ${Object(cause).message}`, { cause })
  }
}
