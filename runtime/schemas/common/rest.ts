/** A request of the registry's REST API, without HTTP. A client sends it over HTTP, or within the process. */

export type RegistryRequest = {
  method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** With its query, such as `/subjects/orders-value/versions?normalize=true`. */
  path: string
  body?: unknown
}

/** The body of an error is `{ error_code, message }`. */
export type RegistryAnswer = { status: number; body: unknown }

export type AskRegistry = (request: RegistryRequest) => Promise<RegistryAnswer>
