/** Plays one lesson at a time on an embedded cluster. */
import type { LessonName, LessonProgress, LessonStep } from '../../console/model/faults.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { election } from './election.ts'
import { hostLesson } from './host.ts'
import { isr } from './isr.ts'
import { createStage, type Lesson, type Stage, type StagePorts } from './stage.ts'
import { zombie } from './zombie.ts'

const lessons: Record<LessonName, Lesson> = { election, isr, zombie }

function host(lesson: Lesson, stage: Stage, { codeOf, kit }: StagePorts) {
  const steps = lesson.play(stage)
  /** The replicas as the last step leaves them. The topic is deleted right afterwards. */
  let result: LessonProgress['replicas'] | undefined
  async function takeStep(): Promise<LessonStep> {
    const { done, value } = await steps.next()
    if (done) {
      result = stage.partition.replicas()
      return { text: value }
    }
    const { text, button, waiting } = value
    const code = value.code.map((each) => (typeof each === 'string' ? each : codeOf(each)))
    return { text, next: { button, waiting, code } }
  }
  // Only a bug can end the chart, and no node is to blame for it.
  const halt = (why: unknown): never => {
    throw why
  }
  const work = { takeStep, interrupt: stage.leave, restore: stage.restore }
  const replicas = () => result ?? stage.partition.replicas()
  return { ...hostLesson({ clock: kit.world.clock, halt }, work), replicas }
}

function checkCluster({ needs }: Lesson, { nodes, endings }: StagePorts): void {
  if (endings().length > 0) {
    throw new UserError(
      'a lesson needs a whole cluster; first start or thaw all nodes, and heal the network and the disks',
    )
  }
  const has = {
    voters: nodes().filter(({ controller }) => controller !== undefined).length,
    brokers: nodes().filter(({ broker }) => broker !== undefined).length,
  }
  for (const [role, option] of [
    ['brokers', 'brokers'],
    ['voters', 'controllers'],
  ] as const) {
    if (has[role] >= needs[role]) continue
    throw new UserError(
      `this lesson needs ${needs[role]} ${option}, but the cluster has ${has[role]}; start one with --${option} ${needs[role]}`,
    )
  }
}

export function createLessons(ports: StagePorts) {
  type Current = { run: number; name: LessonName; stage: Stage } & ReturnType<typeof host>
  let current: Current | undefined
  const closed = new AbortController()

  async function end(): Promise<void> {
    if (current?.actor.getSnapshot().status !== 'active') return
    current.actor.send({ type: 'abandon' })
    await current.ended
  }

  void ports.kit.closed.then(() => {
    closed.abort()
    return end()
  })

  return {
    end,
    begin(name: LessonName): void {
      if (current?.actor.getSnapshot().status === 'active') {
        throw new UserError('a lesson is under way; end it first')
      }
      checkCluster(lessons[name], ports)
      // The offset makes the name one that no earlier lesson has used.
      const stage = createStage(ports, `lesson-${name}-${ports.kit.image()?.offset}`, closed.signal)
      current = { run: (current?.run ?? 0) + 1, name, stage, ...host(lessons[name], stage, ports) }
    },
    continue(step: number): void {
      if (!current?.actor.getSnapshot().matches('ready') || current.steps.length !== step + 1) {
        throw new UserError('the lesson is not at this step; another page may have continued it')
      }
      current.actor.send({ type: 'continue' })
    },
    progress(): LessonProgress | undefined {
      if (current === undefined) return undefined
      const { run, name, stage, actor, steps, replicas } = current
      const { value, context } = actor.getSnapshot()
      const state = typeof value === 'string' ? value : 'restoring'
      return {
        run,
        name,
        state,
        steps: [...steps],
        ...context,
        topic: stage.topic,
        replicas: replicas(),
      }
    },
  }
}
