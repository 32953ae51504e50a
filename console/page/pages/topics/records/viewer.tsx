/** Shows a key or value by its decoder, or as JSON, text or hex. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { DecoderName } from '../../../../../runtime/client/filter/decoders.ts'
import {
  decoderTitles,
  decodeToText,
  textIn,
  toHex,
} from '../../../../../runtime/client/filter/decoders.ts'
import { isJson } from '../../../../../util/json-paths.ts'
import { indentedText, indentedTokens } from '../../../../model/json-text.ts'
import { CopyButton } from '../../../components/copy.tsx'
import { download } from '../../../components/forms.tsx'
import { Button, Notice } from '../../../components/parts.tsx'
import { bytes as size } from '../../../data/format.ts'
import { fromBase64, hexDump } from './content.ts'

/** More is shown on demand, and without colours. */
const SHOWN_BYTES = 20_000

function coloured(json: string): ComponentChildren {
  const tokens = [...indentedTokens(json)]
  return tokens.map(({ space, text }, index) => {
    const isName = tokens[index + 1]?.text === ':'
    const kind = isName ? 'name' : text[0] === '"' ? 'string' : /\w/.test(text) ? 'scalar' : 'mark'
    return [space, <span class={`topics-json-${kind}`}>{text}</span>]
  })
}

/** One way to show the bytes. `whole` is the text that Copy gives. */
type View = {
  name: string
  length: number
  whole(): string
  shown(limit: number): ComponentChildren
}

const asText = (name: string, text: string): View => ({
  name,
  length: text.length,
  whole: () => text,
  shown: (limit) => text.slice(0, limit),
})

const asJson = (json: string): View => ({
  ...asText('JSON', json),
  shown: (limit) =>
    json.length <= SHOWN_BYTES ? coloured(json) : indentedText(json.slice(0, limit)),
})

/** The first view is that of the decoder. */
function viewsOf({ base64, decoded, decoder }: Pick<Props, 'base64' | 'decoded' | 'decoder'>) {
  const bytes = fromBase64(base64)
  const { serializer, text: read = '', problem } = decodeToText(bytes, decoder) ?? {}
  const text = textIn(bytes)
  const hex: View = {
    name: 'Hex',
    length: bytes.length,
    whole: () => toHex(bytes, ''),
    shown: (limit) => hexDump(bytes.subarray(0, limit)),
  }
  const lenient = asText(
    'Text',
    text ?? new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes),
  )
  const json = decoded ?? (serializer === 'json' || isJson(text ?? '') ? read || text : undefined)
  const usual = [
    ...(json ? [asJson(json)] : []),
    ...(text === undefined ? [hex, lenient] : [lenient, hex]),
  ]
  const name = decoderTitles[serializer ?? decoder]
  const own = serializer ? asText(name, read) : decoder === 'base64' && asText(name, base64)
  const first = usual.find((view) => view.name === name) ?? (own || usual[0] || hex)
  return { bytes, problem, first, views: [...new Set([first, ...usual])] }
}

type Props = {
  title: string
  base64: string
  /** The JSON of a record that has a schema, or that Kafka itself has written. */
  decoded: string | null | undefined
  decoder: DecoderName
  fileName: string
  /** Stands between the title and the content. */
  children?: ComponentChildren
}

export function ContentViewer({ title, base64, decoded, decoder, fileName, children }: Props) {
  const { bytes, problem, first, views } = useMemo(
    () => viewsOf({ base64, decoded, decoder }),
    [base64, decoded, decoder],
  )
  const [chosen, setChosen] = useState<string>()
  const view = views.find(({ name }) => name === chosen) ?? first
  const [limit, setLimit] = useState(SHOWN_BYTES)
  const content = useMemo(() => view.shown(limit), [view, limit])
  const classes = `fields mono ${view.name === 'Hex' ? 'topics-hex' : ''}`
  return (
    <div class="stack topics-part">
      <div class="row">
        <h3>{title}</h3>
        <span class="muted">{size(bytes.length)}</span>
        {views.map(({ name }) => (
          <Button
            key={name}
            isSmall
            aria-pressed={name === view.name}
            onClick={() => setChosen(name)}
          >
            {name}
          </Button>
        ))}
        <CopyButton label={`the ${title.toLowerCase()}`} text={view.whole} />
        <Button isSmall onClick={() => download(fileName, [bytes])}>
          Save
        </Button>
      </div>
      {problem && <Notice tone="pending">These bytes do not fit: {problem}.</Notice>}
      {children}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <figure class={classes} aria-label={title} tabIndex={0}>
        {content}
      </figure>
      {view.length > limit && (
        <Button isSmall onClick={() => setLimit(Number.POSITIVE_INFINITY)}>
          Show all {size(bytes.length)}
        </Button>
      )}
    </div>
  )
}
