/**
 * Collects the new files of a cluster's directory, and writes them together, so that a failed command changes nothing.
 */
import { existsSync, mkdirSync, renameSync, rmSync, unlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'
import { textIfExists } from '../nats-config/command.ts'

export type FileChanges = ReturnType<typeof changesIn>
export type Rename = { from: string; to: string }

/** @param renamed - a machine's directory. All calls use its new name, and `write` renames it. */
export function changesIn(out: string, renamed?: Rename) {
  const texts = new Map<string, string>()
  const pathOf = (name: string) =>
    join(
      out,
      renamed && dirname(name) === renamed.to ? name.replace(renamed.to, renamed.from) : name,
    )
  const read = (name: string): string | undefined => texts.get(name) ?? textIfExists(pathOf(name))

  function replace(name: string, text: string): void {
    if (read(name) !== text) texts.set(name, text)
  }

  /** A full disk or missing permissions fail here, while all old files are still in place. */
  function writeDrafts(): void {
    const made: string[] = []
    try {
      for (const [name, text] of texts) {
        const draft = `${pathOf(name)}.draft`
        const dir = mkdirSync(dirname(draft), { recursive: true, mode: 0o700 })
        if (existsSync(draft)) unlinkSync(draft)
        made.push(dir ?? draft)
        writeFileSync(draft, text, { mode: 0o600, flag: 'wx' })
      }
    } catch (why) {
      for (const path of made) rmSync(path, { recursive: true, force: true })
      throw new UserError(
        `nothing has changed, because a file cannot be written: ${errorMessage(why)}`,
      )
    }
  }

  return {
    pathOf,
    read,
    replace,
    /** Replaces a file only if it is missing, or `isOwn` recognizes its text. */
    replaceOwn(name: string, text: string, isOwn: (old: string) => boolean): void {
      const old = read(name)
      if (old !== undefined && !isOwn(old))
        throw new UserError(`${pathOf(name)} was not written by samsa init; move it away first`)
      replace(name, text)
    },
    create(name: string, text: string): void {
      if (read(name) === undefined) replace(name, text)
    },
    /** A missing file stays missing. */
    edit(name: string, change: (text: string) => string): void {
      const text = read(name)
      if (text !== undefined) replace(name, change(text))
    },
    /** @returns the paths of the files that have changed */
    write(): string[] {
      writeDrafts()
      for (const name of texts.keys()) renameSync(`${pathOf(name)}.draft`, pathOf(name))
      if (renamed) renameSync(join(out, renamed.from), join(out, renamed.to))
      return [...texts.keys()].map((name) => join(out, name))
    },
  }
}
