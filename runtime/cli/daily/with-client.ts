/**
 * Runs a daily command with a client that is closed afterwards, and reports an error in one line.
 */
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { type Client, openClient } from '../../client/client.ts'
import { printable } from '../../system/printable.ts'
import { UserError } from '../../system/user-error.ts'

export type CommonOptions = {
  bootstrapServer?: string
  /** A file with Kafka's client properties, for TLS and SASL. */
  commandConfig?: string
  json?: boolean
}

const DEFAULT_SERVER = '127.0.0.1:9092'
/** How long a person waits for a broker that comes back. */
const RETRY_TIMEOUT_MS = 20_000

export type Properties = ReadonlyMap<string, string>

async function clientFileOf({ commandConfig }: CommonOptions) {
  if (commandConfig === undefined) return undefined
  const file = (await import('../../client/client-file.ts')).readClientFile(commandConfig)
  for (const warning of file.warnings) console.error(`samsa: ${warning}`)
  return file
}

/** `samsa run` sets both variables for the command that it runs. */
const serversOf = ({ bootstrapServer }: CommonOptions, properties?: Properties): string =>
  bootstrapServer ||
  properties?.get('bootstrap.servers') ||
  process.env['KAFKA_BOOTSTRAP_SERVERS'] ||
  process.env['KAFKA_BROKERS'] ||
  DEFAULT_SERVER

/** A refusal by Kafka is no bug of the command. */
export function explained(why: unknown): unknown {
  if (!(why instanceof KafkaError)) return why
  const named = why.message.includes(why.code) ? why.message : `${why.message} (${why.code})`
  return new UserError(named, { cause: why })
}

/** @throws UserError */
export async function withClient(
  options: CommonOptions,
  work: (client: Client, properties?: Properties) => Promise<void>,
): Promise<void> {
  const file = await clientFileOf(options)
  const client = openClient({
    ...file?.security,
    bootstrapServers: serversOf(options, file?.properties),
    clientId: 'samsa-cli',
    apiTimeoutMs: RETRY_TIMEOUT_MS,
  })
  try {
    await work(client, file?.properties)
  } catch (why) {
    throw explained(why)
  } finally {
    client.close()
  }
}

/** Prints a document for scripts, or a text for people. */
export function show({ json }: CommonOptions, document: unknown, text: () => string): void {
  console.log(json ? printable(JSON.stringify(document)) : text())
}

/** For an option that has less effect than the user may expect. */
export const warn = (text: string): void => console.error(`warning: ${printable(text)}`)
