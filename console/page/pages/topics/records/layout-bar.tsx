/** Chooses the decoders of keys and values, and the JSON fields that get a column. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { decoderNames, decoderTitles } from '../../../../../runtime/client/filter/decoders.ts'
import { pathsIn } from '../../../../../util/json-paths.ts'
import { COLUMNS_MAX, type FieldColumn, type ListedRecord } from '../../../../model/records.ts'
import { Chip, Choice, PathHint } from '../../../components/forms.tsx'
import { Button } from '../../../components/parts.tsx'
import { columnTitle, plainPath, type RecordLayout, setLayout } from './layout.ts'

const parts = [
  ['key', 'Key'],
  ['value', 'Value'],
] as const

const SAMPLED_RECORDS = 100

type NewProps = { records: ListedRecord[]; onAdd(column: FieldColumn): void }

function NewColumn({ records, onAdd }: NewProps) {
  const [part, setPart] = useState<FieldColumn['part']>('value')
  const [path, setPath] = useState('')
  const input = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => input.current?.focus(), [])
  const texts = records.slice(0, SAMPLED_RECORDS).map((record) => record[part]?.text ?? '')
  function submit(event: Event): void {
    event.preventDefault()
    onAdd({ part, path: plainPath(path) })
  }
  return (
    <form class="row topics-new-filter" onSubmit={submit}>
      <Choice
        label="Source of the column"
        value={part}
        options={parts}
        onChange={(to) => setPart(to)}
      />
      <input
        ref={input}
        aria-label="JSON path of the column"
        placeholder="JSON path, such as user.id"
        list="topics-paths"
        autocomplete="off"
        required
        value={path}
        onInput={({ currentTarget }) => setPath(currentTarget.value)}
      />
      <datalist id="topics-paths">
        {[...new Set(texts.flatMap(pathsIn))].map((each) => (
          <option key={each} value={each} />
        ))}
      </datalist>
      <Button type="submit" kind="primary">
        Add
      </Button>
      <PathHint path={path} />
    </form>
  )
}

type Props = { topic: string; layout: RecordLayout; records: ListedRecord[]; isInternal: boolean }

export function LayoutBar({ topic, layout, records, isInternal }: Props) {
  const [isAdding, setAdding] = useState(false)
  const { decoders, columns } = layout
  const change = (changes: Partial<RecordLayout>) => setLayout(topic, { ...layout, ...changes })
  function add(column: FieldColumn): void {
    if (!columns.map(columnTitle).includes(columnTitle(column)))
      change({ columns: [...columns, column] })
    setAdding(false)
  }
  return (
    <div class="stack topics-bar topics-layout">
      <div class="row">
        {!isInternal &&
          parts.map(([part, title]) => (
            <span key={part} class="one-row caption">
              {title}
              <Choice
                label={`Decoder of ${part}s`}
                value={decoders[part]}
                options={decoderNames.map((name) => [name, decoderTitles[name]])}
                onChange={(to) => change({ decoders: { ...decoders, [part]: to } })}
              />
            </span>
          ))}
        <Button
          isSmall
          aria-expanded={isAdding}
          disabled={columns.length >= COLUMNS_MAX}
          onClick={() => setAdding(!isAdding)}
        >
          Add a column
        </Button>
        {columns.map((column, index) => (
          <Chip
            key={columnTitle(column)}
            kind="column"
            text={columnTitle(column)}
            onRemove={() => change({ columns: columns.toSpliced(index, 1) })}
          />
        ))}
      </div>
      {isAdding && <NewColumn records={records} onAdd={add} />}
    </div>
  )
}
