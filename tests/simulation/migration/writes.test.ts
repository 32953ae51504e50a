/** The checker of writes notices a second writer, and an offset that ZooKeeper does not contain. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createImage } from '../../../actors/metadata/create-image.ts'
import { type Session, Tree } from '../../support/zookeeper/tree.ts'
import type { Violation } from '../checkers/violation.ts'
import { checkWrites } from './writes.ts'

const BLOCK = '/latest_producer_id_block'

function setUp() {
  const tree = new Tree({
    '/controller': '',
    '/controller_epoch': '',
    '/migration': '',
    [BLOCK]: '',
  })
  const broken: string[] = []
  const checker = checkWrites(tree, (why) => broken.push((why as Violation).rule))
  function set(session: Session, contents: Record<string, unknown>): void {
    const all = Object.entries(contents).map(([path, content]) => {
      return { type: 'set', path, data: Buffer.from(JSON.stringify(content)), version: -1 } as const
    })
    tree.multi(session, all)
  }
  function claim(epoch: number): Session {
    const session = tree.openSession()
    set(session, { '/controller_epoch': epoch, '/controller': { kraftControllerEpoch: epoch } })
    return session
  }
  return { broken, checker, set, claim }
}

test('a former controller may neither write nor claim again', () => {
  const { broken, set, claim } = setUp()
  const former = claim(1)
  set(claim(2), { [BLOCK]: {} })
  assert.equal(broken, [])
  set(former, { [BLOCK]: {} })
  claim(1)
  assert.equal(broken, ['Z1', 'Z1'])
})

test('ZooKeeper may be ahead of the offset in /migration, but not behind it', () => {
  const { broken, checker, set, claim } = setUp()
  const image = createImage()
  for (const offset of [1, 2, 3]) {
    image.apply({ type: 'ProducerIdsRecord', brokerId: 1, brokerEpoch: 0, nextProducerId: offset })
    image.advance(offset, 1, 0)
    checker.committed(image)
  }
  const session = claim(1)
  set(session, { [BLOCK]: { block_end: '1' }, '/migration': { kraft_metadata_offset: 1 } })
  assert.equal([broken, checker.behind()], [[], ['next producer id']])
  set(session, { '/migration': { kraft_metadata_offset: 3 } })
  assert.equal(broken, ['Z3'])
})

test.run()
