/** The records of a topic: the search, its results, and the chosen record beside them. */
import { useState } from 'preact/hooks'
import type { DecoderName } from '../../../../../runtime/client/filter/decoders.ts'
import { decoderTitles } from '../../../../../runtime/client/filter/decoders.ts'
import type {
  FieldValues,
  ListedRecord,
  Preview,
  RecordSearch,
  SchemaTag,
} from '../../../../model/records.ts'
import { parameter, setQuery } from '../../../browser/route.ts'
import { Badge, Button, Card, Notice, Problem } from '../../../components/parts.tsx'
import { type Column, numeric, Table } from '../../../components/table.tsx'
import { bytes, count, counted, NOTHING, sentence } from '../../../data/format.ts'
import { positionInAddress, positionKey, searchInAddress } from './address.ts'
import { dateTime } from './content.ts'
import { RecordDetail, TransactionBadge } from './detail.tsx'
import { ExportRecords } from './export.tsx'
import { FilterBar } from './filter-bar.tsx'
import { columnTitle, type RecordLayout, useLayout } from './layout.ts'
import { LayoutBar } from './layout-bar.tsx'
import { type Marks, MarksNotice, markLabel, marksInAddress, useMarked } from './marks.tsx'
import { type Searching, useSearch } from './searching.ts'

function Mark({ format, id, place }: SchemaTag) {
  const words = [place && `v${place.version}`, id !== null && `id ${id}`].filter(Boolean)
  return (
    <span class="topics-tag topics-mark" title={place ? `${place.subject} (${format})` : format}>
      {words.join(' · ') || format}
    </span>
  )
}

type CellProps = { preview: Preview; decoder: DecoderName; ifNull: string }

function Cell({ preview, decoder, ifNull }: CellProps) {
  if (preview === null) return <i class="muted">{ifNull}</i>
  const { text, isBinary, isCut, mark, guess, problem } = preview
  const shown = isBinary ? text.replace(/..(?=.)/g, '$& ') : text
  return (
    <>
      <code>
        {problem && (
          <span class="topics-tag is-bad" title={sentence(problem)}>
            {decoder === 'schema' ? 'not decoded' : `not ${decoderTitles[decoder]}`}
          </span>
        )}
        {mark && <Mark {...mark} />}
        {guess && <span class="topics-tag">{decoderTitles[guess]}</span>}
        {isBinary && <span class="topics-tag">hex</span>}
        <span>{isCut ? `${shown}…` : shown}</span>
      </code>
      {text === '' && <i class="muted">empty</i>}
    </>
  )
}

function FieldCell({ values = [] }: { values: FieldValues | undefined }) {
  if (values === null) return <i class="muted">too large</i>
  if (values.length === 0) return <span class="muted">{NOTHING}</span>
  return values.map((value, at) => [
    at > 0 && ', ',
    value ? <code>{value}</code> : <i class="muted">{value === null ? 'null' : 'empty'}</i>,
  ])
}

/** The date is hidden where the list is narrow. */
function Time({ ms }: { ms: number }) {
  const text = dateTime(ms)
  const at = Math.max(0, text.indexOf(' '))
  return (
    <span class="muted">
      <span class="topics-date">{text.slice(0, at)}</span>
      {text.slice(at)}
    </span>
  )
}

function Status({ record, label }: { record: ListedRecord; label: string | undefined }) {
  return (
    <>
      {label && <Badge tone="bad">{label}</Badge>} <TransactionBadge record={record} />
    </>
  )
}

const columnsOf = (
  { decoders, columns }: RecordLayout,
  marks: Marks | undefined,
): Column<ListedRecord>[] => [
  { title: 'Time', cell: ({ timestamp }) => <Time ms={timestamp} /> },
  numeric('Partition', ({ partition }) => partition),
  numeric('Offset', ({ offset }) => offset),
  {
    title: 'Status',
    cell: (record) => <Status record={record} label={markLabel(marks, record)} />,
  },
  { title: 'Key', cell: ({ key }) => <Cell preview={key} decoder={decoders.key} ifNull="null" /> },
  ...columns.map((column, at) => ({
    title: columnTitle(column),
    cell: ({ fields }: ListedRecord) => <FieldCell values={fields[at]} />,
  })),
  {
    title: 'Value',
    cell: ({ value }) => (
      <Cell preview={value} decoder={decoders.value} ifNull="null (tombstone)" />
    ),
  },
  numeric('Size', ({ value }) => value && bytes(value.bytes)),
]

