/** The calls by which the console's page uses the test kit. */
import type { CallTable } from '../../console/context/call.ts'
import { type Control, IN_FORCE_MAX } from '../../console/model/controls.ts'
import { lessonNames } from '../../console/model/faults.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { millisecondsOf } from '../../util/duration.ts'
import { oneOf, options, whole } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import type { Kit } from '../kit.ts'
import { createLessons } from '../lessons/lessons.ts'
import { apiNames } from '../releases/api-name.ts'
import { codeOf, codeTemplates, controlShape, perform } from './console-controls.ts'
import type { OperationsInForce } from './in-force.ts'
import { lifeOf } from './running.ts'
import type { Cluster } from './type.ts'

type Ports = {
  kit: Kit
  inForce: OperationsInForce
  cluster: Cluster
}

const needs = ['Cluster:Alter', 'Cluster:ClusterAction'] as const
/** Each of these adds one more fault, while the others replace or end one. */
const accumulating: readonly Control['call'][] = ['fault', 'cut', 'delay', 'lose', 'limit']
const nothing = () => options({})

/** A call that answers with nothing when its work is done. */
const done = async (work: unknown) => Promise.resolve(work).then(() => ({}))

export function consoleCalls({ kit, inForce, cluster }: Ports): CallTable {
  const lessons = createLessons({
    kit,
    codeOf,
    endings: inForce.endings,
    perform: (control) => perform(cluster, control),
  })

  async function control(given: Control): Promise<void> {
    if (accumulating.includes(given.call) && inForce.count(accumulating) >= IN_FORCE_MAX) {
      throw new UserError(`${IN_FORCE_MAX} faults are in force already; end some of them first`)
    }
    if (given.call === 'reset') await lessons.end()
    await perform(
      cluster,
      given.call === 'advance' ? { ...given, by: millisecondsOf(given.by) } : given,
    )
    if (given.call === 'disk.full' || given.call === 'disk.fail')
      lifeOf(cluster).noteButton(given.node)
  }

  const errors = Object.keys(errorCodes).filter((each) => each !== 'NONE')
  return {
    kit: {
      needs,
      input: nothing,
      run: () => ({ isEmbedded: true, apis: [...apiNames], errors, code: codeTemplates() }),
    },
    control: { needs, input: controlShape, run: (_, given) => done(control(given)) },
    inForce: {
      needs,
      input: nothing,
      run: () => ({ shown: inForce.list(), count: inForce.count() }),
    },
    endFault: {
      needs,
      input: () => options({ id: whole(), by: oneOf('way', ['release', 'remove']) }),
      run: (_, { id, by }) => done(inForce.fault(id)[by]()),
    },
    lesson: { needs, input: nothing, run: () => ({ progress: lessons.progress() }) },
    beginLesson: {
      needs,
      input: () => options({ name: oneOf('lesson', lessonNames) }),
      run: (_, given) => done(lessons.begin(given.name)),
    },
    continueLesson: {
      needs,
      input: () => options({ step: whole() }),
      run: (_, { step }) => done(lessons.continue(step)),
    },
    endLesson: { needs, input: nothing, run: () => done(lessons.end()) },
  }
}
