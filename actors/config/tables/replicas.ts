/**
 * The configurations of replicas and partitions that Kafka does not have.
 *
 * Columns: name, type, how it is updated, default, valid values; `-` for an empty cell.
 */
export const REPLICAS_TABLE = `
internal.kafka3.configs.enable  boolean  internal  false
internal.slice.partitions  int  internal   1000  [2,...,1000]
internal.unused.idle.ms    int  internal   5000  [1,...]
replica.unused.loaded.max  int  read-only  500   [0,...]
`
