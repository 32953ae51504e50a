/** The calls that search, read and write records. The brokers authorize the user. */
import * as v from 'valibot'
import { recordsBody } from '../../../http/budget.ts'
import { decoderNames } from '../../../runtime/client/filter/decoders.ts'
import {
  type FilterField,
  operatorsOf,
  textOperators,
} from '../../../runtime/client/filter/filters.ts'
import { flag, list, name, oneOf, options, ruled, text, whole } from '../../../util/shape.ts'
import { UserError } from '../../../util/user-error.ts'
import type { CallContext, CallTable } from '../../context/call.ts'
import { COLUMNS_MAX, FILTERS_MAX, filtersFor, type RecordCalls } from '../../model/records.ts'
import { searchSlice } from './search.ts'
import * as views from './views.ts'
import { writeRecords } from './writing.ts'

const FOUND_MAX = 2_000
const EXPORTED_MAX = 10_000
/** The rest of a search has an entry for each partition. */
const searchBody = { bytes: 2 * 1024 * 1024, values: 150_000 }

const offset = () => whole(0, Number.MAX_SAFE_INTEGER)

const filter = () =>
  options({
    field: oneOf('field', Object.keys(operatorsOf) as FilterField[]),
    name: v.optional(text()),
    operator: oneOf('operator', textOperators),
    value: text(),
  })

const remainder = () =>
  options({
    partition: whole(),
    from: offset(),
    to: offset(),
    timestamp: v.optional(v.number()),
    step: v.optional(whole(1, Number.MAX_SAFE_INTEGER)),
  })

function decoders() {
  const decoder = oneOf('decoder', decoderNames)
  return v.optional(options({ key: decoder, value: decoder }))
}

const columns = () =>
  ruled(
    list(options({ part: oneOf('part', ['key', 'value']), path: text() }), 'a list of columns'),
    ({ length }) =>
      length > COLUMNS_MAX ? `a list has ${COLUMNS_MAX} columns at most` : undefined,
  )

const search = (limit: number) =>
  options({
    topic: name('topic'),
    order: oneOf('order', ['newest', 'oldest']),
    filters: ruled(list(filter(), 'a list of filters'), ({ length }) =>
      length > FILTERS_MAX ? `a search takes ${FILTERS_MAX} filters at most` : undefined,
    ),
    showsMarkers: flag(),
    hidesAborted: flag(),
    decoders: decoders(),
    columns: v.optional(columns()),
    limit: whole(1, limit),
    rest: v.optional(list(remainder(), 'the rest of a search')),
    after: v.optional(list(options({ partition: whole(), offset: offset() }), 'a list of offsets')),
  })

async function readRecord(context: CallContext, position: RecordCalls['readRecord']['input']) {
  const { topic, partition, offset, decoders } = position
  const filters = filtersFor(position)
  const only = { topic, filters, decoders, showsMarkers: true, hidesAborted: false, limit: 1 }
  const { found, warnings } = await searchSlice(context, { ...only, order: 'oldest' }, (match) =>
    views.wholeRecord(topic, match),
  )
  if (found[0] !== undefined) return found[0]
  throw new UserError(
    warnings[0] ??
      `${topic}-${partition} has no record at offset ${offset}. Retention or compaction may have removed it.`,
  )
}

export const recordCalls: CallTable = {
  searchRecords: {
    needs: [],
    holdsRecords: true,
    input: () => search(FOUND_MAX),
    budget: searchBody,
    run: (context, input) =>
      searchSlice(context, input, (match) => views.listedRecord(match, input.columns)),
  },
  exportRecords: {
    needs: [],
    holdsRecords: true,
    input: () => search(EXPORTED_MAX),
    budget: searchBody,
    // A marker would come back as an ordinary record when the file is imported.
    run: (context, input) =>
      searchSlice(context, { ...input, showsMarkers: false }, (match) =>
        views.exported(input.topic, match),
      ),
  },
  readRecord: {
    needs: [],
    holdsRecords: true,
    input: () =>
      options({ topic: name('topic'), partition: whole(), offset: offset(), decoders: decoders() }),
    run: readRecord,
  },
  writeRecords: {
    needs: [],
    input: () =>
      options({
        topic: name('topic'),
        records: list(options({ text: text(), line: v.optional(whole(1)) }), 'a list of records'),
        keepsPartitions: flag(),
        keepsTimestamps: flag(),
        onlyChecks: flag(),
      }),
    budget: { ...recordsBody, values: 10_000 },
    run: async (context, input) => ({ last: await writeRecords(context, input) }),
  },
}
