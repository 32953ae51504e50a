/**
 * The assertion of the links. It stands for `invariant`, because `transport/` imports no other folder.
 * Assert only this node's own bookkeeping: no message of a peer may end a node.
 */

/** A bug in a link. The node ends, as after a broken invariant. */
export class ContractError extends Error {
  constructor(claim: string) {
    super(`invariant broken: ${claim}`)
    this.name = 'ContractError'
  }
}

export function contract(holds: boolean, claim: string): asserts holds {
  if (!holds) throw new ContractError(claim)
}
