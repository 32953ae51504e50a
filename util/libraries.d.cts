export const encodings: () => typeof import('@exodus/bytes/encoding-lite.js')
export const ipaddr: () => typeof import('ipaddr.js')
export const levenshtein: () => typeof import('fastest-levenshtein')
