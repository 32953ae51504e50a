/** The settings of a node's authorizer. As in Kafka, they come from its properties and never change. */

import type { Config } from '../../actors/config/config.ts'
import type { AuthorizerSettings } from '../../actors/security/authorizer/standard-authorizer.ts'
import { misconfigured } from './config-error.ts'

export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'

/** @returns undefined if the node has no authorizer */
export function authorizerSettings(config: Config): AuthorizerSettings | undefined {
  const className = config.text('authorizer.class.name')
  const withoutAcl = config.raw('allow.everyone.if.no.acl.found')
  const allowsEveryoneIfNoAcl = withoutAcl.value?.trim().toLowerCase() === 'true'
  if (!className && withoutAcl.source !== 'default' && withoutAcl.value && !allowsEveryoneIfNoAcl) {
    misconfigured(
      `allow.everyone.if.no.acl.found: without an authorizer, everyone is allowed everything; set authorizer.class.name to ${STANDARD_AUTHORIZER}, or remove this setting`,
    )
  }
  if (!className) return undefined
  if (className !== STANDARD_AUTHORIZER) {
    misconfigured(`authorizer.class.name: ${className} is not offered; use ${STANDARD_AUTHORIZER}`)
  }
  // Semicolons separate them, because the names in certificates contain commas.
  const superUsers = (config.text('super.users') ?? '')
    .split(';')
    .flatMap((user) => user.trim() || [])
  const wrong = superUsers.find((user) => !user.includes(':'))
  if (wrong !== undefined) {
    misconfigured(`super.users: '${wrong}' is not a principal; write User:${wrong}`)
  }
  return { superUsers: new Set(superUsers), allowsEveryoneIfNoAcl }
}
