/**
 * The configurations of a node's console and metrics, which Kafka does not have.
 *
 * Columns: name, type, how it is updated, default, valid values; `-` for an empty cell.
 */
export const CONSOLE_TABLE = `
console.listeners                list      read-only  ""
console.allowed.hosts            list      read-only  ""
console.password                 password  read-only  null
console.broker.listener.name     string    read-only  null
console.metrics.exporter.enable  boolean   read-only  true
`
