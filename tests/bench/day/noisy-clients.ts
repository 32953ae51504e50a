/** The noisy clients of the phase `neighbours`. `load/noisy.go` plays them. */

export type NoisyClient = {
  name: string
  title: string
  /** The unit of its own rate, if it has one. */
  own?: string
  /** The unit of the rate of the writes that accompany it. */
  beside?: string
  /** It uses as much CPU as it gets, so only the CPU for one operation compares. */
  isAtFullSpeed?: true
  writesGigabytes?: true
  /** Its state outlasts it by minutes. So the time before it is measured too, and no run follows on its cluster. */
  leavesState?: true
}

export const noisyClients: readonly NoisyClient[] = [
  { name: 'none', title: 'the quiet clients are alone' },
  {
    name: 'gzip',
    title:
      'gzip batches of 900 kB at full speed, while broker 1 follows 48 lightly used partitions',
    own: 'batches',
    beside: 'keyed records',
    isAtFullSpeed: true,
  },
  {
    name: 'uploads',
    title: '100 clients take 3 s for each request of 1 MB, while 40 producers flood 50 partitions',
    own: 'uploads',
    beside: 'requests of the flood',
  },
  {
    name: 'bulk',
    title: 'uncompressed requests of 100 kB at full speed, with three replicas',
    writesGigabytes: true,
    own: 'requests',
    isAtFullSpeed: true,
  },
  { name: 'deleted', title: 'a consumer reads two topics, and one is deleted', own: 'fetches' },
  {
    name: 'stalled',
    title: 'a reader of the load of bulk asks for 50 MB, and stops reading its socket',
    writesGigabytes: true,
    beside: 'requests of 100 kB',
  },
  {
    name: 'habits',
    title: 'a producer sends 18 MB in gzip once, is idle, and then waits for each small write',
    own: 'small writes',
  },
  { name: 'idle', title: '2,000 idle connections' },
  {
    name: 'logins',
    title: '20 clients connect, log in with SCRAM and disconnect, at full speed',
    own: 'logins',
    isAtFullSpeed: true,
  },
  {
    name: 'share',
    title: 'a share group of 4 members reads 6 partitions',
    own: 'records read',
    beside: 'writes of 120 records',
  },
  {
    name: 'quota',
    title: 'the load of bulk has a quota of 1 MB/s, and ignores the throttle time',
    own: 'requests',
  },
  {
    name: 'sessions',
    title:
      'each fetch opens a new session on 200 partitions; a quiet one and 150 others get writes',
    own: 'fetches',
    beside: 'writes to 150 partitions',
    leavesState: true,
  },
]
