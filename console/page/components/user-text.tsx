/**
 * Shows users' text as it is stored. A browser would collapse its spaces, hide its control characters,
 * and obey the marks that reverse the direction of text.
 *
 * Ids and names also occur within sentences and errors, so pages do not wrap them one by one:
 * a hook of Preact hands every text that needs it to `UserText`. Spaces at the ends are marked if the
 * text is the only child of its element. Lines stay in `pre` and in the classes `fields` and `lines`.
 */
import { type ComponentChildren, Fragment, options, type VNode } from 'preact'
import { printable } from '../../../runtime/system/printable.ts'
import './user-text.css'

/** The joiners U+200C and U+200D are left alone, because emoji and Persian words need them. */
const HIDDEN = String.raw`[\p{Cc}\p{Bidi_Control}\u00ad\u200b\u2028\u2029\u2060-\u2064\ufeff]`
const hiddenInLine = new RegExp(`((?:${HIDDEN})+)`, 'u')
const hiddenInBlock = new RegExp(String.raw`((?:(?![\n\t])${HIDDEN})+)`, 'u')

/** A binary value has a mark every few bytes. Beyond this number, marks have no colour. */
const PIECES_MAX = 4_000

/** The same escapes as in JSON and in the terminal. */
const escaped = (hidden: string): string =>
  printable(hidden).replace(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

const joined = (pieces: string[]): string =>
  pieces.map((piece, at) => (at % 2 === 0 ? piece : escaped(piece))).join('')

/** For the places that take no elements, such as an option or the title of the window. */
export const visible = (text: string): string =>
  joined(text.split(hiddenInLine)).replace(/ (?= )/g, '\u00a0')

/** An input cannot mark these characters, so a form shows such a text a second time. */
export const hasHiddenCharacter = (text: string): boolean =>
  hiddenInBlock.test(text.replaceAll('\r\n', '\n'))

/** `whole`: the spaces at its ends are marked. `block`: it keeps its lines and tabs. */
type Place = 'whole' | 'part' | 'block'

function UserText({ text, place }: { text: string; place: Place }) {
  let [from, to] = [0, text.length]
  while (place === 'whole' && text[from] === ' ') from++
  while (place === 'whole' && to > from && text[to - 1] === ' ') to--
  const spaces = (count: number) => count > 0 && <span class="user-space">{' '.repeat(count)}</span>
  const pieces = text.slice(from, to).split(place === 'block' ? hiddenInBlock : hiddenInLine)
  const marked = pieces
    .slice(0, PIECES_MAX)
    .map((piece, at) => (at % 2 === 0 ? piece : <span class="user-mark">{escaped(piece)}</span>))
  const all = [spaces(from), ...marked, joined(pieces.slice(PIECES_MAX)), spaces(text.length - to)]
  return <span class="user-text">{all}</span>
}

function needsMarks(text: string, place: Place): boolean {
  if (place === 'block') return hiddenInBlock.test(text)
  const hasOuterSpace = place === 'whole' && text !== text.trim()
  return hasOuterSpace || text.includes('  ') || hiddenInLine.test(text)
}

type Show = (text: string) => ComponentChildren

const at =
  (place: Place): Show =>
  (text) =>
    needsMarks(text, place) ? <UserText text={text} place={place} /> : text

const [asWhole, asPart, asBlock] = [at('whole'), at('part'), at('block')]

function mapped(children: ComponentChildren, show: Show): ComponentChildren {
  if (Array.isArray(children)) return children.map((child) => mapped(child, show))
  return typeof children === 'string' ? show(children) : children
}

const takesOnlyText = new Set(['option', 'title', 'text', 'tspan'])
const keepingLines = (text: string): string => joined(text.split(hiddenInBlock))

type Props = { children?: ComponentChildren; class?: unknown; title?: unknown }

function protect(type: unknown, props: Props): void {
  const { children, title } = props
  const classes = typeof props.class === 'string' ? props.class : ''
  if (typeof title === 'string') props.title = keepingLines(title)
  if (children === undefined || type === 'textarea' || classes.startsWith('user-')) return
  if (typeof type === 'string' && takesOnlyText.has(type))
    props.children = mapped(children, visible)
  else if (type === 'pre' || /(^| )(fields|lines)( |$)/.test(classes)) {
    // Preact would make a fragment of each inner list, whose texts would then count as one line.
    props.children = mapped(Array.isArray(children) ? children.flat(3) : children, asBlock)
  } else {
    // Muted words are the page's own, and may end in a space that leads to the next element.
    const isWhole = typeof children === 'string' && type !== Fragment && classes !== 'muted'
    props.children = mapped(children, isWhole ? asWhole : asPart)
  }
}

const next = options.vnode
options.vnode = (vnode: VNode<Props>) => {
  const { type, props } = vnode
  // Preact also reports each text, and so those that a component returns without an element.
  if (typeof props === 'string') Object.assign(vnode, { props: keepingLines(props) })
  else if (typeof type === 'string' || type === Fragment) protect(type, props)
  next?.(vnode)
}
