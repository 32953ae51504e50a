/** Wording that the server and the page share. */

export { listed } from '../../runtime/observe/model/words.ts'

export const shortened = (text: string, lettersMax: number): string =>
  text.length > lettersMax ? `${text.slice(0, lettersMax - 1)}…` : text
