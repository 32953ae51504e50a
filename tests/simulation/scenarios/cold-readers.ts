import { playColdReaders } from '../clients/cold-readers.ts'
import { coldReadScript } from '../draw/disks.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const script = coldReadScript(quietScript(94), 2)
script.shape.disk = { bytesPerMs: 20, latencyMs: 5 }

export const scenario: Scenario = {
  lesson: 'S26: two consumers read old records from a slow disk. Only they wait.',
  script,
  play: (harness) => playColdReaders(harness, harness.clients, 2),
}
