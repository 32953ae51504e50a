/** KafkaJS, with the hang limit in place of its timeouts. By itself, it gives a connection 1 s. */
import { type Admin, type AdminConfig, type KafkaConfig, Kafka as Plain } from 'kafkajs'
import { HANG_MS } from '../hang.ts'

const RETRY_MS_MAX = 300

/** Retries until the hang limit. */
export const retry = {
  initialRetryTime: 30,
  maxRetryTime: RETRY_MS_MAX,
  retries: Math.ceil(HANG_MS / RETRY_MS_MAX),
}

export class Kafka extends Plain {
  constructor(config: KafkaConfig) {
    const limits = { connectionTimeout: HANG_MS, authenticationTimeout: HANG_MS }
    super({ ...limits, requestTimeout: HANG_MS, retry, ...config })
  }

  override admin(config?: AdminConfig): Admin {
    const admin = super.admin(config)
    // By itself, KafkaJS gives new topics and their leaders 5 s.
    return { ...admin, createTopics: (asked) => admin.createTopics({ timeout: HANG_MS, ...asked }) }
  }
}
