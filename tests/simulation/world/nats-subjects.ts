/** Finds the subscriptions that match a subject, without comparing it with each of them. */

type Subscriber<S> = { subscriptions: readonly S[] }
type Match<P, S> = { peer: P; subscription: S }

/** The only pattern with a wildcard that matches this subject: `*` stands for the last token. */
const wildcardOf = (subject: string): string => `${subject.slice(0, subject.lastIndexOf('.'))}.*`

export const matches = (pattern: string, subject: string): boolean =>
  pattern === subject || pattern === wildcardOf(subject)

export function indexSubjects<S extends { subject: string }, P extends Subscriber<S>>(
  peers: Iterable<P>,
) {
  let index: Map<string, Match<P, S>[]> | undefined

  function build() {
    const built = new Map<string, Match<P, S>[]>()
    for (const peer of peers) {
      for (const subscription of peer.subscriptions) {
        const { subject } = subscription
        built.set(subject, [...(built.get(subject) ?? []), { peer, subscription }])
      }
    }
    return built
  }

  return {
    /** Call this whenever a peer or a subscription comes or goes. */
    changed(): void {
      index = undefined
    },
    matching(subject: string): Match<P, S>[] {
      index ??= build()
      return (index.get(subject) ?? []).concat(index.get(wildcardOf(subject)) ?? [])
    },
  }
}

/** The name of a request in the trace, such as `Fetch.metadata` or `probe`. */
export function requestNameOf(subject: string): string {
  const name = BEHIND_NODE.exec(subject)?.[1] ?? ''
  if (name.startsWith('listening.')) return 'listening'
  return name.startsWith('alive.') ? 'probe' : name
}

const BEHIND_NODE = /^(?:[^.]*\.){4}(?:bulk\.)?(.*)/
