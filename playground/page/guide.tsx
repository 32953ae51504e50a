/** The sentence of the lesson's present step, and the choice of a lesson. */
import { Button } from '../../console/page/components/parts.tsx'
import { LESSONS, type LessonView } from '../model/exchange.ts'
import { isMoving, lesson, replayEndMs, send, state } from './connection.ts'
import { open, openFreePlay, openQuery } from './opening.ts'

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

function wordsOf(current: LessonView | undefined): [title: string, text: string] {
  if (current !== undefined) {
    const { lesson: index, text } = current
    return [`Lesson ${index + 1} of ${LESSONS.length}: ${LESSONS[index]}`, text]
  }
  if (state.value === 'starting') return ['Starting', '']
  if (state.value === 'over') return ['No cluster runs', '']
  if (replayEndMs.value === undefined && state.value !== 'playing')
    return [
      'Free play',
      'The time stands still. You can change the cluster, and “Play” or “Next message” shows what follows.',
    ]
  return replayEndMs.value === undefined
    ? [
        'Free play',
        'The cluster is yours: kill a node, cut a link, or add a client below. “Share” makes a link that replays all of it.',
      ]
    : [
        'Replay',
        'This is a replay. If you do something to the cluster, the run goes your way from there.',
      ]
}

export function Guide() {
  const current = lesson.value
  const [label, onClick] = current ? nextOf(current) : []
  const [title, text] = wordsOf(current)
  // An action of the visitor's own ends a lesson, and so does a replay.
  const hasLeftLesson =
    !current && state.value !== 'starting' && openQuery.value.lesson !== undefined
  return (
    <section class={`card play-guide ${current?.isOver ? 'over' : ''}`} aria-label="Guide">
      <div>
        <span class="caption">
          {title}
          {current?.isOver && ' · Result'}
        </span>
        <p aria-live="polite">{text}</p>
      </div>
      {current?.isOver && (
        <Button onClick={() => open({ lesson: current.lesson + 1 })}>Again</Button>
      )}
      {hasLeftLesson && (
        <Button onClick={() => open(openQuery.value)}>Begin the lesson again</Button>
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