function Progress({ searching, search }: { searching: Searching; search: RecordSearch }) {
  const { records, rest, offsets, offsetsLeft, bytes: read } = searching.results.value
  const phase = searching.phase.value
  const isComplete = rest?.length === 0
  const further = search.order === 'newest' ? 'Load older records' : 'Load newer records'
  const ending = {
    searching: 'Searching…',
    spent: 'The search has used its budget.',
    cancelled: 'The search was stopped.',
    resting: '',
  }[phase]
  function more(): void {
    // The tail would drop the older pages as soon as many records arrive.
    if (rest !== undefined) setQuery({ paused: 1 })
    searching.more()
  }
  return (
    <div class="row topics-foot">
      <progress
        aria-label="Offsets searched"
        max={offsets || 1}
        value={isComplete ? offsets || 1 : offsets - offsetsLeft}
      />
      <span class="muted">
        {counted(records.length, 'record')} from {count(offsets - offsetsLeft)} of{' '}
        {counted(offsets, 'offset')}, {bytes(read)} read. {ending}
      </span>
      {!isComplete && (
        <Button isSmall onClick={phase === 'searching' ? searching.cancel : more}>
          {phase === 'searching' ? 'Cancel' : phase === 'resting' ? further : 'Continue'}
        </Button>
      )}
    </div>
  )
}

function emptyText({ results, phase }: Searching, { filters }: RecordSearch): string {
  if (phase.value === 'searching') return 'Searching…'
  if (results.value.rest?.length !== 0) return 'No record was found so far.'
  return filters.length > 0 || results.value.offsets > 0
    ? 'No record passes the filters.'
    : 'This topic has no records. Produce one here or with your client.'
}

export function Records({ topic, isInternal }: { topic: string; isInternal: boolean }) {
  const layout = useLayout(topic)
  const search = { ...searchInAddress(topic), ...layout }
  const marks = marksInAddress()
  // The tail would push the marked records out of sight, and finally out of the list.
  const canTail = search.order === 'newest' && marks === undefined
  const isTailing = canTail && parameter('paused') === ''
  const searching = useSearch(search, isTailing)
  const [isExporting, setExporting] = useState(false)
  const { records, warnings } = searching.results.value
  const position = positionInAddress()
  const revealedKey = useMarked(marks, searching)
  const actions = (
    <>
      {canTail && (
        <Button isSmall onClick={() => setQuery({ paused: isTailing ? 1 : undefined })}>
          {isTailing ? 'Pause' : 'Resume'}
        </Button>
      )}
      <Button isSmall onClick={searching.restart}>
        Refresh
      </Button>
      <Button isSmall onClick={() => setExporting(true)}>
        Export
      </Button>
    </>
  )
  const hint = isTailing && <span class="topics-live">New records appear as they arrive.</span>
  return (
    <div
      class={`stack topics-records ${position ? 'has-detail' : ''} ${isInternal ? 'is-decoded' : ''}`}
    >
      <Card title="Records" hint={hint} actions={actions} isFlush>
        <FilterBar />
        <LayoutBar topic={topic} layout={layout} records={records} isInternal={isInternal} />
        <div class="topics-notices">
          {marks && <MarksNotice marks={marks} searching={searching} />}
          <Problem error={searching.error.value} />
          {warnings.map((warning) => (
            <Notice key={warning} tone="pending">
              {warning}
            </Notice>
          ))}
        </div>
        <Table
          label="Records"
          columns={columnsOf(layout, marks)}
          rows={records}
          keyOf={positionKey}
          visibleRows={14}
          selectedKey={position && positionKey(position)}
          isMarked={(record) => markLabel(marks, record) !== undefined}
          revealedKey={revealedKey}
          onSelect={(record) => setQuery({ record: positionKey(record) })}
          empty={emptyText(searching, search)}
        />
        <Progress searching={searching} search={search} />
      </Card>
      {position && (
        <RecordDetail
          key={positionKey(position)}
          topic={topic}
          place={position}
          decoders={layout.decoders}
        />
      )}
      {isExporting && <ExportRecords search={search} onClose={() => setExporting(false)} />}
    </div>
  )
}
