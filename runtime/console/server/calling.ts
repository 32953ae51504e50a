/** Carries out one call of the page. */
import type { IncomingMessage } from 'node:http'
import { demand } from '../../../actors/security/authorizer/rights.ts'
import { check } from '../../config/shape.ts'
import { parseBody, readBody } from '../../http/body.ts'
import { HttpError, type Share, smallBody } from '../../http/budget.ts'
import type { Call, CallContext, CallTable } from '../common/call.ts'
import type { CallName } from '../model/calls.ts'

export async function answerCall(
  table: CallTable,
  name: string,
  { request, share }: { request: IncomingMessage; share: Share },
  context: CallContext,
): Promise<unknown> {
  if (!Object.hasOwn(table, name)) throw new HttpError(404, `this console has no call ${name}`)
  const call = table[name as CallName] as Call<CallName>
  for (const right of call.needs) demand(context.user, right)
  const raw = await readBody(request, call.budget ?? smallBody, share)
  return share.inTurn(raw, async () => {
    const input: unknown = parseBody(raw)
    check(call.input(), input)
    return call.run(context, input)
  })
}
