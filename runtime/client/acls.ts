import {
  ACL_WILDCARD,
  type Acl,
  patternTypes,
  permissionTypes,
} from '../../actors/metadata/acls.ts'
import {
  operationCodes,
  resourceOperations,
} from '../../actors/security/authorizer/authorization.ts'
import { ANY } from '../../actors/security/authorizer/filter.ts'
import { DescribeAcls } from '../../transport/messages/29-describe-acls.ts'
import { CreateAcls } from '../../transport/messages/30-create-acls.ts'
import { DeleteAcls } from '../../transport/messages/31-delete-acls.ts'
import { errorCodes, reject } from '../../transport/protocol/errors.ts'
import { chunksOf } from '../../util/lists.ts'
import type { Client } from './client.ts'
import { checkErrorCode } from './failures.ts'

/** A controller rejects a request that needs more than 10,000 records. */
const PORTION = 1_000

function checkResult(result: { errorCode: number; errorMessage: string | null }): void {
  if (result.errorCode === errorCodes.SECURITY_DISABLED) {
    reject(
      'SECURITY_DISABLED',
      'the cluster has no authorizer; set authorizer.class.name on its nodes, or run samsa start --acls --security SASL_PLAINTEXT, and pass the file of admin that it prints as --command-config',
    )
  }
  checkErrorCode(result.errorCode, 'ACLs', result.errorMessage)
}

async function sendInPortions<Item>(
  client: Client,
  items: readonly Item[],
  send: (portion: Item[]) => Promise<void>,
): Promise<void> {
  for (const portion of chunksOf(items, PORTION)) await client.retrying(() => send(portion))
}

/** A field that is absent fits all ACLs. */
const filterOf = (acl: Partial<Acl>) => ({
  resourceTypeFilter: acl.resourceType ?? ANY,
  resourceNameFilter: acl.resourceName ?? null,
  patternTypeFilter: acl.patternType ?? ANY,
  principalFilter: acl.principal ?? null,
  hostFilter: acl.host ?? null,
  operation: acl.operation ?? ANY,
  permissionType: acl.permissionType ?? ANY,
})

export const listAcls = (client: Client, like: Partial<Acl> = {}): Promise<Acl[]> =>
  client.retrying(async () => {
    const response = await client.request(DescribeAcls, filterOf(like))
    checkResult(response)
    return response.resources.flatMap(({ acls, ...pattern }) =>
      acls.map((entry) => ({ ...pattern, ...entry })),
    )
  })

/** An ACL that exists is no failure. */
export const createAcls = (client: Client, acls: readonly Acl[]): Promise<void> =>
  sendInPortions(client, acls, async (portion) => {
    const creations = portion.map((acl) => ({ ...acl, resourcePatternType: acl.patternType }))
    const { results } = await client.request(CreateAcls, { creations })
    results.forEach(checkResult)
  })

/** Each ACL gets its own filter. A fully specified filter deletes only that ACL. */
export const deleteAcls = (client: Client, acls: readonly Partial<Acl>[]): Promise<void> =>
  sendInPortions(client, acls, async (portion) => {
    const filters = portion.map(filterOf)
    const { filterResults } = await client.request(DeleteAcls, { filters })
    filterResults.flatMap((result) => [result, ...result.matchingAcls]).forEach(checkResult)
  })

/** The name as a rule writes it. */
export const aclPatternText = ({ resourceName, patternType }: Acl): string =>
  patternType === patternTypes.prefixed ? resourceName + ACL_WILDCARD : resourceName

export const coversName = ({ resourceName, patternType }: Acl, name: string): boolean =>
  patternType === patternTypes.prefixed
    ? name.startsWith(resourceName)
    : resourceName === name || resourceName === ACL_WILDCARD

export const resourceCodes = Object.fromEntries(
  Object.entries(resourceOperations).map(([name, { code }]) => [name, code]),
)

/** A newer broker may have codes without a name here. */
export const nameOfCode = (codes: Record<string, number>, code: number): string =>
  Object.keys(codes).find((name) => codes[name] === code) ?? String(code)

export const describedAcl = (acl: Acl) => ({
  principal: acl.principal,
  host: acl.host,
  permission: nameOfCode(permissionTypes, acl.permissionType),
  operation: nameOfCode(operationCodes, acl.operation),
  resourceType: nameOfCode(resourceCodes, acl.resourceType),
  name: acl.resourceName,
  patternType: nameOfCode(patternTypes, acl.patternType),
})

const orderOf = (acl: Acl): string =>
  [
    acl.principal,
    acl.resourceType,
    aclPatternText(acl),
    acl.patternType,
    acl.host,
    acl.permissionType,
  ].join('\0')

/** Sorts the ACLs, and groups those that differ only in their operation. */
export const groupedAcls = (acls: readonly Acl[]): Acl[][] =>
  [...Map.groupBy(acls, orderOf)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, same]) => same.sort((a, b) => a.operation - b.operation))
