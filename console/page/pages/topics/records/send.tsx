/** The form that produces a record, or sends one again. Bytes that the user does not edit stay exact. */
import { useState } from 'preact/hooks'
import type { DecoderName, Decoders } from '../../../../../runtime/client/filter/decoders.ts'
import { decoderNames, decoderTitles } from '../../../../../runtime/client/filter/decoders.ts'
import type { RecordPosition, WholeRecord } from '../../../../model/records.ts'
import { href } from '../../../browser/route.ts'
import { Choice, Form } from '../../../components/forms.tsx'
import { Button, Dialog, LabelledField, Notice } from '../../../components/parts.tsx'
import { call } from '../../../data/source.ts'
import { useAction, useCall } from '../../../data/use-call.ts'
import { positionKey } from './address.ts'
import { type FieldDraft, fieldDraftOf } from './content.ts'
import { draftLikePart, EncodingInputs, encodeDraft } from './encoding.tsx'
import { recordLayoutOf } from './layout.ts'

type Header = { name: string; value: FieldDraft }
type RecordDraft = { key: FieldDraft; value: FieldDraft; headers: Header[] }

const emptyText: FieldDraft = { form: 'text', text: '' }

const formOf = (decoder: DecoderName): FieldDraft['form'] => (decoder === 'auto' ? 'text' : decoder)

const plainForms = decoderNames.flatMap((name) =>
  name === 'auto' || name === 'schema' ? [] : [[name, decoderTitles[name]] as const],
)

type DraftProps = {
  label: string
  draft: FieldDraft
  rows?: number
  offersSchema?: boolean
  /** The format that a null value gets when the user types over it. */
  decoder?: DecoderName
  onChange(draft: FieldDraft): void
}

function DraftInput({
  label,
  draft,
  rows = 1,
  offersSchema,
  decoder = 'auto',
  onChange,
}: DraftProps) {
  const isNull = draft.form === 'null'
  const ofNull = label === 'Value' ? 'Tombstone' : 'Null'
  return (
    <div class="topics-draft">
      <textarea
        class="mono"
        aria-label={label}
        rows={rows}
        spellcheck={false}
        placeholder={isNull ? 'null' : draft.form === 'schema' ? 'JSON' : 'empty'}
        value={isNull ? '' : draft.text}
        onInput={({ currentTarget }) =>
          onChange({
            ...draft,
            form: isNull ? formOf(decoder) : draft.form,
            unedited: null,
            text: currentTarget.value,
          })
        }
      />
      <Choice
        label={`Form of ${label.toLowerCase()}`}
        value={draft.form}
        options={[
          ...plainForms,
          ...(offersSchema || draft.form === 'schema' ? [['schema', 'By schema'] as const] : []),
          ['null', ofNull],
        ]}
        onChange={(form) => onChange({ ...draft, form, unedited: null })}
      />
    </div>
  )
}

type PartProps = DraftProps & { label: 'Key' | 'Value'; topic: string }

function PartInput({ topic, ...input }: PartProps) {
  const { label, draft, onChange } = input
  return (
    <div class="field">
      <span>{label}</span>
      <DraftInput {...input} />
      {draft.form === 'schema' && (
        <EncodingInputs
          part={label === 'Key' ? 'key' : 'value'}
          topic={topic}
          encoding={draft.encoding ?? {}}
          onChange={(encoding) => onChange({ ...draft, encoding, unedited: null })}
        />
      )}
    </div>
  )
}

function HeaderInputs({ headers, onChange }: { headers: Header[]; onChange(all: Header[]): void }) {
  return (
    <div class="field topics-headers">
      <span>Headers</span>
      {headers.map(({ name, value }, index) => (
        <div key={index} class="topics-header">
          <input
            class="mono"
            aria-label={`Name of header ${index + 1}`}
            placeholder="name"
            value={name}
            onInput={({ currentTarget }) =>
              onChange(headers.with(index, { name: currentTarget.value, value }))
            }
          />
          <DraftInput
            label={`Header ${index + 1}`}
            draft={value}
            onChange={(to) => onChange(headers.with(index, { name, value: to }))}
          />
          <Button
            aria-label={`Remove header ${index + 1}`}
            onClick={() => onChange(headers.toSpliced(index, 1))}
          >
            ×
          </Button>
        </div>
      ))}
      <Button isSmall onClick={() => onChange([...headers, { name: '', value: emptyText }])}>
        Add a header
      </Button>
    </div>
  )
}

