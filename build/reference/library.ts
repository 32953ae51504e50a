/** Generates the library reference from the exports and the types that they use. */
import { fileURLToPath } from 'node:url'
import {
  API,
  type Checker,
  type Symbol as Named,
  NodeBuilderFlags,
  SignatureKind,
  SymbolFlags,
  type Type,
} from 'typescript/sync'
import { invariant, present } from '../../util/invariant.ts'
import { block, code, linkTo, page, table } from './markdown.ts'

const pathOf = (file: string) => fileURLToPath(new URL(`../../${file}`, import.meta.url))

const { NoTruncation, UseSingleQuotesForStringLiteralType, InTypeAlias } = NodeBuilderFlags
const FORMAT =
  NoTruncation |
  UseSingleQuotesForStringLiteralType |
  NodeBuilderFlags.UseAliasDefinedOutsideCurrentScope

/** `types` grows while the sections are written, and each of them gets a section too. */
type Reading = {
  checker: Checker
  types: Map<string, Named>
  /** TypeScript expands types that come from a schema. These are the expanded texts, longest first. */
  spelledOut: { name: string; text: string }[]
}

/** The rest of a list of names, such as Kafka's errors, after its first three. */
const LONG_UNION = /((?:'\w+' \| ){3})(?:'\w+' \| ){30,}'\w+'/g

function spelledOutTypes(checker: Checker, exported: readonly Named[]): Reading['spelledOut'] {
  return exported
    .map((named) => ({
      name: named.name,
      text: checker.typeToString(checker.getDeclaredTypeOfSymbol(named), undefined, FORMAT),
    }))
    .sort((a, b) => b.text.length - a.text.length)
}

const isOurs = ({ declarations }: Named): boolean =>
  declarations.length === 0 || declarations.some(({ path }) => !path.endsWith('.d.ts'))

const typeOf = (checker: Checker, named: Named): Type =>
  present(checker.getTypeOfSymbol(named), 'a declaration has a type')

/** The types that appear in the text of this one. */
function partsOf(checker: Checker, type: Type): readonly Type[] {
  if (type.isUnionType() || type.isIntersectionType()) return type.getTypes()
  if (type.isTypeReference()) return checker.getTypeArguments(type)
  if (!type.isObjectType()) return []
  const signatures = checker.getSignaturesOfType(type, SignatureKind.Call)
  const named = [
    ...checker.getPropertiesOfType(type),
    ...signatures.flatMap((one) => one.getParameters()),
  ]
  return [
    ...named.filter(isOurs).map((one) => typeOf(checker, one)),
    ...signatures.flatMap((one) => checker.getReturnTypeOfSignature(one) ?? []),
    ...checker.getIndexInfosOfType(type).map(({ valueType }) => valueType),
  ]
}

function aliasesIn(checker: Checker, type: Type): Named[] {
  const types = new Set([type])
  for (const one of types) {
    if (one.isUnionType()) types.add(checker.getNonNullableType(one) ?? one)
    const isNamed = one !== type && one.getAliasSymbol() !== undefined
    for (const part of one.getAliasTypeArguments()) types.add(part)
    if (!isNamed) for (const part of partsOf(checker, one)) types.add(part)
  }
  return [...types].flatMap((one) => one.getAliasSymbol() ?? []).filter(isOurs)
}

