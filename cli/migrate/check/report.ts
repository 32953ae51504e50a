/** The result of `samsa migrate check`, as `--json` prints it. */

export type Counts = {
  topics: number
  partitions: number
  topicConfigs: number
  brokerConfigs: number
  acls: number
  scramUsers: number
  quotas: number
  tokens: number
  /** Null if no producer has got an id yet. */
  nextProducerId: number | null
}

/** A line of a property file. Without a value, `hint` says what to fill in. */
export type PropertyLine =
  { name: string; value: string } | { name: string; value: null; hint: string }

/** Added lines replace those of the same name. A name to remove may end in a star. */
export type Edit = { id: number; add: PropertyLine[]; remove: string[] }

export type MigrationPlan = {
  controllers: Edit[]
  format: string
  migratingBrokers: Edit[]
  kraftBrokers: Edit[]
}

/** `obstacles` block the migration, and `notes` do not. */
export type MigrationFindings = { obstacles: string[]; notes: string[] }

export type CheckReport = MigrationFindings & {
  zookeeper: string
  clusterId: string
  runningBrokers: number[]
  /** False if a running broker may be older than Kafka 3.9. A note names it. */
  releasesAreKnown: boolean
  counts: Counts
  plan: MigrationPlan
}

const NAMES_SHOWN = 10

/** Counts things of one kind, and keeps the first names for a message. */
export class NameCounter {
  count = 0
  readonly #names: string[] = []

  constructor(names: Iterable<string | number> = []) {
    for (const name of names) this.add(name)
  }

  add(name: string | number): void {
    if (this.count++ < NAMES_SHOWN) this.#names.push(String(name))
  }

  /** @returns no finding if nothing was counted */
  finding(subject: string, advice: string): string[] {
    if (this.count === 0) return []
    const more = this.count > NAMES_SHOWN ? ` and ${this.count - NAMES_SHOWN} more` : ''
    return [`${subject}: ${this.#names.join(', ')}${more}. ${advice}`]
  }
}
