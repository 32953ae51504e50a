/**
 * The configurations that Samsa adds to Kafka's: how a node reaches the others and is reached, when it syncs, and NATS.
 *
 * Columns: name, type, how it is updated, default, valid values; `-` for an empty cell.
 */
export const NATS_TABLE = `
inter.node.link           list      read-only  nats                   [nats, tcp]
subnet.listener.name      string    read-only  null
cut.off.broker.rejects.clients  boolean  cluster-wide  true
log.flush.before.commit   boolean   read-only  true
nats.servers              list      read-only  nats://127.0.0.1:4222
nats.user                 string    read-only  null
nats.password             password  read-only  null
nats.token                password  read-only  null
nats.creds.file           string    read-only  null
nats.allow.anonymous      boolean   read-only  false
nats.sender.in.subject    boolean   read-only  false
nats.tls.ca.file          string    read-only  null
nats.tls.cert.file        string    read-only  null
nats.tls.key.file         string    read-only  null
nats.tls.handshake.first  boolean   read-only  false
`
