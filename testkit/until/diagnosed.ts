/** Adds the diagnosis of a group to a wait that fails. A wait that ends soon loads none of its code. */
import { isStall } from '../../runtime/observe/model/diagnosis.ts'
import { printable } from '../../runtime/system/printable.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { type Condition, type Lifetime, poll, type TimeoutOptions } from '../common/timeout.ts'
import type { ClusterView } from './conditions.ts'

/** Some causes show only after several looks, and the warning of a long wait needs the last one. */
const LOOK_EVERY_MS = 1_000

/** Without an authorizer, it has every right. */
const KIT = { principal: 'User:ANONYMOUS', clientAddress: '' }

export async function pollGroup(
  { diagnose }: ClusterView,
  group: string,
  { look, why }: Condition,
  waiting: TimeoutOptions & Lifetime,
): Promise<void> {
  const { clock } = waiting
  let told: string | undefined
  async function examine(): Promise<void> {
    // The wait has an error of its own, which a failed diagnosis must not replace.
    const answer = await diagnose(group, KIT).catch(() => undefined)
    if (answer === undefined) return
    const { verdict, summary, findings } = answer
    const advice = isStall(verdict) || verdict === 'noRecords' ? findings[0]?.advice : undefined
    told = `. ${summary}${advice === undefined ? '' : ` ${advice}`}`
  }
  const later = () =>
    clock.setTimeout(() => {
      timer = later()
      void examine()
    }, LOOK_EVERY_MS)
  let timer = later()
  try {
    await poll({ look, why: () => `${why()}${told ?? ''}` }, waiting)
  } catch (error) {
    const hasTimedOut = error instanceof UserError && error.message.startsWith('waited ')
    if (!hasTimedOut || told !== undefined) throw error
    await examine()
    throw new UserError(`${error.message}${printable(told ?? '')}`)
  } finally {
    clock.clearTimeout(timer)
  }
}
