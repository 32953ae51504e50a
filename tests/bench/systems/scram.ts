/** Clusters with a second listener, at which clients log in with SCRAM. */

export const withScram = {
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config':
    'org.apache.kafka.common.security.scram.ScramLoginModule required;',
}

export const usesScram = (extra: Record<string, string>): boolean =>
  'sasl.enabled.mechanisms' in extra
