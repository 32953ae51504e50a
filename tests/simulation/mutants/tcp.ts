/** Mutants of what keeps the rules on a link with TCP's guarantees only. */
import { instead, type Mutant } from './mutant.ts'

export const tcpMutants: Mutant[] = [
  {
    name: 'a refusal withdraws an ISR change whose first copy is still under way',
    rules: ['P1', 'P10'],
    patches: instead(
      'actors/replica/leader/alter-partition.ts',
      'mayBeGrantedLater',
      '() => false',
    ),
    run: { scenario: 'late-isr-change-over-tcp' },
  },
  {
    name: 'a forwarded change is sent again over TCP',
    rules: ['M9'],
    patches: instead('actors/broker/controller-channel.ts', 'isSentOnce', '() => false'),
    run: { scenario: 'late-deletion-over-tcp' },
  },
  {
    name: 'a marker without an epoch of its own is sent again over TCP after two seconds',
    rules: ['scenario: each has one marker'],
    patches: instead(
      'actors/coordinators/transaction/markers.ts',
      'isLateCopyHarmless',
      '() => true',
    ),
    run: { scenario: 'late-marker-over-tcp' },
  },
  {
    name: 'all APIs share one queue for connections',
    rules: ['N8'],
    patches: instead('transport/links/tcp/pool.ts', 'queueOf', "() => original('all')"),
    run: { scenario: 'slow-requests-over-tcp' },
  },
  {
    name: 'the TCP link sends a failed request again',
    rules: ['N9'],
    patches: instead(
      'transport/links/tcp/tcp.ts',
      'send',
      '(...all) => original(...all).catch(() => original(...all))',
    ),
    run: { scenario: 'slow-requests-over-tcp' },
  },
]
