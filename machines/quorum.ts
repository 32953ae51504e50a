/**
 * One replica of the metadata quorum: it follows a leader, campaigns, leads or resigns.
 *
 * Source: KIP-595, KIP-853 (a voter is an id and a directory), KIP-996 (pre-vote); states are Kafka's
 *         QuorumState (R18). An observer is unattached or a follower, and has no vote.
 * In:     votes and epochs from the wire, and events of the log's data path.
 * Out:    effects in the order in which they must happen: persist first, then send.
 * Bypass: changes of the log and the high watermark are not events, because they happen with each fetch. The
 *         leader that a fetch response names causes an event only if it is new to the follower.
 *
 * Unlike in Kafka, a node starts a new epoch only after a majority of pre-votes. Neither a pre-vote
 * from a newer epoch nor a resignation raises its epoch.
 */
import { and, assign, not, or, setup } from 'xstate'
import { effect } from './effect.ts'
import {
  epochOf,
  epochOfCandidacy,
  hasWon,
  isInContact,
  isOnlyVoter,
  isPreVote,
  leaderOf,
  mayCampaign,
  mayFollow,
  mayVote,
  nobody,
} from './quorum/rules.ts'
import type { QuorumContext, QuorumEvent, QuorumInput } from './quorum/types.ts'
import {
  draw,
  electionBackoff,
  handoverDelay,
  isSame,
  keyOf,
  survivorDelay,
  survivorRank,
  tally,
} from './quorum/votes.ts'

