/**
 * A sentence on each configuration, for DescribeConfigs. Import it when a client asks for it: nodes
 * start without these texts.
 */
import type { ConfigResource } from '../types.ts'
import { brokerDocumentation } from './broker.ts'
import { groupsDocumentation } from './groups.ts'
import {
  clientDocumentation,
  clientMetricsDocumentation,
  groupDocumentation,
  topicDocumentation,
} from './resources.ts'
import { securityDocumentation } from './security.ts'

type Texts = ReadonlyMap<string, string>

const textsOf = (...tables: string[]): Texts =>
  new Map(
    tables.flatMap((table) =>
      table
        .trim()
        .split('\n')
        .map((line): [string, string] => {
          const at = line.indexOf(': ')
          return [line.slice(0, at), line.slice(at + 2)]
        }),
    ),
  )

export const documentation: Readonly<Record<ConfigResource['type'] | 'client', Texts>> = {
  broker: textsOf(brokerDocumentation, groupsDocumentation, securityDocumentation),
  topic: textsOf(topicDocumentation),
  group: textsOf(groupDocumentation),
  'client-metrics': textsOf(clientMetricsDocumentation),
  client: textsOf(clientDocumentation),
}
