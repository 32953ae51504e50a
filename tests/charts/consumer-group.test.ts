/** Walks the chart of a consumer group. Its state must be the one that the next coordinator would load. */
import * as assert from 'uvu/assert'
import { stateOf } from '../../actors/coordinators/group/consumer/group.ts'
import { consumerGroup } from '../../machines/consumer-group.ts'
import { walkConsumers } from './consumer-walk.ts'

walkConsumers('consumer-group', consumerGroup, (group) => assert.is(group.state, stateOf(group)))
