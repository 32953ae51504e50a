// Prints the NATS subject of each request of the named APIs that the nodes of `foreman start` send:
//   node examples/subjects.js Vote BeginQuorumEpoch
// It does not subscribe to `samsa.>`, because the probes of a dead node must find no subscriber.
import { connect } from 'nats'

const apis = process.argv.slice(2)
if (apis.length === 0) {
  console.error('Name the APIs to watch, such as: Vote BeginQuorumEpoch')
  process.exit(2)
}

const nats = await connect({ servers: process.env.NATS_URL ?? '127.0.0.1:4222' })
for (const api of apis) {
  nats.subscribe(`samsa.*.node.*.${api}`, {
    callback: (error, message) => console.log(error ?? message.subject),
  })
}
await nats.flush()
console.log('subscribed')