/** The text of a type, and a sentence with links to the types that it names. */
function describeType({ checker, types, spelledOut }: Reading, type: Type, ownName?: string) {
  const text = spelledOut
    .filter(({ name }) => name !== ownName)
    .reduce(
      (all, one) => all.replaceAll(one.text, one.name),
      checker.typeToString(type, undefined, FORMAT | (ownName ? InTypeAlias : 0)),
    )
    .replaceAll(LONG_UNION, ownName ? '$&' : '$1…')
    .replaceAll('<ArrayBufferLike>', '')
    .replaceAll(/(\?: [^;]+?) \| undefined(?=[;,]|\) =>)/g, '$1')
  const words = new Set(text.match(/(?<!')\b\w+/g))
  const aliases = [...new Set(aliasesIn(checker, type))].filter(({ name }) => words.has(name))
  for (const alias of aliases) {
    invariant((types.get(alias.name) ?? alias) === alias, `one public type is called ${alias.name}`)
    types.set(alias.name, alias)
  }
  const links = [...words].filter((word) => types.has(word)).map(linkTo)
  return { text, see: links.length > 0 ? `See ${links.join(', ')}.` : '' }
}

const tagsOf = (checker: Checker, named: Named) =>
  named.getJsDocTags(checker).map(({ name, text = '' }) => ({ name, text }))

function tagSentence({ name, text }: { name: string; text: string }): string {
  const label = name.charAt(0).toUpperCase() + name.slice(1)
  return `${label}: ${name === 'example' ? code(text) : text.replace(/\.$/, '')}.`
}

function memberRow(reading: Reading, member: Named): string[] {
  const { checker } = reading
  const isOptional = (member.flags & SymbolFlags.Optional) !== 0
  const { text, see } = describeType(reading, typeOf(checker, member))
  const name = member.name.replace(/^__@(\w+).*/, '[Symbol.$1]')
  const meaning = [
    member.getDocumentationComment(checker),
    ...tagsOf(checker, member).map(tagSentence),
    see,
  ]
  return [
    code(isOptional ? `${name}?` : name),
    code(isOptional ? text.replace(/ \| undefined$/, '') : text),
    meaning.filter(Boolean).join(' '),
  ]
}

function shapeOf(reading: Reading, named: Named): string[] {
  const { checker } = reading
  const isType = (named.flags & SymbolFlags.Type) !== 0
  const type = isType ? checker.getDeclaredTypeOfSymbol(named) : typeOf(checker, named)
  const members = checker.getPropertiesOfType(type).filter(isOurs)
  const variants = type.isUnionType() ? type.getTypes() : []
  const hasAll = variants.every((one) => checker.getPropertiesOfType(one).length === members.length)
  if (members.length > 0 && hasAll)
    return [
      table(
        ['name', 'type', 'meaning'],
        members.map((member) => memberRow(reading, member)),
      ),
    ]
  const { text, see } = describeType(reading, type, named.name)
  return text === named.name ? [] : [code(text), see]
}

const sectionOf = (reading: Reading, named: Named): string[] => [
  `### ${named.name}`,
  named.getDocumentationComment(reading.checker),
  ...tagsOf(reading.checker, named).map((tag) =>
    tag.name === 'example' ? block('js', tag.text) : tagSentence(tag),
  ),
  ...shapeOf(reading, named),
]

function pageOf(checker: Checker, exported: Named[]): string {
  const isValue = ({ flags }: Named) => (flags & SymbolFlags.Value) !== 0
  const exportedTypes = exported.filter((named) => !isValue(named))
  const reading = {
    checker,
    spelledOut: spelledOutTypes(checker, exportedTypes),
    types: new Map(exportedTypes.map((named) => [named.name, named])),
  }
  const values = exported.filter(isValue).flatMap((named) => sectionOf(reading, named))
  const sections = new Map<string, string[]>()
  for (const [name, named] of reading.types) sections.set(name, sectionOf(reading, named))
  return page([
    '# The library',
    '<!-- `npm run reference` generates this page. Change the types and their comments instead. -->',
    `Begin with ${linkTo('startCluster')}, which takes ${linkTo('ClusterOptions')} and gives a ${linkTo('Cluster')}. [Samsa in tests](../guide/testing.md) is an introduction.`,
    '## Functions and classes',
    ...values,
    '## Types',
    `The package exports ${exportedTypes
      .map(({ name }) => linkTo(name))
      .sort()
      .join(', ')}. The other types are parts of these.`,
    ...[...sections.keys()].sort().flatMap((name) => sections.get(name) ?? []),
  ])
}

export function libraryPage(): string {
  const api = new API({ cwd: pathOf('') })
  try {
    const [project] = api
      .createSnapshot({ openProjects: [pathOf('tsconfig.build.json')] })
      .getProjects()
    const { program, checker } = present(project, 'TypeScript opens the project')
    const index = program.getSourceFile(pathOf('packages/npm/index.ts'))
    const module = present(index && checker.getSymbolAtLocation(index), 'the index is a module')
    return pageOf(
      checker,
      checker.getExportsOfModule(module).map((one) => checker.getAliasedSymbol(one)),
    )
  } finally {
    api.close()
  }
}
