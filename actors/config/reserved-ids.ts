/** The Schema Registry reserves ids in default configurations of all brokers, whose keys begin like this. */
export const RESERVED_IDS_PREFIX = 'schema.registry.reserved.ids.'
