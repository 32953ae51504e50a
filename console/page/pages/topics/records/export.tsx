/** Saves the records that pass the filters, as `samsa consume --json` prints them. */
import type { RecordSearch, Remainder } from '../../../../model/records.ts'
import { download } from '../../../components/forms.tsx'
import { Dialog, LabelledField } from '../../../components/parts.tsx'
import { bytes, counted } from '../../../data/format.ts'
import { call } from '../../../data/source.ts'
import { type FormJob, JobForm } from './job.tsx'

const RECORDS_AT_ONCE = 10_000
/** The browser holds the file until it is complete. */
const FILE_BYTES_MAX = 500_000_000

async function exportAll(
  search: RecordSearch,
  { field, isStopped, report }: FormJob,
): Promise<string> {
  const wanted = Number(field('newest') || Number.POSITIVE_INFINITY)
  const order = field('newest') === '' ? 'oldest' : 'newest'
  const parts: Blob[] = []
  const warnings = new Set<string>()
  let rest: Remainder[] | undefined
  let [records, size, total] = [0, 0, 0]
  while (rest?.length !== 0 && records < wanted && size < FILE_BYTES_MAX) {
    const limit = Math.min(RECORDS_AT_ONCE, wanted - records)
    const slice = await call('exportRecords', { ...search, order, rest, limit })
    if (isStopped()) return 'The export was stopped, and no file was saved.'
    // A file always has the oldest record first, so that an import keeps the order.
    const lines = (order === 'oldest' ? slice.found : slice.found.reverse()).map(
      (line) => `${line}\n`,
    )
    const part = new Blob(lines)
    parts.splice(order === 'oldest' ? parts.length : 0, 0, part)
    for (const warning of slice.warnings) warnings.add(warning)
    rest = slice.rest
    records += lines.length
    size += part.size
    total ||= slice.offsetsBefore
    const text = `${counted(records, 'record')}, ${bytes(size)}`
    report({ text, done: total - slice.offsetsLeft, total })
  }
  if (rest?.length !== 0 && records < wanted) {
    warnings.add(`A file ends at ${bytes(FILE_BYTES_MAX)}; use samsa consume --json for more.`)
  }
  if (records > 0) download(`${search.topic}.jsonl`, parts)
  return [`Exported ${counted(records, 'record')}.`, ...warnings].slice(0, 10).join(' ')
}

export const ExportRecords = ({ search, onClose }: { search: RecordSearch; onClose(): void }) => (
  <Dialog title="Export records" onClose={onClose}>
    <JobForm submit="Save the file" work={(job) => exportAll(search, job)}>
      <p>
        The file gets{' '}
        {search.filters.length > 0 ? 'the records that pass the filters' : 'all records'},{' '}
        {search.hidesAborted ? 'without' : 'including'} aborted ones, as lines of JSON. Only
        committed ones are written by Import and <code>samsa produce --from-json</code>.
      </p>
      <LabelledField label="Only the newest records">
        <input name="newest" type="number" min={1} placeholder="all" autofocus />
      </LabelledField>
    </JobForm>
  </Dialog>
)
