/** Chooses the faults for the places of a run, with the likely ones first. */
import { grouped } from '../../../actors/common/lists.ts'
import { noSuch } from '../../../runtime/config/shape.ts'
import { UserError } from '../../../runtime/system/user-error.ts'
import { type Place, type PlaceApi, placeApis } from '../run/journal.ts'
import { type FaultName, faultKinds } from './faults.ts'

export type Planned = { id: string; name: FaultName; place: Place }
type Row = readonly [FaultName, PlaceApi]

/** These find the common mistakes. Each goes to the middle, the first and the last request of its kind. */
const likely: readonly Row[] = [
  ['kill-before', 'Produce'],
  ['kill-before', 'OffsetCommit'],
  ['kill-after', 'OffsetCommit'],
  ['lost-answer', 'Produce'],
  ['error', 'Produce'],
  ['final-error', 'Produce'],
  ['kill-leader', 'Produce'],
  ['sigterm', 'Produce'],
  ['kill-before', 'EndTxn'],
  ['kill-after', 'EndTxn'],
  ['kill-before', 'ShareAcknowledge'],
  ['kill-after', 'ShareAcknowledge'],
]

/** Each goes to the middle request of its kind. */
const others: readonly Row[] = [
  ['zombie', 'Produce'],
  ['kill-after', 'Produce'],
  ['second-instance', 'Produce'],
  ['zombie', 'Fetch'],
  ['lost-answer', 'EndTxn'],
  ['kill-after', 'TxnOffsetCommit'],
  ['late-answer', 'Produce'],
  ['lost-answer', 'OffsetCommit'],
  ['second-instance', 'OffsetCommit'],
  ['sigterm', 'OffsetCommit'],
  ['kill-before', 'Fetch'],
  ['lost-answer', 'Fetch'],
  ['error', 'Fetch'],
  ['error', 'OffsetCommit'],
]

/** Some clients need half a minute to recover from these. */
const slow: readonly Row[] = [
  ['error', 'EndTxn'],
  ['move-coordinator', 'OffsetCommit'],
  ['move-coordinator', 'TxnOffsetCommit'],
]

/** The application ends by itself after the others, which takes seconds. The first request would show nothing new. */
const isQuick = ([name]: Row): boolean => name !== 'final-error' && name !== 'sigterm'

const planned = (name: FaultName, place: Place): Planned => ({
  id: `${name}:${place.api}:${place.nth}`,
  name,
  place,
})

export function plan(places: readonly Place[]): Planned[] {
  // Writes to different topics come from different lines of the application.
  const alike = [
    ...grouped(
      places,
      ({ api, topics }) => `${api} ${api === 'Produce' && topics.toSorted()}`,
    ).values(),
  ]
  const round = (rows: readonly Row[], share: number) =>
    rows.flatMap(([name, api]) =>
      alike.flatMap((same) => {
        const place = same[Math.floor(share * (same.length - 1))]
        return place?.api === api ? planned(name, place) : []
      }),
    )
  const all = [
    round(likely, 0.5),
    round(likely.filter(isQuick), 0),
    round(others, 0.5),
    round(likely, 1),
    round(slow, 0.5),
  ].flat()
  return [...new Map(all.map((each) => [each.id, each])).values()]
}

/** @throws UserError unless the text has the form of a fault's id */
export function parseFault(id: string): { name: FaultName; api: PlaceApi; nth: number } {
  const [, named, called, nth] = /^([^:]+):([^:]+):([1-9]\d{0,8})$/.exec(id) ?? []
  if (nth === undefined)
    throw new UserError(`--replay ${id}: copy it from a finding, such as kill-before:Produce:3`)
  const names = Object.keys(faultKinds) as FaultName[]
  const name = names.find((each) => each === named)
  if (name === undefined) throw new UserError(`--replay ${noSuch(named, 'fault', names)}`)
  const api = placeApis.find((each) => each === called)
  if (api === undefined) throw new UserError(`--replay ${noSuch(called, 'request', placeApis)}`)
  return { name, api, nth: Number(nth) }
}

/** Batches differ from run to run, so a replay may still meet a place that the runs without faults lacked. */
export function replayed(id: string, places: readonly Place[]): Planned {
  const { name, api, nth } = parseFault(id)
  const near = places.findLast((each) => each.api === api && each.nth <= nth)
  if (near === undefined) throw new UserError(`--replay ${id}: the application sends no ${api}`)
  return planned(name, { ...near, nth })
}
