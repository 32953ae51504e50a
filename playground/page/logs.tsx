/** The end of each log on each node, record by record. */

import { Badge, Card } from '../../console/page/components/parts.tsx'
import { toneOf } from '../../console/page/pages/charts/states.ts'
import { type Cell, type LogView, METADATA_LOG, type ReplicaView } from '../model/view.ts'
import { lesson, view } from './connection.ts'
import './logs.css'

/** The names of metadata records are long. */
const METADATA_CELLS = 6
const CELLS = 14
const epochTones = ['follower', 'accent', 'pending', 'leader']

const CellView = ({ cell, isCommitted }: { cell: Cell; isCommitted: boolean }) => (
  <td>
    <span
      class={`play-cell tone-${epochTones[cell.epoch % epochTones.length]} ${isCommitted ? '' : 'open'}`}
      title={`${cell.title}; epoch ${cell.epoch}; ${isCommitted ? 'below' : 'above'} the high watermark`}
    >
      {cell.text.replace('BrokerRegistrationChange', 'BrokerChange')}
    </span>
  </td>
)

function ReplicaRow({ replica, offsets }: { replica: ReplicaView; offsets: number[] }) {
  const { node, role, epoch, isInSync, cells, highWatermark, endOffset } = replica
  const isBehind = endOffset <= (offsets[0] ?? 0) && endOffset > 0
  return (
    <tr>
      <th scope="row">
        <span class="one-row">
          Node {node}
          <Badge tone={toneOf(role)}>{role === 'dead' ? role : `${role}, epoch ${epoch}`}</Badge>
          {!isInSync && <Badge tone="bad">not in ISR</Badge>}
        </span>
      </th>
      {isBehind ? (
        <td colSpan={offsets.length} class="muted">
          ends at offset {endOffset}
        </td>
      ) : (
        offsets.map((offset) => {
          const cell = cells.find((each) => each.offset === offset)
          return cell ? (
            <CellView key={offset} cell={cell} isCommitted={offset < highWatermark} />
          ) : (
            <td key={offset} />
          )
        })
      )}
    </tr>
  )
}

function Log({ log: { topic, partition, replicas } }: { log: LogView }) {
  const isMetadata = topic === METADATA_LOG
  const length = isMetadata ? METADATA_CELLS : CELLS
  const first = Math.max(0, ...replicas.map(({ endOffset }) => endOffset - length))
  const offsets = Array.from({ length }, (_, index) => first + index)
  const name = isMetadata ? 'Metadata log' : `${topic}-${partition}`
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="play-log" aria-label={name} tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th scope="col">{name}</th>
            {offsets.map((offset) => (
              <th key={offset} scope="col">
                {offset}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {replicas.map((replica) => (
            <ReplicaRow key={replica.node} replica={replica} offsets={offsets} />
          ))}
        </tbody>
      </table>
    </section>
  )
}

export function Logs() {
  const [metadata, ...partitions] = view.value?.logs ?? []
  const logs =
    lesson.value?.focus.log === 'metadata' ? [metadata, ...partitions] : [...partitions, metadata]
  return (
    <div class="play-logs">
      <Card
        title="Logs"
        hint="Each epoch has a colour, and records above a node’s high watermark are pale. 2.7 is record 7 of producer-2."
        isFlush
      >
        {logs.map((log) => log && <Log key={`${log.topic} ${log.partition}`} log={log} />)}
      </Card>
    </div>
  )
}
