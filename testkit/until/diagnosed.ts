/** Adds the diagnosis of a group to a wait that fails. A wait that ends soon loads none of its code. */
import { isStall } from '../../runtime/observe/model/diagnosis.ts'
import { printable } from '../../runtime/system/printable.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import {
  type Condition,
  type Lifetime,
  poll,
  type TimeoutOptions,
  withTimeout,
} from '../common/timeout.ts'
import type { ClusterView } from './conditions.ts'

/** Some causes show only after several looks, and the warning of a long wait needs the last one. */
const LOOK_EVERY_MS = 1_000
/** A broker that does not answer must not hold the error back. */
const LAST_LOOK_MS = 1_000

/** Without an authorizer, it has every right. */
const KIT = { principal: 'User:ANONYMOUS', clientAddress: '' }

export async function pollGroup(
  { diagnose }: Pick<ClusterView, 'diagnose'>,
  group: string,
  { look, why }: Condition,
  waiting: TimeoutOptions & Lifetime,
): Promise<void> {
  const { clock } = waiting
  let [told, hasAnswer, isStalled] = ['', false, false]
  async function examine(): Promise<void> {
    // The wait has an error of its own, which a failed diagnosis must not replace.
    const answer = await diagnose(group, KIT).catch(() => undefined)
    if (answer === undefined) return
    const { verdict, summary, findings } = answer
    hasAnswer = true
    isStalled = isStall(verdict)
    const advice = isStalled || verdict === 'noRecords' ? findings[0]?.advice : undefined
    // That a group has caught up explains no failure, and would contradict records that came later.
    told = verdict === 'caughtUp' ? '' : `. ${summary}${advice === undefined ? '' : ` ${advice}`}`
  }
  const later = () =>
    clock.setTimeout(() => {
      timer = later()
      void examine()
    }, LOOK_EVERY_MS)
  let timer = later()
  const whyWithCause = () => `${why()}${told}`
  try {
    await poll({ look, why: whyWithCause }, waiting)
  } catch (error) {
    const waited = error instanceof UserError && /^waited \S+ s: /.exec(error.message)?.[0]
    if (!waited) throw error
    const briefly = <T>(coming: Promise<T>) =>
      withTimeout(coming, why, { ...waiting, timeoutMs: LAST_LOOK_MS }).catch(() => false)
    await (hasAnswer ? briefly(examine()) : examine())
    // A commit may have landed since the last look, and the diagnosis has seen it.
    if (!isStalled && (await briefly(Promise.resolve().then(look)))) return
    throw new UserError(`${waited}${printable(whyWithCause())}`)
  } finally {
    clock.clearTimeout(timer)
  }
}
