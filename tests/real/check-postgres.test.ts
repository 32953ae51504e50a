/** The error response of `samsa check --proxy` leaves a PostgreSQL session as a real error does. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { postgresPrograms, skipUnless } from '../support/peers.ts'
import { startPostgres } from '../support/postgres.ts'
import { run } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { rejectingProxy } from '../support/rejecting-proxy.ts'

type Client = {
  connect(): Promise<void>
  query(query: string | object): Promise<{ command: string; rows: unknown[] }>
  end(): Promise<void>
}
/** The package has no types. */
const pg: { Client: new (url: string) => Client } = createRequire(import.meta.url)('pg')

const test = realSuite('samsa check with PostgreSQL')

if (skipUnless('postgresql')) {
  test('a rejected statement stores nothing, aborts its transaction, and stays prepared', async () => {
    const postgres = await startPostgres()
    const proxy = await rejectingProxy(await postgres.createDatabase('shop'))
    const client = new pg.Client(proxy.address)
    const outcomeOf = (text: string, values: string[] = [], name?: string) =>
      client.query({ text, values, ...(name && { name }) }).then(
        ({ command }) => command,
        ({ code }) => code,
      )
    const insert = (id: string, name?: string) =>
      outcomeOf('INSERT INTO orders VALUES ($1)', [id], name)
    try {
      await client.connect()
      await client.query('CREATE TABLE orders (id text)')
      assert.is(await outcomeOf("INSERT INTO orders VALUES ('poison')"), '40P01')
      assert.is(await insert('poison'), '40P01')
      assert.is(await insert('poison', 'store'), '40P01')
      assert.is(await insert('o1', 'store'), 'INSERT')

      assert.is(await outcomeOf('BEGIN /* poison */'), 'BEGIN')
      assert.is(await insert('o2', 'store'), 'INSERT')
      assert.is(await insert('poison', 'store'), '40P01')
      assert.is(await insert('o3'), '25P02', 'the transaction is aborted')
      assert.is(await outcomeOf('COMMIT'), 'ROLLBACK')

      assert.is(await outcomeOf("BEGIN; INSERT INTO orders VALUES ('poison')"), '40P01')
      assert.is(await insert('o4'), '25P02', 'a BEGIN in the same query has run')
      assert.is(await outcomeOf('COMMIT'), 'ROLLBACK')

      assert.is(await outcomeOf('SELECT 1 / 0'), '22012', 'other errors stay as they are')
      assert.equal((await client.query('SELECT id FROM orders')).rows, [{ id: 'o1' }])
    } finally {
      await client.end()
      proxy.close()
      await postgres.stop()
    }
  })

  test('a client that only prefers TLS gets error responses, and the server still gets TLS', async () => {
    const postgres = await startPostgres({ hasTls: true })
    const url = await postgres.createDatabase('shop')
    async function ask(query: string, sql: string) {
      const proxy = await rejectingProxy(url + query)
      return run(join(postgresPrograms()!, 'psql'), ['-XAtc', sql, proxy.address])
        .then(String, String)
        .finally(proxy.close)
    }
    try {
      assert.match(await ask('', "SELECT 'poison'"), 'injected by samsa check')
      assert.match(
        await ask('', 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()'),
        /^t$/m,
      )
      assert.match(await ask('?sslmode=require', "SELECT 'poison'"), /^poison$/m)
    } finally {
      await postgres.stop()
    }
  })
}

test.run()
