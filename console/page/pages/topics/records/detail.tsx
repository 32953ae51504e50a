import { useEffect, useRef, useState } from 'preact/hooks'
import type { DecoderName, Decoders } from '../../../../../runtime/client/filter/decoders.ts'
import type {
  RecordPosition,
  SchemaTag,
  TxnOutcome,
  WholeRecord,
} from '../../../../model/records.ts'
import { href, setQuery } from '../../../browser/route.ts'
import { CopyButton } from '../../../components/copy.tsx'
import { Badge, Button, Card, Loaded, type Tone } from '../../../components/parts.tsx'
import { count, sentence } from '../../../data/format.ts'
import { useCall } from '../../../data/use-call.ts'
import { positionKey } from './address.ts'
import { dateTime, fieldDraftOf } from './content.ts'
import { SendRecord } from './send.tsx'
import { ContentViewer } from './viewer.tsx'

const HEADERS_SHOWN = 100

const outcomes: Record<TxnOutcome, [Tone, string]> = {
  committed: ['good', 'All consumers get this record.'],
  aborted: ['bad', 'Consumers with read_committed skip this record.'],
  open: ['pending', 'Consumers with read_committed wait until it ends.'],
  ended: ['neutral', 'Its marker lies too far ahead to tell how it ended.'],
}

export function TransactionBadge({
  record,
}: {
  record: Pick<WholeRecord, 'outcome' | 'isMarker'>
}) {
  const { outcome, isMarker } = record
  if (isMarker) return <Badge>{outcome === 'aborted' ? 'abort' : 'commit'} marker</Badge>
  if (outcome === null) return <span class="muted">committed</span>
  return <Badge tone={outcomes[outcome][0]}>{outcome}</Badge>
}

function Facts({ record }: { record: WholeRecord }) {
  const { timestamp, outcome, isMarker, producerId, producerEpoch } = record
  return (
    <dl class="topics-facts">
      <dt>Transaction</dt>
      <dd>
        {outcome === null ? 'none' : <TransactionBadge record={record} />}{' '}
        {outcome !== null && !isMarker && outcomes[outcome][1]}
      </dd>
      <dt>{record.timestampType}</dt>
      <dd>
        {dateTime(timestamp)} <span class="muted">{timestamp}</span>
      </dd>
      <dt>Producer id</dt>
      <dd>{producerId < 0 ? 'none' : `${producerId}, epoch ${producerEpoch}`}</dd>
      <dt>Compression</dt>
      <dd>{record.compression}</dd>
      <dt>Leader epoch</dt>
      <dd>{record.leaderEpoch}</dd>
    </dl>
  )
}

function HeaderValue({ base64 }: { base64: string | null }) {
  const { form, text } = fieldDraftOf(base64)
  if (text === '') return <i class="muted">{form === 'null' ? 'null' : 'empty'}</i>
  return (
    <code>
      {form === 'hex' && <span class="topics-tag">hex</span>}
      <span>{text}</span>
    </code>
  )
}

function Headers({ headers }: Pick<WholeRecord, 'headers'>) {
  const [limit, setLimit] = useState(HEADERS_SHOWN)
  return (
    <div class="stack topics-part">
      <div class="row">
        <h3>Headers</h3>
        <span class="muted">{headers.length === 0 ? 'none' : count(headers.length)}</span>
      </div>
      {headers.length > 0 && (
        <dl class="topics-facts">
          {headers.slice(0, limit).map(({ name, value }) => [
            <dt class="mono">{name}</dt>,
            <dd>
              <HeaderValue base64={value} />
            </dd>,
          ])}
        </dl>
      )}
      {headers.length > limit && (
        <Button isSmall onClick={() => setLimit(limit * 10)}>
          Show more headers
        </Button>
      )}
    </div>
  )
}

const Origin = ({ format, id, place }: SchemaTag) => (
  <p class="muted topics-origin">
    {format}
    {place && (
      <>
        ,{' '}
        <a href={href(['schemas', place.subject], { version: place.version })}>
          {place.subject}, version {place.version}
        </a>
      </>
    )}
    {id !== null && `, id ${id}`}
  </p>
)

type PartProps = { topic: string; record: WholeRecord; part: 'key' | 'value'; decoder: DecoderName }

function Part({ topic, record, part, decoder }: PartProps) {
  const title = part === 'key' ? 'Key' : 'Value'
  const base64 = record[part]
  const { mark, json, problem } = record.bySchema[part] ?? {}
  if (base64 !== null && (base64 !== '' || mark)) {
    const decoded = json ?? record.decoded?.[part]
    return (
      <ContentViewer
        key={decoder}
        title={title}
        base64={base64}
        fileName={`${topic}-${positionKey(record)}.${part}`}
        decoded={decoded}
        decoder={decoded ? 'schema' : decoder}
      >
        {mark && <Origin {...mark} />}
        {problem && (
          <p class="muted topics-origin">
            {sentence(
              `It ${decoder === 'auto' ? 'seems to name a schema, but ' : ''}was not decoded: ${problem}`,
            )}
          </p>
        )}
      </ContentViewer>
    )
  }
  return (
    <div class="row">
      <h3>{title}</h3>
      <i class="muted">{base64 === '' ? 'empty' : part === 'key' ? 'null' : 'null (tombstone)'}</i>
    </div>
  )
}

type Props = { topic: string; place: RecordPosition; decoders: Decoders }

export function RecordDetail({ topic, place, decoders }: Props) {
  const query = useCall('readRecord', { topic, ...place, decoders })
  const [isSending, setSending] = useState(false)
  const panel = useRef<HTMLDivElement>(null)
  const record = query.response
  // On a narrow screen, the record is below the list.
  useEffect(() => void panel.current?.scrollIntoView({ block: 'nearest' }), [record === undefined])
  useEffect(() => {
    const timer = record?.outcome === 'open' ? setTimeout(query.again, 2_000) : undefined
    return () => clearTimeout(timer)
  }, [record])
  const actions = (
    <>
      {record?.isMarker === false && (
        <CopyButton label="the record as JSON" text={() => record.line} />
      )}
      {record?.decoded === null && (
        <Button isSmall onClick={() => setSending(true)}>
          Send again
        </Button>
      )}
      <Button isSmall aria-label="Close the record" onClick={() => setQuery({ record: undefined })}>
        Close
      </Button>
    </>
  )
  return (
    <div ref={panel} class="topics-detail">
      <Card title={`Partition ${place.partition}, offset ${place.offset}`} actions={actions}>
        <Loaded asked={query}>
          {(known) => (
            <div class="stack">
              <Facts record={known} />
              <Part topic={topic} record={known} part="key" decoder={decoders.key} />
              <Part topic={topic} record={known} part="value" decoder={decoders.value} />
              <Headers headers={known.headers} />
            </div>
          )}
        </Loaded>
      </Card>
      {isSending && <SendRecord topic={topic} like={record} onClose={() => setSending(false)} />}
    </div>
  )
}
