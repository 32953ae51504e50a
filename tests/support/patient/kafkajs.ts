/** KafkaJS, with the hang limit in place of its timeouts. By itself, it gives a connection 1 s. */
import { type Admin, type AdminConfig, type KafkaConfig, Kafka as Plain } from 'kafkajs'
import { HANG_MS, until } from '../hang.ts'

const RETRY_MS_MAX = 300

/** Retries until the hang limit. */
export const retry = {
  initialRetryTime: 30,
  maxRetryTime: RETRY_MS_MAX,
  retries: Math.ceil(HANG_MS / RETRY_MS_MAX),
}

/**
 * By itself, KafkaJS gives new topics and their leaders 5 s. It also fails if it asks for the leaders
 * before the broker has replayed the topics.
 */
async function createTopics(admin: Admin, asked: Parameters<Admin['createTopics']>[0]) {
  try {
    return await admin.createTopics({ timeout: HANG_MS, ...asked })
  } catch (why) {
    const isUnknown =
      why instanceof Error && 'type' in why && why.type === 'UNKNOWN_TOPIC_OR_PARTITION'
    if (!isUnknown || asked.validateOnly) throw why
    return until(async () => {
      const known = await admin.listTopics()
      return asked.topics.every(({ topic }) => known.includes(topic))
    }, 'the broker knows the new topics')
  }
}

export class Kafka extends Plain {
  constructor(config: KafkaConfig) {
    const limits = { connectionTimeout: HANG_MS, authenticationTimeout: HANG_MS }
    super({ ...limits, requestTimeout: HANG_MS, retry, ...config })
  }

  override admin(config?: AdminConfig): Admin {
    const admin = super.admin(config)
    return { ...admin, createTopics: (asked) => createTopics(admin, asked) }
  }
}
