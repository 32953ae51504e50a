/** A key or value that the user writes as JSON, and that the server encodes by a subject. */

import type { DecoderName } from '../../../../../runtime/client/filter/decoders.ts'
import { indentedText } from '../../../../model/json-text.ts'
import type { WholeRecord } from '../../../../model/records.ts'
import { LabelledField } from '../../../components/parts.tsx'
import { call } from '../../../data/source.ts'
import { base64Of, type FieldDraft, fieldDraftOf, type SchemaChoice } from './content.ts'

type Part = 'key' | 'value'

/** A decoded record is edited as JSON, unless its schema id is in a header, which needs the same bytes. */
export function draftLikePart(record: WholeRecord, part: Part, decoder: DecoderName): FieldDraft {
  const { mark, json } = record.bySchema[part] ?? {}
  const hasHeader = record.headers.some(({ name }) => name === `__${part}_schema_id`)
  if (!mark?.place || json === undefined || hasHeader) {
    return fieldDraftOf(record[part], mark ? undefined : decoder)
  }
  const text = indentedText(json)
  const encoding = {
    subject: mark.place.subject,
    version: String(mark.place.version),
    message: mark.message ?? '',
  }
  return { form: 'schema', text, encoding, unedited: record[part] }
}

/** @param part - `key`, `value`, or a header with its name */
export async function encodeDraft(
  draft: FieldDraft,
  part: string,
  topic: string,
): Promise<string | null> {
  const { form, text: json, encoding = {}, unedited } = draft
  if (unedited) return unedited
  if (form !== 'schema') return base64Of(form, json, `The ${part}`)
  const subject = encoding.subject?.trim() || `${topic}-${part}`
  const version = encoding.version ? Number(encoding.version) : undefined
  const message = encoding.message?.trim() || undefined
  const { base64 } = await call('encodeJson', { subject, version, message, json }).catch(
    (why: Error) => {
      throw new Error(`The ${part} cannot be encoded by ${subject}: ${why.message}`)
    },
  )
  return base64
}

type Props = {
  part: Part
  topic: string
  encoding: SchemaChoice
  onChange(encoding: SchemaChoice): void
}

export function EncodingInputs({ part, topic, encoding, onChange }: Props) {
  const bound = (name: keyof SchemaChoice) => ({
    value: encoding[name] ?? '',
    onInput: ({ currentTarget }: { currentTarget: HTMLInputElement }) =>
      onChange({ ...encoding, [name]: currentTarget.value }),
  })
  return (
    <div class="topics-encoding">
      <LabelledField label={`Subject of the ${part}`}>
        <input list="topics-subjects" placeholder={`${topic}-${part}`} {...bound('subject')} />
      </LabelledField>
      <LabelledField label="Version">
        <input type="number" min={1} placeholder="latest" {...bound('version')} />
      </LabelledField>
      <LabelledField label="Protobuf message">
        <input placeholder="the first" {...bound('message')} />
      </LabelledField>
    </div>
  )
}
