/**
 * Faults between nodes: links that are cut or slow, late messages, permissions that are revoked, and NATS servers
 * that stop, lose their route, close a connection or learn of a subscription late. Both kinds of
 * simulated links support all of them. Over the production link a node has two connections, which
 * may be at different servers.
 */
import type { SimNode } from '../world/cluster.ts'
import type { Message } from '../world/network.ts'
import type { Target } from '../world/script.ts'
import type { FaultPorts, Performed } from './faults.ts'

export type LinkFaultPorts = Pick<FaultPorts, 'cluster'> & {
  find(target: Target): SimNode | undefined
  lasting(ms: number, end: () => void): true
}

type LinkFaultName =
  | 'isolate'
  | 'oneWay'
  | 'halves'
  | 'serverRestart'
  | 'serverLoss'
  | 'routeSplit'
  | 'slowConsumer'
  | 'revoked'
  | 'slowLink'
  | 'delay'

type Path = readonly [from: number, to: number]

export function createLinkFaults(ports: LinkFaultPorts): Pick<Performed, LinkFaultName> {
  const { cluster, find, lasting } = ports
  const { nodes, network } = cluster
  const findAll = (targets: readonly Target[]) =>
    nodes.filter((node) => targets.some((target) => find(target) === node))

  const pathsOf = (from: readonly SimNode[], to: readonly SimNode[]): Path[] =>
    from.flatMap((a) => to.filter((b) => b !== a).map((b) => [a.id, b.id] as const))
  const both = (paths: Path[]): Path[] =>
    paths.flatMap(([a, b]) => [[a, b] as const, [b, a] as const])

  function cut(paths: readonly Path[], ms: number): boolean {
    if (paths.length === 0) return false
    for (const [a, b] of paths) network.cut(a, b)
    return lasting(ms, () => {
      for (const [a, b] of paths) network.mend(a, b)
    })
  }

  const delays = new Set<{ from: number; what: string; most: number; held: Message[] }>()

  function isDelayed(message: Message): boolean {
    const found = [...delays].find(
      ({ from, what, most, held }) =>
        from === message.from && what === message.what && held.length < most,
    )
    found?.held.push(message)
    return found !== undefined
  }

  return {
    delay({ node: target, what, most = Infinity, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      const delay = { from: node.id, what, most, held: [] as Message[] }
      delays.add(delay)
      network.intercept = isDelayed
      return lasting(forMs, () => {
        delays.delete(delay)
        if (delays.size === 0) network.intercept = undefined
        for (const { deliver } of delay.held) deliver()
      })
    },
    isolate({ node: target, forMs }) {
      const node = find(target)
      return node !== undefined && cut(both(pathsOf([node], nodes)), forMs)
    },
    oneWay: ({ from, to, forMs }) => cut(pathsOf(findAll(from), findAll(to)), forMs),
    halves({ nodes: targets, forMs }) {
      const left = findAll(targets)
      const right = nodes.filter((node) => !left.includes(node))
      return cut(both(pathsOf(left, right)), forMs)
    },
    serverRestart({ forMs, gapMs = 0 }) {
      network.gapMsMax = gapMs
      network.serverDown()
      return lasting(forMs, () => network.serverUp())
    },
    serverLoss({ server, forMs }) {
      network.loseServer(server)
      return lasting(forMs, () => network.restoreServer(server))
    },
    routeSplit({ forMs }) {
      network.split(true)
      return lasting(forMs, () => network.split(false))
    },
    slowConsumer({ node: target }) {
      const node = find(target)
      if (node?.end === undefined) return false
      network.expel(node.id)
      return true
    },
    // The server reports this only to the node itself, and does not report when the permission is
    // back.
    revoked({ node: target, what, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      if (what === 'publish') return cut(pathsOf([node], nodes), forMs)
      network.revoke(node.id)
      return lasting(forMs, () => network.grant(node.id))
    },
    slowLink({ node: target, bytesPerS, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      const paths = both(pathsOf([node], nodes))
      for (const [a, b] of paths) network.narrow(a, b, bytesPerS)
      return lasting(forMs, () => {
        for (const [a, b] of paths) network.widen(a, b)
      })
    },
  }
}
