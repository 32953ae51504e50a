import { errorName } from '../../../transport/protocol/errors.ts'
import { elrScript, shrinkToLeader, startAndWait } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P23, KIP-107: an eligible replica is stopped, and would serve deleted records if it were elected. ' +
    'So DeleteRecords must wait for it, but not for a stopped replica that is not eligible.',
  script: elrScript(405),
  async play(harness) {
    const deleteFirst = async () =>
      errorName((await restarts(harness).deleteBefore(harness.node(1), 1)).errorCode)
    await shrinkToLeader(harness)
    const early = await deleteFirst()
    harness.require(early === 'REQUEST_TIMED_OUT', 'P23: the deletion is not confirmed', { early })
    await startAndWait(harness, 2)
    const late = await deleteFirst()
    harness.require(late === 'NONE', 'it is confirmed without broker 3', { late })
    await startAndWait(harness, 3)
  },
}
