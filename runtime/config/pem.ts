/** Keys and certificates as text (RFC 7468), as people paste them into property files. */

import { readFileSync } from 'node:fs'
import { holdsPrivateKey } from '../../actors/config/validation.ts'
import { lossyText } from '../../util/decode-text.ts'
import { misconfigured } from './config-error.ts'
import { trimmedLines } from './file-text.ts'

/** A property file joins continued lines, but OpenSSL needs the line breaks of PEM. */
export const withLineBreaks = (pem: string): string =>
  pem.replace(
    /\s*(-----BEGIN [^-]+-----)([^-]+)(-----END [^-]+-----)/g,
    (_, begin: string, body: string, end: string) =>
      ['', begin, ...(body.replace(/\s/g, '').match(/.{1,64}/g) ?? []), end].join('\n'),
  )

/**
 * The text of a PEM file for OpenSSL. Kafka also reads blocks that are indented, on one line, or joined
 * without a line break. A block behind other text, such as `#`, stays hidden.
 */
export const pemIn = (bytes: Buffer): string =>
  trimmedLines(lossyText(bytes))
    .replace(/(-----END [^-]+-----)[ \t]*(?=-----BEGIN )/g, '$1\n')
    .replace(/^-----BEGIN [^-]+-----[\w+/=\s]+-----END [^-]+-----/gm, withLineBreaks)
    .trimEnd()

export function readPem(path: string): string {
  const text = pemIn(readFileSync(path))
  // With an empty text, Node would trust its built-in authorities.
  if (!text.includes('-----BEGIN ')) throw new Error(`${path} is not in the PEM format`)
  return text
}

/** The last block begins and does not end. */
export const isCutPem = (text: string): boolean =>
  text.lastIndexOf('-----BEGIN ') > text.lastIndexOf('-----END ')

/** The first block ends and has not begun. */
export const isRestOfPem = (text: string): boolean => /-----(BEGIN|END) /.exec(text)?.[1] === 'END'

/** DescribeConfigs and messages would show a key in a configuration that is not a password. */
export function rejectKeyIn(name: string, value: string): void {
  if (!holdsPrivateKey(value)) return
  misconfigured(`${name}: the value is a private key; save it in a file, and name that file here`)
}
