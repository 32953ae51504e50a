/** Changes the default configuration of all brokers with the rights of the node, which no client's user needs. */
import type { BrokerHost } from '../../actors/apis/hosts/broker.ts'
import { configOperations, configResourceCodes } from '../../actors/config/types.ts'
import { ownCaller } from '../../actors/requests/node-caller.ts'
import { IncrementalAlterConfigs } from '../../transport/messages/44-incremental-alter-configs.ts'
import { errorCodes, errorName, reject } from '../../transport/protocol/errors.ts'

const VERSION = 1

/** @param changes - null removes a key. @throws KafkaError */
export async function alterBrokerDefaults(
  { nodeId, config, controller }: Pick<BrokerHost, 'nodeId' | 'config' | 'controller'>,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const configs = Array.from(changes, ([name, value]) => ({
    name,
    value,
    configOperation: value === null ? configOperations.delete : configOperations.set,
  }))
  const resources = [{ resourceType: configResourceCodes.broker, resourceName: '', configs }]
  const request = { resources, validateOnly: false }
  const timeoutMs = config.int('request.timeout.ms')
  const caller = ownCaller(nodeId, VERSION)
  let { responses } = await controller.forward(IncrementalAlterConfigs, request, caller, timeoutMs)
  // Kafka's controller gives a node's principal no rights. It checks those of the connection's user instead.
  if (
    controller.mayReachKafka &&
    responses[0]?.errorCode === errorCodes.CLUSTER_AUTHORIZATION_FAILED
  )
    ({ responses } = await controller.call(IncrementalAlterConfigs, VERSION, request, timeoutMs))
  const { errorCode, errorMessage } =
    responses[0] ?? reject('UNKNOWN_SERVER_ERROR', 'an empty response')
  if (errorCode !== errorCodes.NONE)
    reject(errorName(errorCode), errorMessage ?? 'the controller rejected the change')
}
