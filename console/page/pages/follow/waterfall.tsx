/** The steps of a record, each with a bar from the step that it waited for to its own time. */
import type { Journey } from '../../../model/timeline.ts'
import { href } from '../../browser/route.ts'
import { Card, Empty, Notice, Stats } from '../../components/parts.tsx'
import { duration } from '../../data/format.ts'
import { status } from '../../data/source.ts'
import { type FollowStep, followStepsOf, type RecordStage } from './steps.ts'

type Props = {
  journey: Journey
  topic: string
  partition: number
  offset: number
  isOver?: boolean
}

/** Replication takes less than a millisecond and a commit seconds, so the axis is logarithmic. */
const UNIT_MS = 0.1
const stretched = (ms: number) => Math.log10(1 + Math.max(0, ms) / UNIT_MS)
const TICKS_MS = [0, 1, 10, 100, 1_000, 10_000, 100_000]

const exactly = (ms: number) => (ms < 10 ? `${Math.max(0, ms).toFixed(2)} ms` : duration(ms))
const tickText = (ms: number) => (ms === 0 ? '0' : duration(ms))

const milestones: [RecordStage, string][] = [
  ['commit', 'Replicated after'],
  ['answer', 'Acknowledged after'],
  ['deliver', 'Delivered after'],
  ['process', 'Offset committed after'],
]

function Summary({ steps, startAt }: { steps: FollowStep[]; startAt: number }) {
  const stats = milestones.map(([stage, label]) => {
    const step = steps.find((each) => each.stage === stage)
    if (step?.at === undefined)
      return { label, value: step ? 'waiting' : 'never', tone: 'neutral' as const }
    return { label, value: step.tone === 'bad' ? 'failed' : exactly(step.at - startAt) }
  })
  return <Stats stats={stats} />
}

type LineProps = { step: FollowStep; startAt: number; percentOf(at: number): number }

function Line({ step, startAt, percentOf }: LineProps) {
  const { title, sentence, tone, at, after } = step
  const left = percentOf(Math.min(after ?? at ?? 0, at ?? Number.POSITIVE_INFINITY))
  const right = at === undefined ? 100 : percentOf(at)
  return (
    <li class={`follow-step tone-${tone} ${at === undefined ? 'is-waiting' : ''}`}>
      <span class="follow-dot" />
      <div>
        <h3>{title}</h3>
        <p class="muted">{sentence}</p>
      </div>
      <span class="follow-time">{at === undefined ? 'waiting' : exactly(at - startAt)}</span>
      <span class="follow-track">
        {(at ?? after) !== undefined && (
          <span
            class="follow-bar"
            style={{ left: `${left}%`, width: `${right - left}%` }}
            title={at === undefined || after === undefined ? undefined : exactly(at - after)}
          />
        )}
      </span>
    </li>
  )
}

export function Waterfall({ journey, topic, partition, offset, isOver }: Props) {
  const { passages, uncertaintyMs, hasGaps } = journey
  const steps = followStepsOf(passages, offset, status.value)
  if (steps.length === 0) return <Empty>No node has told of the append of this record.</Empty>
  const times = steps.flatMap(({ at }) => at ?? [])
  const startAt = steps[0]?.at ?? 0
  const width = 1.08 * stretched(Math.max(2, ...times.map((at) => at - startAt)))
  const percentOf = (at: number) => (100 * stretched(at - startAt)) / width
  const ticks = TICKS_MS.filter((ms) => percentOf(startAt + ms) < 92)
  return (
    <>
      <Summary steps={steps} startAt={startAt} />
      {hasGaps && (
        <Notice tone="pending">
          Some steps are missing, because a node did not respond or the partition was too busy.
          Follow another record.
        </Notice>
      )}
      {isOver && (
        <Notice>The nodes follow a record for five minutes, and these have passed.</Notice>
      )}
      <Card
        title={`${topic}-${partition}, offset ${offset}`}
        hint={`The time axis is logarithmic.${uncertaintyMs > 0 ? ` The nodes' clocks are matched to ± ${exactly(uncertaintyMs)}.` : ''}`}
        actions={<a href={href(['topics', topic])}>Open the topic</a>}
        isFlush
      >
        <div class="follow-waterfall">
          <div class="follow-axis" aria-hidden="true">
            {ticks.map((ms) => (
              <span key={ms} style={{ left: `${percentOf(startAt + ms)}%` }}>
                {tickText(ms)}
              </span>
            ))}
          </div>
          <ol aria-label="Steps">
            {steps.map((step, index) => (
              <Line key={index} step={step} startAt={startAt} percentOf={percentOf} />
            ))}
          </ol>
        </div>
      </Card>
    </>
  )
}
