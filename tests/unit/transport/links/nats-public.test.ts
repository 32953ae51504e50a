/** The link works with a version of nats.js that has none of the private parts that Samsa uses. */
import { hideNatsInternals } from '../../../support/changed-internals.ts'
import { mebibyte } from './contract.ts'
import { hasNatsServer } from './nats-server.ts'
import { natsSuite } from './nats-suite.ts'

hideNatsInternals()
if (hasNatsServer()) natsSuite(mebibyte)()
