import { type Config, logDirsName } from '../../actors/config/config.ts'
import { resolve } from '../../util/platform/paths.ts'
import { misconfigured } from './config-error.ts'

/** As in Kafka, a directory that is named several times counts once. */
export function logDirsOf(config: Config): string[] {
  return [...new Set(config.list(logDirsName(config)).map((text) => resolve(text)))]
}

const CORDONED = 'cordoned.log.dirs'
const ALL = '*'

/** Whether a log directory must not get new replicas, by the current configuration. */
export const isCordonedIn =
  (config: Config) =>
  (path: string): boolean =>
    config.list(CORDONED).some((text) => text === ALL || resolve(text) === path)

/** @throws ConfigError */
export function checkCordoned(config: Config, logDirs: readonly string[]): void {
  const listed = config.list(CORDONED)
  if (listed.includes(ALL)) {
    if (listed.length > 1) misconfigured(`${CORDONED}: * stands for all; remove the others`)
    return
  }
  const unknown = listed.filter((text) => !logDirs.includes(resolve(text)))
  if (unknown.length > 0) {
    misconfigured(`${CORDONED}: ${unknown.join(', ')} must be present in log.dirs`)
  }
}
