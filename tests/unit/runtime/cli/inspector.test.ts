/** The inspector is visible to browsers on this machine, but not from the network. */
import { connect } from 'node:net'
import * as assert from 'uvu/assert'
import { inspector } from '../../../../runtime/cli/inspect/inspector.ts'
import { eventually } from '../../../real/support/processes.ts'
import { realSuite } from '../../../real/support/real-suite.ts'
import { freePorts } from '../../../support/ports.ts'

const test = realSuite('the inspector')

const accepts = (host: string, port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, host)
    socket.once('error', () => resolve(false))
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
  })

test('the inspector listens only on 127.0.0.1, and its page contains the port', async () => {
  const [port = 0] = await freePorts(1)
  await inspector('', port)
  await eventually(
    'it listens',
    () => accepts('127.0.0.1', port),
    (listens) => listens,
  )
  // On Linux, a server on all interfaces would accept connections here, too.
  if (process.platform === 'linux') assert.not(await accepts('127.0.0.2', port))
  const page = await (await fetch(`http://127.0.0.1:${port}`)).text()
  assert.match(page, `ws://localhost:${port}`)
})

test.run()