export const quorum = setup({
  types: {
    input: {} as QuorumInput,
    context: {} as QuorumContext,
    events: {} as QuorumEvent,
  },
  guards: {
    mayCampaign: ({ context }) => mayCampaign(context),
    isOnlyVoter: ({ context }) => isOnlyVoter(context),
    ledThisEpoch: ({ context }) => context.leaderId === context.self.id,
    leaderKnown: ({ context }) =>
      context.leaderId !== nobody && context.leaderId !== context.self.id,
    isStale: ({ context, event }) => epochOf(event) < context.epoch,
    isNewer: ({ context, event }) => epochOf(event) > context.epoch,
    isOfThisEpoch: ({ context, event }) => epochOf(event) === context.epoch,
    namesLeader: ({ event }) => leaderOf(event) !== nobody,
    namesUs: ({ context, event }) => leaderOf(event) === context.self.id,
    namesOurLeader: ({ context, event }) => leaderOf(event) === context.leaderId,
    mayFollow: ({ context, event }) => mayFollow(context, event),
    comesFromLeader: ({ event }) => event.type === 'learned' && event.fromId === event.leaderId,
    isPreVote: ({ event }) => isPreVote(event),
    isUpToDate: ({ event }) => event.type === 'Vote' && event.upToDate,
    grantsPreVote: ({ context, event }) =>
      event.type === 'Vote' && isPreVote(event) && event.upToDate && event.epoch >= context.epoch,
    mayVote: ({ context, event }) => mayVote(context, event),
    inContact: ({ context }) => isInContact(context),
    comesFromEarlierSurvivor: ({ context, event }) =>
      event.type === 'Vote' && event.candidate.id < context.self.id,
    isFirstSurvivor: ({ context }) => survivorRank(context) === 0,
    isPreVoteResponse: ({ context, event }) =>
      event.type === 'VoteResponse' && event.preVote && event.epoch === context.epoch,
    isCandidacyResponse: ({ context, event }) =>
      event.type === 'VoteResponse' && !event.preVote && event.epoch === context.epoch,
    hasWon: ({ context }) => hasWon(context),
    hasLost: ({ context }) => tally(context.voters, context.responses).lost,
  },
  delays: {
    electionTimeout: ({ context }) => context.waitMs, // Ensures an election (L1).
    electionBackoff: ({ context }) => context.waitMs,
    handover: ({ context }) => context.waitMs,
    survivorDelay: ({ context }) => survivorDelay(context.timing.preVoteRetryMs),
    preVoteRetry: ({ context }) => context.timing.preVoteRetryMs,
    fetchTimeout: ({ context }) => context.timing.fetchTimeoutMs,
    beginEpochInterval: ({ context }) => context.timing.fetchTimeoutMs / 2,
    checkQuorumTimeout: ({ context }) => context.timing.fetchTimeoutMs * 1.5, // Check quorum (R14).
  },
  actions: {
    persistState: effect(),
    respondToVote: effect<{ granted: boolean }>(),
    sendPreVotes: effect(),
    sendVoteRequests: effect(),
    findLeader: effect(),
    fetchFromLeader: effect(),
    stopFetching: effect(),
    startEpoch: effect(),
    beginEpoch: effect(),
    claimLeadership: effect(),
    stopLeading: effect(),
    endEpoch: effect(),
    reportForeignLeader: effect(),
    unexpected: effect(),
    adoptEpoch: assign(({ context, event }) => {
      const epoch = epochOf(event)
      const leaderId = leaderOf(event)
      // Keep the vote if the epoch is unchanged, because a voter has one vote in an epoch (R2).
      const voted = epoch === context.epoch ? context.voted : null
      return { epoch, leaderId, voted }
    }),
    castVote: assign(({ context, event }) =>
      event.type === 'Vote' ? { voted: event.candidate } : context,
    ),
    standForElection: assign(({ context }) => ({
      epoch: epochOfCandidacy(context),
      leaderId: nobody,
      voted: context.self,
    })),
    takeLead: assign(({ context }) => ({ leaderId: context.self.id, retries: 0 })),
    forgetLeader: assign(({ context }) => ({
      leaderId: nobody,
      nextTimeoutMs: 0,
      resignedEpoch: context.epoch,
    })),
    drawElectionTimeout: assign(({ context }) => {
      const { seed, value } = draw(context.seed)
      const drawn = Math.round(context.timing.electionTimeoutMs * (1 + value))
      return { seed, waitMs: context.nextTimeoutMs ?? drawn, nextTimeoutMs: null }
    }),
    // The next state reuses the random election timeout that was chosen on entering `unattached`.
    keepTimeout: assign(({ context }) => ({ nextTimeoutMs: context.waitMs })),
    drawBackoff: assign(({ context }) => {
      const { seed, value } = draw(context.seed)
      const waitMs = electionBackoff(context.retries, context.timing.electionBackoffMaxMs, value)
      return { seed, waitMs, retries: context.retries + 1 }
    }),
    takePlace: assign(({ context, event }) => {
      const place = event.type === 'EndQuorumEpoch' ? event.place : -1
      const { voters, timing } = context
      return { waitMs: handoverDelay(place, voters.length, timing.electionBackoffMaxMs) }
    }),
    // All voters detect a dead leader at about the same time. They campaign in the order of their
    // ids, which avoids a split vote.
    takeRank: assign(({ context }) => ({
      waitMs: survivorRank(context) * survivorDelay(context.timing.preVoteRetryMs),
    })),
    // Use the key that the voter set has for this node: static voters have no directory id.
    countOwnVote: assign(({ context: { voters, self } }) => {
      const own = voters.find((voter) => isSame(voter, self)) ?? self
      return { responses: { [keyOf(own)]: true } }
    }),
    countResponse: assign(({ context, event }) =>
      event.type === 'VoteResponse'
        ? { responses: { ...context.responses, [keyOf(event.from)]: event.granted } }
        : context,
    ),
    loseContact: assign({ fetched: false }),
    noteContact: assign({ fetched: true, retries: 0 }),
    clearSuspicion: assign({ isSuspect: false }),
    adoptVoters: assign(({ event }) =>
      event.type === 'votersChanged' ? { voters: event.voters, isLeaving: event.isLeaving } : {},
    ),
  },
}).createMachine({
  id: 'quorum',
  initial: 'unattached',
  context: ({ input: { firstTimeoutMs, ...input } }) => ({
    ...input,
    nextTimeoutMs: firstTimeoutMs,
    waitMs: 0,
    responses: {},
    retries: 0,
    fetched: false,
  }),
  on: {
    Vote: [
      { guard: 'grantsPreVote', actions: { type: 'respondToVote', params: { granted: true } } },
      {
        guard: and(['isNewer', not('isPreVote'), 'isUpToDate']),
        target: '.unattached',
        actions: [
          'adoptEpoch',
          'castVote',
          'persistState',
          { type: 'respondToVote', params: { granted: true } },
        ],
      },
      {
        guard: and(['isNewer', not('isPreVote')]),
        target: '.unattached',
        actions: [
          'adoptEpoch',
          'persistState',
          { type: 'respondToVote', params: { granted: false } },
        ],
      },
      { actions: { type: 'respondToVote', params: { granted: false } } },
    ],
    VoteResponse: { description: 'A late response: this node no longer asks for votes.' },
    BeginQuorumEpoch: [
      { guard: or(['isStale', 'namesUs']), description: 'The epoch is old, or this node led it.' },
      { guard: 'isNewer', target: '.follower', actions: ['adoptEpoch', 'persistState'] },
      { guard: 'namesOurLeader', description: 'This node learns nothing new.' },
      {
        guard: 'ledThisEpoch',
        actions: 'unexpected',
        description: 'An epoch cannot have two leaders.',
      },
      { actions: 'reportForeignLeader', description: 'One of the two leads another cluster.' },
    ],
    EndQuorumEpoch: [
      { guard: or(['isStale', 'namesUs']), description: 'The epoch is old, or this node led it.' },
      {
        guard: 'isNewer',
        target: '.follower.leaderResigned',
        actions: ['adoptEpoch', 'persistState'],
      },
      { guard: 'namesOurLeader', description: 'This node learns nothing new.' },
      {
        guard: 'ledThisEpoch',
        actions: 'unexpected',
        description: 'An epoch cannot have two leaders.',
      },
      { actions: 'reportForeignLeader', description: 'One of the two leads another cluster.' },
    ],
    learned: [
      { guard: or(['isStale', 'namesUs']), description: 'The epoch is old, or this node led it.' },
      {
        guard: and(['isNewer', 'namesLeader']),
        target: '.follower',
        actions: ['adoptEpoch', 'persistState'],
      },
      { guard: 'isNewer', target: '.unattached', actions: ['adoptEpoch', 'persistState'] },
      {
        guard: or([not('namesLeader'), 'namesOurLeader']),
        description: 'This node learns nothing new.',
      },
      {
        actions: 'reportForeignLeader',
        description: 'One of the two leads another cluster.',
      },
    ],
    fetched: { description: 'A late response of a former leader.' },
    leaderGone: { description: 'The node already looks for the leader, or no longer follows it.' },
    majorityFetched: { description: 'This node no longer leads that epoch.' },
    epochCommitted: { description: 'This node no longer leads that epoch.' },
    resign: { description: 'This node no longer leads that epoch.' },
    votersChanged: { actions: 'adoptVoters' },
    refetched: { actions: 'clearSuspicion' },
    '*': { actions: 'unexpected' },
  },
  states: {
    unattached: {
      description: 'The leader of the epoch is unknown, or not reached yet.',
      entry: ['drawElectionTimeout', 'loseContact', 'findLeader'],
      exit: 'stopFetching',
      always: [
        {
          guard: 'ledThisEpoch',
          target: 'resigned',
          actions: 'keepTimeout',
          description: 'A restarted leader may have lost its last records, so it resigns.',
        },
        { guard: 'isOnlyVoter', target: 'prospective' },
      ],
      after: {
        electionTimeout: [
          { guard: 'mayCampaign', target: 'prospective' },
          {
            description: 'An observer never campaigns, nor does a voter that lost data.',
          },
        ],
      },
      on: {
        Vote: [
          {
            guard: 'mayVote',
            target: 'unattached',
            reenter: true,
            actions: [
              'castVote',
              'persistState',
              { type: 'respondToVote', params: { granted: true } },
            ],
          },
          {
            guard: and(['isNewer', not('isPreVote'), not('isUpToDate')]),
            actions: [
              'adoptEpoch',
              'persistState',
              { type: 'respondToVote', params: { granted: false } },
            ],
            description: 'The timer continues, since this candidate cannot win.',
          },
        ],
        BeginQuorumEpoch: {
          guard: 'mayFollow',
          target: 'follower',
          actions: ['adoptEpoch', 'persistState'],
        },
        EndQuorumEpoch: {
          guard: 'mayFollow',
          target: 'follower.leaderResigned',
          actions: ['adoptEpoch', 'persistState'],
        },
        learned: [
          { guard: 'mayFollow', target: 'follower', actions: ['adoptEpoch', 'persistState'] },
          { guard: and(['isNewer', not('namesLeader')]), actions: ['adoptEpoch', 'persistState'] },
        ],
        votersChanged: { target: 'unattached', reenter: true, actions: 'adoptVoters' },
        refetched: { target: 'unattached', reenter: true, actions: 'clearSuspicion' },
      },
    },

    prospective: {
      description: 'The node asks for pre-votes, and raises the epoch only if a majority agrees.',
      entry: ['drawElectionTimeout', 'loseContact', 'countOwnVote'],
      initial: 'asking',
      always: [
        { guard: not('mayCampaign'), target: 'unattached' },
        { guard: 'hasWon', target: 'candidate' },
        { guard: and(['hasLost', 'leaderKnown']), target: 'follower' },
        { guard: 'hasLost', target: 'unattached' },
      ],
      after: {
        electionTimeout: [{ guard: 'leaderKnown', target: 'follower' }, { target: 'unattached' }],
      },
      states: {
        asking: {
          entry: 'sendPreVotes',
          after: { preVoteRetry: { target: 'asking', reenter: true } },
          on: {
            Vote: [
              {
                guard: and(['grantsPreVote', 'comesFromEarlierSurvivor']),
                target: 'givingWay',
                actions: { type: 'respondToVote', params: { granted: true } },
              },
              {
                guard: 'grantsPreVote',
                target: 'listening',
                actions: { type: 'respondToVote', params: { granted: true } },
              },
            ],
          },
        },
        givingWay: {
          description: 'Two candidates would split the vote, so the lower id goes first.',
          entry: 'countOwnVote',
          after: { survivorDelay: 'insisting' },
          on: {
            VoteResponse: {
              description: 'The node ignores responses while a voter with a lower id goes first.',
            },
          },
        },
        listening: {
          description: 'The node has granted a pre-vote, and waits for that voter to win.',
          after: { preVoteRetry: 'insisting' },
        },
        insisting: {
          description: 'The other voter has not won, so the node asks for pre-votes again.',
          entry: 'sendPreVotes',
          after: { preVoteRetry: { target: 'insisting', reenter: true } },
        },
      },
      on: {
        Vote: {
          guard: 'mayVote',
          actions: [
            'castVote',
            'persistState',
            { type: 'respondToVote', params: { granted: true } },
          ],
        },
        VoteResponse: { guard: 'isPreVoteResponse', actions: 'countResponse' },
        BeginQuorumEpoch: {
          guard: 'mayFollow',
          target: 'follower',
          actions: ['adoptEpoch', 'persistState'],
        },
        EndQuorumEpoch: {
          guard: and(['mayFollow', not('leaderKnown')]),
          target: 'follower.leaderResigned',
          actions: ['adoptEpoch', 'persistState'],
        },
        learned: [
          {
            guard: and(['isOfThisEpoch', 'namesOurLeader', 'leaderKnown', 'comesFromLeader']),
            target: 'follower',
            description: 'The leader is alive.',
          },
          {
            guard: and(['mayFollow', not('leaderKnown')]),
            target: 'follower',
            actions: ['adoptEpoch', 'persistState'],
          },
        ],
      },
    },

    candidate: {
      description: 'The node raises the epoch and asks for votes.',
      entry: [
        'standForElection',
        'drawElectionTimeout',
        'countOwnVote',
        'persistState',
        'sendVoteRequests',
      ],
      initial: 'campaigning',
      always: [
        { guard: not('mayCampaign'), target: 'unattached' },
        { guard: 'hasWon', target: 'leader' },
      ],
      states: {
        campaigning: {
          always: { guard: 'hasLost', target: 'backingOff' },
          after: { electionTimeout: '#quorum.prospective' },
        },
        backingOff: {
          entry: 'drawBackoff',
          after: { electionBackoff: '#quorum.prospective' },
        },
      },
      on: {
        VoteResponse: { guard: 'isCandidacyResponse', actions: 'countResponse' },
        BeginQuorumEpoch: {
          guard: 'mayFollow',
          target: 'follower',
          actions: ['adoptEpoch', 'persistState'],
        },
        EndQuorumEpoch: {
          guard: 'mayFollow',
          target: 'follower.leaderResigned',
          actions: ['adoptEpoch', 'persistState'],
        },
        learned: {
          guard: 'mayFollow',
          target: 'follower',
          actions: ['adoptEpoch', 'persistState'],
        },
      },
    },

    follower: {
      description: 'The node fetches the log from the leader of its epoch.',
      entry: ['loseContact', 'fetchFromLeader'],
      exit: 'stopFetching',
      initial: 'fetching',
      states: {
        fetching: {
          after: {
            fetchTimeout: [
              { guard: 'mayCampaign', target: '#quorum.prospective' },
              { target: 'searching' },
            ],
          },
          on: {
            fetched: {
              guard: 'isOfThisEpoch',
              target: 'fetching',
              reenter: true,
              actions: 'noteContact',
            },
            leaderGone: [
              {
                guard: and(['isOfThisEpoch', 'namesOurLeader', 'mayCampaign', 'isFirstSurvivor']),
                target: '#quorum.prospective',
              },
              {
                guard: and(['isOfThisEpoch', 'namesOurLeader', 'mayCampaign']),
                target: 'leaderDied',
              },
              { guard: and(['isOfThisEpoch', 'namesOurLeader']), target: 'searching' },
            ],
            EndQuorumEpoch: {
              guard: and(['isOfThisEpoch', 'namesOurLeader']),
              target: 'leaderResigned',
            },
          },
        },
        searching: {
          description: 'An observer whose leader is silent asks the voters for the leader.',
          entry: ['loseContact', 'findLeader'],
          after: {
            fetchTimeout: [
              { guard: 'mayCampaign', target: '#quorum.prospective' },
              { target: 'searching', reenter: true },
            ],
          },
          on: {
            fetched: {
              guard: 'isOfThisEpoch',
              target: 'fetching',
              actions: ['noteContact', 'fetchFromLeader'],
            },
          },
        },
        leaderDied: {
          description: 'The process of the leader has ended. Voters with lower ids campaign first.',
          entry: ['loseContact', 'takeRank'],
          after: { handover: '#quorum.prospective' },
        },
        leaderResigned: {
          description: 'The leader has resigned. Its preferred successors campaign first.',
          entry: ['loseContact', 'takePlace'],
          after: {
            handover: [
              { guard: 'mayCampaign', target: '#quorum.prospective' },
              { target: 'searching' },
            ],
          },
        },
      },
      on: {
        Vote: {
          guard: and(['isPreVote', 'inContact']),
          actions: { type: 'respondToVote', params: { granted: false } },
        },
      },
    },

    leader: {
      description: 'The node appends to the log and serves the fetches of the others.',
      entry: ['takeLead', 'persistState', 'startEpoch'],
      exit: 'stopLeading',
      type: 'parallel',
      states: {
        epoch: {
          initial: 'uncommitted',
          states: {
            uncommitted: {
              on: { epochCommitted: { guard: 'isOfThisEpoch', target: 'committed' } },
            },
            committed: { entry: 'claimLeadership' },
          },
        },
        announcement: {
          description: 'The leader announces its epoch to voters that do not fetch yet.',
          initial: 'announced',
          states: {
            announced: {
              entry: 'beginEpoch',
              after: { beginEpochInterval: { target: 'announced', reenter: true } },
            },
          },
        },
        contact: {
          description: 'Without a majority the leader commits nothing, so it resigns.',
          initial: 'awaited',
          states: {
            awaited: {
              after: {
                checkQuorumTimeout: [
                  { guard: 'isOnlyVoter', target: 'awaited', reenter: true },
                  { target: '#quorum.resigned' },
                ],
              },
              on: {
                majorityFetched: { guard: 'isOfThisEpoch', target: 'awaited', reenter: true },
              },
            },
          },
        },
      },
      on: {
        Vote: {
          guard: 'isPreVote',
          actions: { type: 'respondToVote', params: { granted: false } },
        },
        resign: { guard: 'isOfThisEpoch', target: 'resigned' },
      },
    },

    resigned: {
      description: 'The node led this epoch and will not lead it again.',
      entry: ['drawElectionTimeout', 'endEpoch', 'findLeader'],
      exit: 'stopFetching',
      after: { electionTimeout: { target: 'unattached', actions: 'forgetLeader' } },
    },
  },
})
