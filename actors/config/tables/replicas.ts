/**
 * The configurations of a broker's replicas that Kafka does not have.
 *
 * Columns: name, type, how it is updated, default, valid values; `-` for an empty cell.
 */
export const REPLICAS_TABLE = `
replica.unused.loaded.max  int  read-only  500  [0,...]
`
