/** Reads enough DER (X.690) for certificate names and key stores. Node has no API for them. */

/** For `match` and `replace`, which find all certificates of a text with it. */
export const PEM_CERTIFICATES = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

export type DerElement = {
  tag: number
  content: Buffer
  /** With tag and length. */
  whole: Buffer
}

/** The element with which the bytes begin. @throws Error if they are not DER */
export function elementOf(bytes: Buffer): DerElement {
  const first = bytes.readUInt8(1)
  const lengthBytes = first < 0x80 ? 0 : first - 0x80
  const start = 2 + lengthBytes
  const end = start + (first < 0x80 ? first : bytes.readUIntBE(2, lengthBytes))
  if (end > bytes.length) throw new Error('a DER element is cut off')
  return {
    tag: bytes.readUInt8(0),
    content: bytes.subarray(start, end),
    whole: bytes.subarray(0, end),
  }
}

export function childrenOf({ content }: DerElement): DerElement[] {
  const children: DerElement[] = []
  for (let at = 0; at < content.length;) {
    const child = elementOf(content.subarray(at))
    children.push(child)
    at += child.whole.length
  }
  return children
}

/** @param path - the index of a child, of its child, and so on; -1 is the last one */
export const descend = (from: DerElement, ...path: number[]): DerElement =>
  path.reduce((parent, index) => {
    const child = childrenOf(parent).at(index)
    if (child === undefined) throw new Error('a DER element is missing')
    return child
  }, from)

/** The object identifier at an index of a sequence, such as `2.5.4.3`. */
export function oidOf(sequence: DerElement, index = 0): string {
  const arcs: number[] = []
  let arc = 0
  for (const byte of descend(sequence, index).content) {
    arc = arc * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    arcs.push(arc)
    arc = 0
  }
  const [firstTwo = 0, ...others] = arcs
  const top = Math.min(2, Math.floor(firstTwo / 40))
  return [top, firstTwo - top * 40, ...others].join('.')
}
