/** Tests that the walk through the quorum chart detects replicas with deliberate bugs. */
import { test } from 'uvu'
import { quorum } from '../../machines/quorum.ts'
import { broken, decides, detects } from './broken.ts'
import { adapterOf } from './quorum-adapter.ts'

const voter = { id: 2, voters: [1, 2, 3], epoch: 4 }

detects(quorum, (coverage) => adapterOf('a broken replica', voter, coverage), {
  'a vote that is not stored': {
    bug: broken(() => ({ persistState() {} })),
    failure: 'the immediate effects of persistState',
  },
  'vote requests before the replica’s own vote is stored': {
    bug: broken(({ persistState, sendVoteRequests }) => ({
      persistState(of, params) {
        const { context } = of as { context: { voted: { id: number } | null } }
        if (context.voted?.id !== voter.id) persistState!(of, params)
      },
      sendVoteRequests(of, params) {
        sendVoteRequests!(of, params)
        persistState!(of, params)
      },
    })),
    failure: 'the immediate effects of persistState',
  },
  'fetches that do not stop': {
    bug: broken(() => ({ stopFetching() {} })),
    failure: 'nothing else is done',
  },
  'a vote that is granted instead of refused': {
    bug: broken(({ respondToVote }) => ({
      respondToVote: (of) => respondToVote!(of, { granted: true }),
    })),
    failure: "vote: 'answer refused 0'",
  },
  'an epoch that is not announced': {
    bug: broken(() => ({ beginEpoch() {} })),
    failure: "'Begin to 1 in 7' among",
  },
  'a leader that continues after it lost its leadership': {
    bug: broken(() => ({ stopLeading() {} })),
    failure: "waiters: 'leads no more'",
  },
  'an unexpected event that does not end the node': {
    bug: broken(() => ({ unexpected() {} })),
    failure: 'an unexpected event ends the node',
  },
  'a chart whose guard decides differently': {
    bug: decides({ isFirstSurvivor: () => false }),
    failure: 'the state after',
  },
})

test.run()
