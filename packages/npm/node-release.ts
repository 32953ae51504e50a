const NODE_MIN = 26

/** npm only warns of an older Node, on which Samsa would fail later with a `TypeError`. */
export function whyNodeIsTooOld(): string | undefined {
  const { node, bun, deno } = process.versions
  if ((bun ?? deno) !== undefined || Number.parseInt(node, 10) >= NODE_MIN) return undefined
  return `Samsa needs Node ${NODE_MIN} or later, but ${process.execPath} is v${node}`
}