/** The line that `samsa produce --from-json` would read. */
async function lineOf({ key, value, headers }: RecordDraft, topic: string, partition: string) {
  const byName = new Map<string, (string | null)[]>()
  for (const header of headers) {
    const content = await encodeDraft(header.value, `header ${header.name}`, topic)
    byName.set(header.name, [...(byName.get(header.name) ?? []), content])
  }
  return JSON.stringify({
    keyBase64: await encodeDraft(key, 'key', topic),
    valueBase64: await encodeDraft(value, 'value', topic),
    headersBase64: Object.fromEntries(byName),
    headerOrder: headers.map(({ name }) => name),
    partition: partition === '' ? undefined : Number(partition),
  })
}

const draftLike = (record: WholeRecord | undefined, { key, value }: Decoders): RecordDraft => ({
  key: record ? draftLikePart(record, 'key', key) : fieldDraftOf(null),
  value: record ? draftLikePart(record, 'value', value) : { form: formOf(value), text: '' },
  headers: record?.headers.map(({ name, value }) => ({ name, value: fieldDraftOf(value) })) ?? [],
})

type DestinationProps = {
  topic: string
  partition: string
  onTopic(topic: string): void
  onPartition(partition: string): void
}

function Destination({ topic, partition, onTopic, onPartition }: DestinationProps) {
  const { response: topics = [] } = useCall('topicList', {})
  return (
    <div class="topics-pair">
      <LabelledField label="Topic">
        <input
          name="topic"
          list="topics-names"
          required
          autocomplete="off"
          value={topic}
          onInput={({ currentTarget }) => onTopic(currentTarget.value)}
        />
      </LabelledField>
      <LabelledField label="Partition">
        <input
          name="partition"
          type="number"
          min={0}
          placeholder="chosen by the key"
          value={partition}
          onInput={({ currentTarget }) => onPartition(currentTarget.value)}
        />
      </LabelledField>
      <datalist id="topics-names">
        {topics.map((each) => !each.isInternal && <option key={each.topic} value={each.topic} />)}
      </datalist>
    </div>
  )
}

type Props = { topic: string; like?: WholeRecord | undefined; onClose(): void }

export function SendRecord({ topic, like, onClose }: Props) {
  const { decoders } = recordLayoutOf(topic)
  const [original] = useState(() => draftLike(like, decoders))
  const [draft, setDraft] = useState(original)
  const [chosen, setChosen] = useState<string>()
  const [sent, setSent] = useState<RecordPosition & { topic: string }>()
  const [typed, setTyped] = useState(topic)
  const target = typed.trim()
  // Its producer may hash keys in another way, so the same key stays in its partition.
  const isSameKey = like !== undefined && target === topic && draft.key === original.key
  const partition = chosen ?? (isSameKey ? String(like.partition) : '')
  const subjects = useCall('subjectNames', {}).response?.names
  const shared = { topic: target, offersSchema: Array.isArray(subjects) }
  const change = (changes: Partial<RecordDraft>) => setDraft((last) => ({ ...last, ...changes }))
  const send = useAction(async () => {
    setSent(undefined)
    const { last } = await call('writeRecords', {
      topic: target,
      records: [{ text: await lineOf(draft, target, partition) }],
      keepsPartitions: true,
      keepsTimestamps: false,
      onlyChecks: false,
    })
    if (last !== null) setSent({ topic: target, ...last })
  })
  return (
    <Dialog title={like ? 'Send the record again' : 'Produce a record'} onClose={onClose}>
      <Form submit="Send" action={send}>
        <Destination
          topic={typed}
          partition={partition}
          onTopic={setTyped}
          onPartition={setChosen}
        />
        <PartInput
          {...shared}
          label="Key"
          decoder={decoders.key}
          draft={draft.key}
          onChange={(key) => change({ key })}
        />
        <PartInput
          {...shared}
          label="Value"
          decoder={decoders.value}
          rows={7}
          draft={draft.value}
          onChange={(value) => change({ value })}
        />
        <datalist id="topics-subjects">
          {subjects?.map((subject) => (
            <option key={subject} value={subject} />
          ))}
        </datalist>
        <HeaderInputs headers={draft.headers} onChange={(headers) => change({ headers })} />
        {sent && (
          <Notice tone="good">
            <p>
              The record is in {sent.topic}, at{' '}
              <a
                href={href(['topics', sent.topic], { record: positionKey(sent) })}
                onClick={onClose}
              >
                partition {sent.partition}, offset {sent.offset}
              </a>
              .
            </p>
          </Notice>
        )}
      </Form>
    </Dialog>
  )
}
