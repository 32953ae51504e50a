/** The admin commands by their heading in the help. The package picks its bundle by these names. */
export const adminCommands = {
  'Work with any Kafka cluster:': [
    'topics',
    'produce',
    'consume',
    'copy',
    'groups',
    'lag',
    'schemas',
    'health',
  ],
  'Administer any Kafka cluster:': [
    'configs',
    'acls',
    'users',
    'quotas',
    'transactions',
    'nodes',
    'elect',
  ],
  'Set up your shell:': ['profiles', 'completion'],
} as const

export type AdminCommand = (typeof adminCommands)[keyof typeof adminCommands][number]

export const isAdminCommand = (word: string | undefined): boolean =>
  Object.values(adminCommands).some((names) => names.some((name) => name === word))
