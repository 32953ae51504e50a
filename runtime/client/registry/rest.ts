/** A request of the registry's REST API, without HTTP. A client sends it over HTTP, or within the process. */
import type { Requester } from '../../../actors/security/authorizer/authorization.ts'

export type RegistryRequest = {
  method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** With its query, such as `/subjects/orders-value/versions?normalize=true`. */
  path: string
  body?: unknown
}

/** The body of an error is `{ error_code, message }`. */
export type RegistryResponse = { status: number; body: unknown }

export type SendToRegistry = (request: RegistryRequest) => Promise<RegistryResponse>

/** The registry in this process. Injected faults do not apply to its requests. */
export type LocalRegistry = {
  urls: string[]
  /** The advertised address. Its host is 0.0.0.0 if other machines can reach the registry. */
  advertisedUrl?: string | undefined
  /** Sends a request that no ACL limits. */
  send: SendToRegistry
  /** Limited by the ACLs of this user. */
  sendAs(user: Requester): SendToRegistry
}
