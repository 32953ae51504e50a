// The peers of `records.ts`: one library converts between lines of JSON and a file of bytes, without Kafka.
const { readFileSync, writeFileSync } = require('node:fs')

const [format, direction] = process.argv.slice(2)
const text = (file) => readFileSync(file, 'utf8')
const codecs = {
  avro() {
    const type = require('avsc').Type.forSchema(JSON.parse(text('payment.avsc')))
    return { encode: (value) => type.toBuffer(value), decode: (bytes) => type.fromBuffer(bytes) }
  },
  proto() {
    const type = require('protobufjs').parse(text('payment.proto')).root.lookupType('Payment')
    return {
      encode: (value) => type.encode(type.fromObject(value)).finish(),
      decode: (bytes) => type.toObject(type.decode(bytes), { longs: Number, enums: String }),
    }
  },
  json() {
    const Ajv = require('ajv')
    const isValid = new Ajv().compile(JSON.parse(text('payment.schema.json')))
    return {
      encode: (value) => isValid(value) && Buffer.from(JSON.stringify(value)),
      decode: JSON.parse,
    }
  },
}
const { encode, decode } = codecs[format]()

if (direction === 'encode') {
  const lines = text('payments.jsonl').trimEnd().split('\n')
  const all = Buffer.allocUnsafe(400 * lines.length)
  let end = 0
  for (const line of lines) {
    const bytes = encode(JSON.parse(line))
    all.set(bytes, all.writeUInt16BE(bytes.length, end))
    end += 2 + bytes.length
  }
  writeFileSync('encoded', all.subarray(0, end))
} else {
  const all = readFileSync('encoded')
  let output = ''
  for (let at = 0; at < all.length; at += 2 + all.readUInt16BE(at)) {
    output += `${JSON.stringify(decode(all.subarray(at + 2, at + 2 + all.readUInt16BE(at))))}\n`
    if (output.length < 65_536) continue
    writeFileSync(1, output)
    output = ''
  }
  writeFileSync(1, output)
}
