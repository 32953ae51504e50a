/**
 * The input exists before the application starts, so a consumer that starts at the latest offset would
 * skip it. This makes the consumer start at offset 0.
 */
import { blockLater, type InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { ResponseOrNone } from '../../actors/requests/handler.ts'
import { alterConfigs } from '../../runtime/client/configs.ts'
import { fieldsOf } from '../../runtime/observe/decode/subjects.ts'
import type { Kit } from '../../testkit/kit.ts'
import type { ListOffsets } from '../../transport/messages/02-list-offsets.ts'
import type { OffsetFetch } from '../../transport/messages/09-offset-fetch.ts'
import type { Api, Response } from '../../transport/protocol/api.ts'

type Ports = {
  kit: Kit
  /** Whether the group gets the offset 0 where it has committed none. */
  hasCommitted(group: string): boolean
  /** Whether a consumer without committed offsets gets 0 as the topic's end offset. */
  seemsEmpty(topic: string): boolean
}

export function startingBeforeInput({ kit, hasCommitted, seemsEmpty }: Ports) {
  function giveCommitted(groupId: string, response: ResponseOrNone<Api>): void {
    const { topics = [], groups = [] } = response as Partial<Response<typeof OffsetFetch>>
    for (const group of [{ groupId, topics }, ...groups].filter((each) =>
      hasCommitted(each.groupId),
    ))
      for (const { partitions } of group.topics)
        for (const each of partitions)
          if (each.errorCode === 0) each.committedOffset = Math.max(0, each.committedOffset)
  }

  function moveEnds(response: ResponseOrNone<Api>): void {
    for (const { name, partitions } of (response as Response<typeof ListOffsets>).topics)
      if (seemsEmpty(name)) for (const each of partitions) each.offset = Math.min(0, each.offset)
  }

  return (call: InterceptedRequest): InterceptedRequest => ({
    ...call,
    async handle(request) {
      const api = call.handler.api.name
      const { groupId, memberEpoch } = fieldsOf(request)
      const name = String(groupId)
      if (api === 'ShareGroupHeartbeat' && memberEpoch === 0) {
        blockLater(call)
        const earliest = new Map([['share.auto.offset.reset', 'earliest']])
        // If the name is invalid, the heartbeat response reports that to the application.
        await alterConfigs(kit.client(), { type: 'group', name }, earliest).catch(() => {})
      }
      const response = await call.handle(request)
      if (response && api === 'OffsetFetch') giveCommitted(name, response)
      if (response && api === 'ListOffsets') moveEnds(response)
      return response
    },
  })
}
