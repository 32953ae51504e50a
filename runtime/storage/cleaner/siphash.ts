/**
 * SipHash-2-4 with a result of 128 bits (Aumasson and Bernstein). Without the secret, nobody can find two
 * inputs with the same result. Node's own hashes cost more for each call than this does for a usual key.
 *
 * The state has four words of 64 bits. Each is kept as a low and a high int32, because BigInt is slow.
 */

/** Writes the hash of `length` bytes from `start` on into the four words of `out`. */
export type KeyedHash = (bytes: Uint8Array, start: number, length: number, out: Int32Array) => void

const int32At = (b: Uint8Array, at: number): number =>
  b[at]! | (b[at + 1]! << 8) | (b[at + 2]! << 16) | (b[at + 3]! << 24)

/** 1 if the sum of two low halves has overflowed. */
const carry = (sum: number, added: number): number => Number(sum >>> 0 < added >>> 0)

/** @param secret - 16 random bytes */
export function sipHash(secret: Uint8Array): KeyedHash {
  const k = Int32Array.from([0, 4, 8, 12], (at) => int32At(secret, at))
  return (bytes, start, length, out) => {
    let l0 = k[0]! ^ 0x70736575
    let h0 = k[1]! ^ 0x736f6d65
    let l1 = k[2]! ^ 0x6e646f6d ^ 0xee
    let h1 = k[3]! ^ 0x646f7261
    let l2 = k[0]! ^ 0x6e657261
    let h2 = k[1]! ^ 0x6c796765
    let l3 = k[2]! ^ 0x79746573
    let h3 = k[3]! ^ 0x74656462
    const words = length >>> 3
    // One step takes in each whole word, and one the remaining bytes. Two more give the result.
    for (let step = 0; step <= words + 2; step++) {
      const at = start + 8 * step
      let low = 0
      let high = 0
      if (step < words) {
        low = int32At(bytes, at)
        high = int32At(bytes, at + 4)
      } else if (step === words) {
        high = length << 24
        for (let i = 0; i < (length & 7); i++) {
          if (i < 4) low |= bytes[at + i]! << (8 * i)
          else high |= bytes[at + i]! << (8 * i - 32)
        }
      } else if (step === words + 1) l2 ^= 0xee
      else l1 ^= 0xdd
      l3 ^= low
      h3 ^= high
      for (let rounds = step <= words ? 2 : 4; rounds > 0; rounds--) {
        const la = (l0 + l1) | 0
        const ha = (h0 + h1 + carry(la, l1)) | 0
        const lb = ((l1 << 13) | (h1 >>> 19)) ^ la
        const hb = ((h1 << 13) | (l1 >>> 19)) ^ ha
        const lc = (l2 + l3) | 0
        const hc = (h2 + h3 + carry(lc, l3)) | 0
        const ld = ((l3 << 16) | (h3 >>> 16)) ^ lc
        const hd = ((h3 << 16) | (l3 >>> 16)) ^ hc
        // A rotation by 32 bits exchanges the halves of a word, here of `a` and of the new word 2.
        l0 = (ha + ld) | 0
        h0 = (la + hd + carry(l0, ld)) | 0
        l3 = ((ld << 21) | (hd >>> 11)) ^ l0
        h3 = ((hd << 21) | (ld >>> 11)) ^ h0
        h2 = (lc + lb) | 0
        l2 = (hc + hb + carry(h2, lb)) | 0
        l1 = ((lb << 17) | (hb >>> 15)) ^ h2
        h1 = ((hb << 17) | (lb >>> 15)) ^ l2
      }
      l0 ^= low
      h0 ^= high
      if (step > words) {
        out[2 * (step - words) - 2] = l0 ^ l1 ^ l2 ^ l3
        out[2 * (step - words) - 1] = h0 ^ h1 ^ h2 ^ h3
      }
    }
  }
}
