/** The optional add-on that computes CRC-32C with the processor's own instructions. */
import { createRequire } from 'node:module'

export type Native = { crc32c: (bytes: Uint8Array) => number }

/** @returns the add-on, or undefined if it is not installed or does not run on this machine */
export function loadNative(): Native | undefined {
  try {
    return createRequire(import.meta.url)('@node-rs/crc32') as Native
  } catch {
    return undefined
  }
}
