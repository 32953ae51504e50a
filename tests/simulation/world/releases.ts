/**
 * Lets a node's link behave as that of another release (N15). `next` knows one version more of every api,
 * with a further field in front, which the current release cannot read.
 * The request inside an Envelope is agreed on, too, but keeps its version.
 */
import type { Bus } from '../../../transport/links/bus.ts'
import type {
  AgreedVersion,
  CallOptions,
  Link,
  RequestOrBuilder,
} from '../../../transport/links/link.ts'
import { linkOver } from '../../../transport/links/rpc.ts'
import { type Api, api as declare } from '../../../transport/protocol/api.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { ignorable, int32, since } from '../../../transport/protocol/schema.ts'
import { Violation } from '../checkers/violation.ts'

export const releases = ['current', 'next'] as const
export type Release = (typeof releases)[number]

const declared = new Map<Api, Api>()

export function nextOf<A extends Api>(api: A): A {
  if (!declared.has(api)) {
    const versions = [api.versions[0], api.versions[1] + 1] as const
    const novelty = ignorable(since(versions[1], int32))
    const [request, response] = [api.request.struct, api.response.struct]
    declared.set(
      api,
      declare({ ...api, versions }, { novelty, ...request }, { novelty, ...response }),
    )
  }
  return declared.get(api) as A
}

const withNovelty = <T>(message: T): T => ({ ...message, novelty: -2 })
const raised = (api: Api, version: number) => (version === api.versions[1] ? version + 1 : version)
const lowered = (api: Api, version: number) => Math.min(version, api.versions[1])

const ofNextRelease = (link: Link): Link => ({
  ...link,
  call<A extends Api>(
    api: A,
    version: number,
    to: number,
    asked: RequestOrBuilder<A>,
    options: CallOptions,
  ) {
    const request = (agreed: AgreedVersion) =>
      withNovelty(
        asked instanceof Function ? asked((of) => lowered(of, agreed(nextOf(of)))) : asked,
      )
    return link.call(nextOf(api), raised(api, version), to, request, options)
  },
  serve(api, [lowest, highest], handle, isLent) {
    const responseTo: typeof handle = (request, called) => {
      const response = handle(request, { ...called, version: lowered(api, called.version) })
      return response instanceof Promise ? response.then(withNovelty) : withNovelty(response)
    }
    link.serve(nextOf(api), [lowest, raised(api, highest)], responseTo, isLent)
  },
  announce: (api, [lowest, highest]) => link.announce?.(api, [lowest, raised(api, highest)]),
})

export const linksOf: Record<Release, (bus: Bus) => Link> = {
  current: (bus) => linkOver(bus),
  next: (bus) => ofNextRelease(linkOver(bus)),
}

/** @param error the reason why a node rejected the request of another one */
export const wrongVersion = (error: unknown): Violation | undefined =>
  error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION'
    ? new Violation('N15', 'a node gets only versions that it serves', { why: error.message })
    : undefined
