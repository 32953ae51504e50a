export const levenshtein: () => typeof import('fastest-levenshtein')
