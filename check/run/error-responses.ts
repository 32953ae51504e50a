/**
 * Makes an error response for a request of HTTP/1 (RFC 9112) or Redis (RESP) without TLS. The proxy closes the
 * connection after it, so it need not find the end of the request.
 */

/** The method may be followed by a whole URL. The version may lie beyond the bytes that are kept. */
const REQUEST_LINE = /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (?:\/|http:)/
const ONLY_CONTINUE = /^HTTP\/1\.1 100\b.*\r\n(?:.+\r\n)*\r\n$/
const BODY = '{"error":"Service Unavailable (injected by samsa check)"}'
const REDIS_COMMAND = /^\*\d+\r\n\$\d+\r\n/

type Exchange = { request: string; response: string }
type ErrorResponse = { words: string; bytes: Buffer }

const unavailable = (method: string): ErrorResponse => ({
  words: '503 Service Unavailable',
  bytes: Buffer.from(
    [
      'HTTP/1.1 503 Service Unavailable',
      'Content-Type: application/json',
      `Content-Length: ${BODY.length}`,
      'Connection: close',
      '',
      method === 'HEAD' ? '' : BODY,
    ].join('\r\n'),
  ),
})

/** Drivers pass this error on, while they retry LOADING and TRYAGAIN. */
const outOfMemory: ErrorResponse = {
  words: 'the error OOM (out of memory)',
  bytes: Buffer.from('-OOM command not allowed (injected by samsa check)\r\n'),
}

/** Whether more of an HTTP request must follow. */
export function isUnfinishedHttp(request: string): boolean {
  if (!REQUEST_LINE.test(request)) return false
  const headEnd = request.indexOf('\r\n\r\n')
  if (headEnd < 0) return true
  const [head, body] = [request.slice(0, headEnd), request.slice(headEnd + 4)]
  if (/^expect: *100-continue/im.test(head)) return false
  if (/^transfer-encoding:.*chunked/im.test(head)) return !/(^|\r\n)0\r\n/.test(body)
  return body.length < Number(/^content-length: *(\d+)/im.exec(head)?.[1] ?? 0)
}

/** @param before - the exchange before it. After `100 Continue`, that has the head of this request. */
export function errorResponseTo(
  request: string,
  before: Exchange | undefined,
): ErrorResponse | undefined {
  const head = before && ONLY_CONTINUE.test(before.response) ? before.request : request
  const method = REQUEST_LINE.exec(head)?.[1]
  if (method !== undefined) return unavailable(method)
  return REDIS_COMMAND.test(request) ? outOfMemory : undefined
}
