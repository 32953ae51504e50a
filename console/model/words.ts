/** Wording that the server and the page share. */
import { cutText } from '../../transport/cut-text.ts'

export { listed } from '../../runtime/observe/model/words.ts'

export const shortened = (text: string, lettersMax: number): string =>
  text.length > lettersMax ? cutText(text, lettersMax - 1) : text
