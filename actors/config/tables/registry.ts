/**
 * The configurations of a node's Schema Registry, which Kafka does not have.
 *
 * Columns: name, type, how it is updated, default, valid values; `-` for an empty cell.
 */
export const REGISTRY_TABLE = `
schema.registry.listeners             list    read-only  ""
schema.registry.broker.listener.name  string  read-only  null
schema.registry.validate.new.schemas  boolean  read-only  true
`
