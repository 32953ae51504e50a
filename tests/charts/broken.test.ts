/**
 * Tests that the walks detect controllers, group coordinators and partition replicas with
 * deliberate bugs.
 */
import { test } from 'uvu'
import { controller } from '../../machines/controller.ts'
import { group } from '../../machines/group.ts'
import { replica } from '../../machines/replica.ts'
import { broken, decides, detects } from './broken.ts'
import { adapterOf as ofController } from './controller-adapter.ts'
import { adapterOf as ofGroup } from './group-adapter.ts'
import { adapterOf as ofReplica } from './replica-adapter.ts'

const byTheClock = {
  idleIntervalMs: 500,
  balanceIntervalMs: 2_000,
  tokenIntervalMs: 0,
  uncleanIntervalMs: 3_000,
}

detects(controller, () => ofController('a broken controller', byTheClock), {
  'an empty log that gets no bootstrap records': {
    bug: broken(() => ({ appendActivationRecords() {} })),
    failure: 'the immediate effects of appendActivationRecords',
  },
  'uncommitted decisions that stay after the term': {
    bug: broken(() => ({ revert() {} })),
    failure: 'the controller decides only while its chart is active',
  },
  'broker sessions that stay after the term': {
    bug: broken(() => ({ dropBrokers() {} })),
    failure: 'broker sessions exist only during a term',
  },
  'brokers without sessions': {
    bug: broken(() => ({ trackBrokers() {} })),
    failure: 'broker sessions exist only during a term',
  },
  'a controller that cannot write, but continues to lead': {
    bug: broken(() => ({ resignLeadership() {} })),
    failure: 'the immediate effects of resignLeadership',
  },
  'an idle log without NoOp records': {
    bug: broken(() => ({ appendNoOp() {} })),
    failure: 'the immediate effects of appendNoOp',
  },
  'an epoch in which a term begins twice': {
    bug: decides({ isCurrentEpoch: () => true }),
    failure: 'effects come in the order of the chart',
  },
})

const empty = { name: 'a broken coordinator', loaded: 0, sizeMax: 100 }

detects(group, () => ofGroup({ ...empty, isStatic: false }), {
  'an assignment that members get before it is stored': {
    bug: broken(({ respondToSyncs, storeAssignment }) => ({
      storeAssignment(of, params) {
        storeAssignment!(of, params)
        respondToSyncs!(of, params)
      },
    })),
    failure: 'nothing else is done',
  },
  'an assignment that is not stored': {
    bug: broken(() => ({ storeAssignment() {} })),
    failure: 'the immediate effects of storeAssignment',
  },
  'a member that does not join, but is kept': {
    bug: broken(() => ({ dropUnjoined() {} })),
    failure: 'the chart counts the actual members',
  },
  'members that are not told about a rebalance': {
    bug: broken(() => ({ rejectSyncs() {} })),
    failure: 'the immediate effects of rejectSyncs',
  },
  'members that wait for a former coordinator': {
    bug: broken(() => ({ rejectAll() {} })),
    failure: 'the immediate effects of rejectAll',
  },
  'changed metadata of members that is ignored': {
    bug: decides({ changes: () => false }),
    failure: 'effects come in the order of the chart',
  },
})

detects(group, () => ofGroup({ ...empty, isStatic: true }), {
  'a replaced static member that is answered before it is stored': {
    bug: broken(({ storeReplacement, respondWithGeneration }) => ({
      storeReplacement(of, params) {
        respondWithGeneration!(of, params)
        storeReplacement!(of, params)
      },
    })),
    failure: 'the immediate effects of storeReplacement',
  },
})

detects(replica, () => ofReplica({ name: 'a broken replica', leader: 2, isr: [1, 2] }), {
  'a log that is not truncated before new records are fetched': {
    bug: broken(() => ({
      truncate(of) {
        const { self } = of as { self: { send(event: object): void } }
        self.send({ type: 'truncated' })
      },
    })),
    failure: 'the immediate effects of truncate',
  },
  'a follower that does not fetch': {
    bug: broken(() => ({ startFetching() {} })),
    failure: "fetch: 'fetch from 2",
  },
  'an ISR change that is not sent to the controller': {
    bug: broken(() => ({ proposeIsr() {} })),
    failure: "propose: 'propose",
  },
  'a former leader that does not answer waiting producers': {
    bug: broken(() => ({ endLeading() {} })),
    failure: 'the immediate effects of endLeading',
  },
  'a refusal that is treated as an acceptance': {
    bug: decides({ isRejected: () => false }),
    failure: 'the state after',
  },
})

test.run()
