/** Finds the error codes in an answer of any api, by the api's declaration. */
import type { Api } from '../../../transport/protocol/api.ts'
import { type Node, nodeOf } from '../../../transport/protocol/schema.ts'

export type FindErrorCodes = (value: unknown, note: (code: number) => void) => void

const isErrorCode = (field: string) => field === 'errorCode' || field === 'partitionErrorCode'

/** @returns undefined if the values of this type hold no error code */
function finderOf(node: Node, field: string, version: number): FindErrorCodes | undefined {
  if (version < node.since || version > node.until) return undefined
  if (node.type === 'array') {
    const inEach = finderOf(node.of, '', version)
    if (inEach === undefined) return undefined
    return (entries, note) => {
      if (Array.isArray(entries)) for (const entry of entries) inEach(entry, note)
    }
  }
  if (node.type !== 'struct')
    return isErrorCode(field) ? (code, note) => note(Number(code ?? 0)) : undefined
  const fields = Object.entries(node.fields).flatMap(([name, schema]) => {
    const find = finderOf(nodeOf(schema), name, version)
    return find === undefined ? [] : { name, find }
  })
  if (fields.length === 0) return undefined
  return (struct, note) => {
    if (typeof struct !== 'object' || struct === null) return
    for (const { name, find } of fields) find((struct as Record<string, unknown>)[name], note)
  }
}

/** @returns a function that calls `note` for each error code of an answer, as Kafka's `errorCounts` */
export const errorCodesOf = (api: Api, version: number): FindErrorCodes =>
  finderOf(nodeOf(api.response.struct), '', version) ?? (() => {})
