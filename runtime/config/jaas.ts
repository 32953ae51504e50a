/**
 * Parses JAAS as Java's StreamTokenizer does: `module required name="value" ...;` Errors never quote
 * the line, because any part of it may be a password.
 */
import { misconfigured } from './config-error.ts'
import { rejectVariables } from './unexpanded.ts'

export type LoginModule = { name: string; options: ReadonlyMap<string, string> }

/** A module of a JAAS file, with each of its tokens as it is written there. */
type FileModule = LoginModule & { written: string[]; place: string }

/** Words and quoted strings have a text; numbers and signs have none. */
type Token = { text?: string; sign?: string; at: number; written: string }

const LETTER = 'A-Za-z_$\\u00a0-\\uffff'
const tokenPattern = new RegExp(
  [
    // A single slash also begins a comment, and takes the next character in any case.
    '(?<skipped>[\\0- ]+|/\\*[^]*?(?:\\*/|$)|/[^]?[^\\n\\r]*)',
    `(?<word>[${LETTER}][${LETTER}\\d.-]*)`,
    // A string without its closing quote ends with the line.
    `(?<quote>["'])(?<quoted>(?:\\\\[^]|(?!\\k<quote>)[^\\\\\\n\\r])*)\\k<quote>?`,
    '(?<sign>[^])',
  ].join('|'),
  'g',
)

const escapes: Partial<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

const unescaped = (quoted: string): string =>
  quoted.replace(/\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/gs, (_, octal?: string, char = '') =>
    octal === undefined ? (escapes[char] ?? char) : String.fromCharCode(Number.parseInt(octal, 8)),
  )

const tokensOf = (line: string): Token[] =>
  [...line.matchAll(tokenPattern)].flatMap(({ 0: written, groups = {}, index: at }): Token[] => {
    const { word, quoted, sign } = groups
    if (sign !== undefined) return [{ sign, at, written }]
    const text = quoted === undefined ? word : unescaped(quoted)
    return text === undefined ? [] : [{ text, at, written }]
  })

export const withoutJaasComments = (text: string): string =>
  text.replace(tokenPattern, (token, skipped) => (skipped ? token.replace(/[^\r\n]/g, ' ') : token))

const flags = ['required', 'requisite', 'sufficient', 'optional']

/** @param setting - the name of the configuration, for errors */
export const loginModuleOf = (setting: string, line: string): LoginModule =>
  moduleOf(setting, tokensOf(line), ', and each line before the last with a backslash')

/** Reads a JAAS file: `Name { module required ...; ... };` */
export function loginSectionsOf(file: string, text: string): Map<string, FileModule[]> {
  const sections = new Map<string, FileModule[]>()
  const placeOf = (token?: Token) => `${file}:${text.slice(0, token?.at).split(/\r\n?|\n/).length}`
  let rest = tokensOf(text)
  while (rest.length > 0) {
    const [name, brace] = rest
    const end = rest.findIndex(({ sign }) => sign === '}')
    if (name?.text === undefined || brace?.sign !== '{' || end < 0) {
      misconfigured(
        `${placeOf(name)}: cannot read section ${sections.size + 1}; write KafkaServer { ... };`,
      )
    }
    const modules: FileModule[] = []
    for (let body = rest.slice(2, end); body.length > 0;) {
      const length = body.findIndex(({ sign }) => sign === ';') + 1 || body.length
      const [tokens, place] = [
        body.slice(0, length),
        `${placeOf(body[0])}: section ${sections.size + 1}`,
      ]
      modules.push({
        ...moduleOf(place, tokens),
        place,
        written: tokens.map(({ written }) => written),
      })
      body = body.slice(length)
    }
    sections.set(name.text, modules)
    rest = rest.slice(end + (rest[end + 1]?.sign === ';' ? 2 : 1))
  }
  return sections
}

/** Without its backslash, `${` in a password would begin a reference to a provider, and a first `$` a variable. */
export const jaasQuoted = (text: string): string =>
  `"${text
    .replace(/["\\]|(?<=\$)\{|^\$(?=[A-Z_(])/g, '\\$&')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')}"`

export const jaasLineOf = ({ name, options }: LoginModule): string =>
  `${[name, 'required', ...[...options].map((pair) => pair.map(jaasQuoted).join('='))].join(' ')};`

/** Only a module that is used gets this check, because other programs may read the other sections. */
export function checkedJaasLineOf(module: FileModule): string {
  const advice = 'write the value, and a backslash before each $ and { that belongs to it'
  for (const text of module.written) rejectVariables('jaas.config', text, advice, module.place)
  return jaasLineOf(module)
}

/** @param ofLines - advice that holds for a property, but not for a JAAS file */
function moduleOf(setting: string, [module, flag, ...rest]: Token[], ofLines = ''): LoginModule {
  const reject = (why: string) => misconfigured(`${setting}: ${why}`)
  if (module?.text === undefined || !flags.includes(flag?.text?.toLowerCase() ?? '')) {
    return reject('begin with the class of the login module and the word required')
  }
  const end = rest.findIndex(({ sign }) => sign === ';')
  if (end < 0) {
    reject(
      `end it with a semicolon${ofLines}; a slash outside quotes hides all that follows, so write comments as /* ... */`,
    )
  }
  const options = new Map<string, string>()
  for (let at = 0; at < end; at += 3) {
    const [name, equals, value] = rest.slice(at, at + 3)
    if (name?.text === undefined || equals?.sign !== '=' || value?.text === undefined) {
      return reject(
        `cannot read option ${at / 3 + 1} or the end of the one before; write name="value", and put a name with signs such as @ in quotes, too`,
      )
    }
    options.set(name.text, value.text)
  }
  if (end < rest.length - 1)
    reject('only one login module is allowed; remove what follows the first semicolon')
  return { name: module.text, options }
}
