/** Records of about 250 bytes with their schemas, for `records.ts`. */
import { seededRandom } from '../support/random.ts'

const STATES = ['OPEN', 'SETTLED', 'REFUNDED']

export function payments(count: number) {
  const random = seededRandom(1)
  const integer = (from: number, to: number) => Math.floor(random.between(from, to))
  return Array.from({ length: count }, (_, at) => ({
    reference: `PAY-${at}-${integer(1e8, 1e9)}`,
    createdAt: 1_800_000_000_000 + 13 * at,
    cents: integer(-5_000, 900_000),
    rate: integer(1, 99_999) / 10_000,
    state: random.pick(STATES),
    isInstant: random.chance(0.3),
    payer: {
      name: random.pick(['Zoë Müller', 'Ada Okafor', '李明', 'Juan "JJ" Peña']),
      iban: `DE${integer(1e8, 1e9)}${integer(1e8, 1e9)}`,
    },
    labels: Array.from({ length: integer(1, 4) }, () => `label-${integer(0, 500)}`),
  }))
}

const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
})
const object = (properties: object) => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
})
const [text, whole] = [{ type: 'string' }, { type: 'integer' }]

export const schemaFiles = {
  'payment.avsc': JSON.stringify(
    record('Payment', {
      reference: 'string',
      createdAt: 'long',
      cents: 'int',
      rate: 'double',
      state: { type: 'enum', name: 'State', symbols: STATES },
      isInstant: 'boolean',
      payer: record('Payer', { name: 'string', iban: 'string' }),
      labels: { type: 'array', items: 'string' },
    }),
  ),
  'payment.proto': `syntax = "proto3";
    message Payment {
      string reference = 1; int64 createdAt = 2; sint32 cents = 3; double rate = 4;
      State state = 5; bool isInstant = 6; Payer payer = 7; repeated string labels = 8;
    }
    message Payer { string name = 1; string iban = 2; }
    enum State { OPEN = 0; SETTLED = 1; REFUNDED = 2; }`,
  'payment.schema.json': JSON.stringify(
    object({
      reference: text,
      createdAt: whole,
      cents: whole,
      rate: { type: 'number', minimum: 0 },
      state: { enum: STATES },
      isInstant: { type: 'boolean' },
      payer: object({ name: text, iban: text }),
      labels: { type: 'array', items: text },
    }),
  ),
}
