/** Mutants of the flow control between nodes. */
import { instead, type Mutant } from './mutant.ts'

const sending = 'transport/links/nats/sending.ts'

export const bulkWorkMutants: Mutant[] = [
  {
    name: 'the parts of a message are so small that their headers fill the line',
    rules: ['N12'],
    patches: instead(sending, 'bytesOfPart', '() => 100'),
    run: { scenario: 'backlog-over-a-thin-link' },
  },
  {
    name: 'each part of a message is sent twice',
    rules: ['N13'],
    patches: instead(sending, 'sendPart', '(...part) => { original(...part); original(...part) }'),
    run: { scenario: 'backlog-over-a-thin-link' },
  },
  {
    name: 'a part is as large as the server of its sender allows',
    rules: ['N14'],
    patches: instead(sending, 'bytesOfPart', '() => connection.maxPayload() - PREFIX_BYTES'),
    run: { scenario: 'leaf-with-a-smaller-payload' },
  },
]
