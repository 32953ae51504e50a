/** The filters that select records, in the console and in the commands. */

export const textOperators = [
  'contains',
  'lacks',
  'is',
  'isNot',
  'matches',
  'atLeast',
  'atMost',
  'isNull',
  'isNotNull',
] as const
export type Operator = (typeof textOperators)[number]

/** The fields of a filter, each with its operators. `any` stands for key, value and headers. */
export const operatorsOf = {
  value: textOperators,
  key: textOperators,
  header: textOperators,
  any: ['contains', 'lacks', 'matches'],
  partition: ['is', 'isNot'],
  offset: ['atLeast', 'atMost', 'is'],
  time: ['atLeast', 'atMost'],
} as const satisfies Record<string, readonly Operator[]>
export type FilterField = keyof typeof operatorsOf

export type RecordFilter = {
  field: FilterField
  /** The name of a header, or a path such as `customer.id` into a key or value in JSON. */
  name?: string | undefined
  operator: Operator
  /** A text, so that long numbers keep their digits. A time is in ms since the epoch. */
  value: string
}
