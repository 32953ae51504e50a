/** The address says what the playground opens: `#/play?lesson=2`, `#/play?seed=7` or `#/play?run=…`. */
import { href, route } from '../../console/page/common/route.ts'
import { SEED_MAX } from '../model/actions.ts'
import { LESSONS, type Opening } from '../model/exchange.ts'
import { send } from './connection.ts'

function openingIn(query: URLSearchParams): Opening | undefined {
  const [link, seed, lesson] = ['run', 'seed', 'lesson'].map((name) => query.get(name) ?? undefined)
  if (link !== undefined) return { kind: 'link', link }
  if (seed !== undefined) {
    const isSeed = /^\d{1,10}$/.test(seed) && Number(seed) <= SEED_MAX
    // The Worker explains what is wrong with it.
    return isSeed ? { kind: 'free', seed: Number(seed) } : { kind: 'link', link: seed }
  }
  if (lesson === undefined) return undefined
  return { kind: 'lesson', lesson: LESSONS[Number(lesson) - 1] ? Number(lesson) - 1 : 0 }
}

/** Opens what the address names, now and whenever it changes. */
export function followAddress(): void {
  send({ type: 'open', opening: openingIn(route.peek().query) ?? { kind: 'lesson', lesson: 0 } })
  addEventListener('hashchange', () => {
    const { path, query } = route.peek()
    const opening = path[0] === 'play' ? openingIn(query) : undefined
    if (opening !== undefined) send({ type: 'open', opening })
  })
}

/** Also if the address names it already. */
export function open(query: { lesson: number } | { seed: number } | { run: string }): void {
  const address = href(['play'], query)
  if (location.hash === address) dispatchEvent(new Event('hashchange'))
  else location.hash = address
}

export const openFreePlay = (): void => open({ seed: Math.floor(Math.random() * 1_000_000) })
