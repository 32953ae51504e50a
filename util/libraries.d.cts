export const ipaddr: () => typeof import('ipaddr.js')
export const levenshtein: () => typeof import('fastest-levenshtein')
