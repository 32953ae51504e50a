/** Users who register, look up, delete and import schemas at random registries, amid the faults of a seed. */
import { SCHEMAS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { must } from '../checkers/violation.ts'
import type { SimNode } from '../world/cluster.ts'
import type { World } from '../world/world.ts'
import { createSchemasTopic, startSchemaClient } from './schemas.ts'

const users = 2
const stepsMax = 40
const stepEveryMs = 500
/** The ids that registries choose after one import never reach that of the next. */
const importedIdsApart = 1_000
const endMs = 120_000

export async function startSchemaUsers(world: World) {
  const { cluster, fail } = world
  const schemas = await startSchemaClient(world, () => hasDeposedLeader(world))
  const { brokers, kept } = schemas
  const random = world.random.fork('schema users')
  const anyBroker = (): SimNode => random.pick(brokers)
  let isStopped = false
  let count = 0

  const fresh = () => `f${++count}`
  const steps = [
    // Registries race only if they write within a few milliseconds.
    () => Promise.all(brokers.map((node) => schemas.register(node, 'contended', fresh()))),
    async () => {
      const registered = await schemas.register(anyBroker(), `s${random.below(3)}`, fresh())
      if (registered) await schemas.find(anyBroker(), registered)
    },
    async () => {
      const lasting = kept.filter(({ subject }) => !subject.startsWith('brief'))
      if (lasting.length > 0) await schemas.find(anyBroker(), random.pick(lasting))
    },
    async () => {
      const field = fresh()
      const registered = await schemas.register(anyBroker(), `brief-${field}`, field)
      if (registered) await schemas.remove(anyBroker(), registered)
    },
    () => {
      const field = fresh()
      return schemas.importAs(anyBroker(), `imported-${field}`, field, count * importedIdsApart)
    },
  ]

  const created = random.chance(0.5) ? createSchemasTopic(world) : undefined
  async function work(name: string): Promise<void> {
    const client = world.client(name)
    await created
    for (let step = 0; step < stepsMax && !isStopped; step++) {
      await random.pick(steps)()
      await client.sleep(random.exponential(stepEveryMs))
    }
  }
  const working = Promise.all(Array.from({ length: users }, (_, at) => work(`schema user ${at}`)))
  working.catch(fail)

  async function end(): Promise<void> {
    await working
    for (const node of brokers) {
      const registered = await schemas.register(node, 'last', fresh())
      must(registered !== undefined, 'E4', 'each registry takes a schema', () => ({ id: node.id }))
    }
    schemas.registries.close(anyBroker())
    await schemas.compare()
    for (const node of cluster.nodes) schemas.registries.close(node)
  }

  return {
    /** Called after all faults have healed. */
    async comeRight(): Promise<void> {
      isStopped = true
      let isOver = false
      end().then(() => {
        isOver = true
      }, fail)
      await world.until('E4', 'the users of the registries end', endMs, () => isOver)
    },
  }
}

function hasDeposedLeader({ cluster }: World): boolean {
  const newest = cluster.newestImage()?.topicByName(SCHEMAS_TOPIC)?.partition(0)
  return cluster.nodes.some(({ id, parts }) => {
    const own = parts?.loader.image().topicByName(SCHEMAS_TOPIC)?.partition(0)
    return own?.leader === id && newest?.leader !== id
  })
}
