/**
 * Heartbeats report cordoned and failed log directories. The broker ends if no controller gets the
 * report.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createDirectoryReports } from '../../../../actors/broker/directory-reports.ts'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { createImage } from '../../../../actors/metadata/create-image.ts'
import { brokerRecord } from '../../../../actors/metadata/snapshot.ts'
import type { LogDirectory } from '../../../../actors/ports/log-store.ts'
import { fakeClock } from '../../../support/clock.ts'
import { brokerState } from '../../../support/metadata-records.ts'

const epoch = 5

function broker(metadataVersion = 33) {
  const clock = fakeClock()
  const directories: LogDirectory[] = ['one', 'two'].map((id) => ({
    id,
    path: `/${id}`,
    online: true,
    cordoned: false,
  }))
  const image = createImage()
  const register = (cordonedLogDirs: string[]) =>
    image.apply(
      brokerRecord(brokerState({ id: 1, epoch, logDirs: ['one', 'two'], cordonedLogDirs })),
    )
  image.apply({
    type: 'FeatureLevelRecord',
    name: 'metadata.version',
    featureLevel: metadataVersion,
  })
  const ended: string[] = []
  const reports = createDirectoryReports({
    nodeId: 1,
    clock,
    config: layeredConfig(new Map()),
    image: () => image,
    directories: () => directories,
    giveUp: (why) => ended.push(why),
  })
  return { clock, directories, reports, register, ended }
}

test('heartbeats contain cordoned directories until the metadata log has them', () => {
  const { directories, reports, register } = broker()
  directories[0]!.cordoned = true
  assert.is(reports.next(epoch).cordonedLogDirs, null, 'its configuration may be outdated')
  register([])
  assert.equal(reports.next(epoch).cordonedLogDirs, ['one'])
  assert.equal(reports.next(epoch).cordonedLogDirs, ['one'])
  register(['one'])
  assert.is(reports.next(epoch).cordonedLogDirs, null)
  directories[0]!.cordoned = false
  assert.equal(reports.next(epoch).cordonedLogDirs, [])
})

test('with an old metadata.version, heartbeats contain no cordoned directories', () => {
  const { directories, reports, register } = broker(29)
  register([])
  directories[0]!.cordoned = true
  assert.is(reports.next(epoch).cordonedLogDirs, null)
})

test('a broker ends if no controller confirms a failed directory in time', async () => {
  const { clock, directories, reports, ended } = broker()
  const [first, second] = directories as [LogDirectory, LogDirectory]
  first.online = false
  reports.failed(first)
  reports.confirmed(reports.next(epoch))
  second.online = false
  reports.failed(second)
  await clock.advance(29_999)
  assert.equal(ended, [])
  await clock.advance(1)
  assert.is(ended.length, 1)
  assert.match(
    ended[0]!,
    /^log directory \/two failed.*30000 ms \(log\.dir\.failure\.timeout\.ms\)$/,
  )
})

test.run()
