/** A broker's answer to DiagnoseGroup. It is loaded at the first such request. */
import type { Requester } from '../../actors/security/authorizer/rights.ts'
import type { Response } from '../../transport/protocol/api.ts'
import { errorCodes, refuse } from '../../transport/protocol/errors.ts'
import type { DiagnoseGroup } from '../../transport/schemas/diagnose-group.ts'
import type { NodeParts } from '../observe/common/parts.ts'
import { UserError } from '../system/user-error.ts'
import { type Brokers, brokersOverLink, type LocalNodes, localBrokers } from './brokers.ts'
import { diagnose } from './diagnose.ts'
import { gatherFacts } from './gather.ts'

type Answer = Response<typeof DiagnoseGroup>

async function answer(brokers: Brokers, groupId: string, user: Requester): Promise<Answer> {
  const facts = await gatherFacts(brokers, groupId, user).catch((why: unknown) => {
    if (!(why instanceof UserError)) throw why
    return refuse('NOT_COORDINATOR', 'this broker cannot ask the coordinator of the group')
  })
  const { verdict, summary, findings, omissions, isPartial } = diagnose(facts)
  return {
    errorCode: errorCodes.NONE,
    errorMessage: null,
    verdict: verdict ?? '',
    summary,
    findings: findings.map((finding) => ({ command: null, ...finding })),
    omissions,
    isPartial,
  }
}

export const answerOverLink = (parts: NodeParts, groupId: string, user: Requester) =>
  answer(brokersOverLink(parts), groupId, user)

export const answerLocally = (nodes: LocalNodes, groupId: string, user: Requester) =>
  answer(localBrokers(nodes), groupId, user)
