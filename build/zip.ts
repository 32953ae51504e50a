/** Writes a ZIP archive. Its entries have a fixed date, so the same files give the same bytes. */
import { zipSync } from 'fflate'

const UNIX = 3
const READABLE_FILE = 0o100644
/** In local time, because the format has no time zone. */
const JANUARY_1980 = new Date(1980, 0, 1)

export const zip = (files: ReadonlyMap<string, Buffer>): Buffer =>
  Buffer.from(
    zipSync(Object.fromEntries(files), {
      mtime: JANUARY_1980,
      os: UNIX,
      attrs: READABLE_FILE << 16,
    }),
  )
