/** Mutants of logins and their sessions. */
import { instead, type Mutant } from './mutant.ts'

const run = { scenario: 'logins-across-failover' }

export const loginMutants: Mutant[] = [
  {
    name: 'an expired delegation token is accepted',
    rules: ['W7'],
    patches: instead('actors/security/delegation-tokens.ts', 'isTokenExpired', '() => false'),
    run,
  },
  {
    name: 'snapshots lack users and tokens',
    rules: ['M2', 'W7'],
    patches: instead('actors/metadata/credentials.ts', 'credentialRecords', '() => []'),
    run,
  },
  {
    name: 'a session never ends',
    rules: ['W8'],
    patches: instead('actors/security/sasl-authenticator.ts', 'hasExpired', '() => false'),
    run,
  },
  {
    name: 'a deleted user keeps its connections',
    rules: ['W8'],
    patches: instead('actors/security/sasl-authenticator.ts', 'endIfRevoked', '() => false'),
    run,
  },
  {
    name: 'a deleted user keeps its tokens',
    rules: ['W8'],
    patches: instead('actors/controller/scram-credentials.ts', 'tokenRemovals', '() => []'),
    run,
  },
]
