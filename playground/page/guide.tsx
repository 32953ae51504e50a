/** The sentence of the lesson's present step, and the choice of a lesson. */
import { Button } from '../../console/page/components/parts.tsx'
import { LESSONS, type LessonView } from '../model/exchange.ts'
import { isMoving, lesson, replayEndMs, send, state } from './connection.ts'
import { open, openFreePlay } from './opening.ts'

const FREE = 'free'

export const LessonChoice = () => (
  <select
    aria-label="Lesson"
    value={lesson.value ? lesson.value.lesson + 1 : ''}
    onChange={({ currentTarget: { value } }) =>
      value === FREE ? openFreePlay() : open({ lesson: Number(value) })
    }
  >
    <option value="" hidden>
      Choose a lesson
    </option>
    {LESSONS.map((title, index) => (
      <option key={title} value={index + 1}>
        {index + 1}. {title}
      </option>
    ))}
    <option value={FREE}>Free play, with a new cluster</option>
  </select>
)

/** The label and the effect of the one button that leads through the tour. */
function nextOf({ lesson: index, step, button, isOver }: LessonView): [string, (() => void)?] {
  if (button !== undefined) return [button, () => send({ type: 'continue', step })]
  if (!isOver) return isMoving.value ? ['Watch…'] : ['Go on', () => send({ type: 'play' })]
  const title = LESSONS[index + 1]
  return title
    ? [`Next: ${title}`, () => open({ lesson: index + 2 })]
    : ['Play freely', openFreePlay]
}

function textWithoutLesson(): string {
  if (state.value === 'starting' || state.value === 'over') return ''
  return replayEndMs.value === undefined
    ? 'The cluster is yours: kill a node, cut a link, or add a client below. “Share” makes a link that replays all of it.'
    : 'This is a replay. If you do something to the cluster, the run goes your way from there.'
}

export function Guide() {
  const current = lesson.value
  const [label, onClick] = current ? nextOf(current) : []
  const title = current
    ? `Lesson ${current.lesson + 1} of ${LESSONS.length}: ${LESSONS[current.lesson]}`
    : replayEndMs.value === undefined
      ? 'Free play'
      : 'Replay'
  return (
    <section class={`card play-guide ${current?.isOver ? 'over' : ''}`} aria-label="Guide">
      <div>
        <span class="caption">
          {title}
          {current?.isOver && ' · Result'}
        </span>
        <p aria-live="polite">{current?.text ?? textWithoutLesson()}</p>
      </div>
      {current?.isOver && (
        <Button onClick={() => open({ lesson: current.lesson + 1 })}>Again</Button>
      )}
      {label && (
        // A disabled button would lose the focus, and the keyboard would have to find it again.
        <Button key="next" kind="primary" aria-disabled={onClick === undefined} onClick={onClick}>
          {label}
        </Button>
      )}
    </section>
  )
}
