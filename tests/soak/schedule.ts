/** Draws the faults. The seed decides their order, machines and lengths, but not what they interrupt. */
import { VOTERS } from '../real/mixed/properties.ts'
import { seededRandom } from '../unit/actors/quorum/support/quorum-world.ts'
import { faults } from './faults.ts'

export type Drawn = { name: string; id: number; otherId: number; seconds: number; strength: number }

/** They lie around the timeouts of NATS, of the quorum, of a broker's session and of the clients. */
const SECONDS = [0.5, 2, 4, 8, 12, 12, 20, 35]
const SHARE_OF_PAIRS = 0.5

/** No drawn fault ends this node, so a leak has the whole run to show. */
export const lastingNodeOf = (seed: number): number => VOTERS[seed % VOTERS.length]!

/** Yields one fault, or two that begin together on different machines. Each round has all named faults. */
export function* schedule(seed: number, names: string[]): Generator<Drawn[], never> {
  const random = seededRandom(seed + 1)
  const pick = <T>(among: readonly T[]) => among[random.below(among.length)]!

  function draw(name: string, busyId?: number): Drawn {
    const spared = [busyId, faults[name]!.endsNode && lastingNodeOf(seed)]
    const id = pick(VOTERS.filter((each) => !spared.includes(each)))
    const otherId = pick(VOTERS.filter((each) => each !== id))
    return { name, id, otherId, seconds: pick(SECONDS), strength: random.next() }
  }

  while (true) {
    const round = names.flatMap((name) => Array<string>(faults[name]!.times).fill(name))
    const take = (name: string) => round.splice(round.indexOf(name), 1)[0]!
    while (round.length > 0) {
      const first = draw(take(pick(round)))
      // Two bursts at once might not fit on the disks.
      const isSecondBurst = (name: string) => name === first.name && faults[name]!.area === 'load'
      const partners = faults[first.name]!.isAlone
        ? []
        : round.filter((name) => !faults[name]!.isAlone && !isSecondBurst(name))
      const isPair = partners.length > 0 && random.next() < SHARE_OF_PAIRS
      yield isPair ? [first, draw(take(pick(partners)), first.id)] : [first]
    }
  }
}
