/** Counts the elections of leaders from outside the ISR, by the committed metadata. */
import type { Elections } from '../../../actors/metadata/image.ts'
import type { MetadataLoader } from '../../../actors/metadata/loader.ts'

export function countElections(loader: Pick<MetadataLoader, 'listen'>): Elections {
  const counts = { unclean: 0, fromElr: 0 }
  loader.listen((_, { elections }) => {
    counts.unclean += elections.unclean
    counts.fromElr += elections.fromElr
  })
  return counts
}
