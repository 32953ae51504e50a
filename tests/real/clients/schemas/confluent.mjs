/** @confluentinc/schemaregistry does the work that `job.ts` describes. */
import { job, peer, statusOf, work } from './kafka.mjs'

// The package's index would also load the libraries of three clouds, which takes seconds.
const part = (path) => peer(`@confluentinc/schemaregistry/dist/${path}`)
const { SchemaRegistryClient } = part('schemaregistry-client')
const { HeaderSchemaIdSerializer, SerdeType } = part('serde/serde')
const { AvroSerializer, AvroDeserializer } = part('serde/avro')
const { JsonSerializer, JsonDeserializer } = part('serde/json')
const { ProtobufSerializer, ProtobufDeserializer } = part('serde/protobuf')
const { createFileRegistry, createMutableRegistry, fromJson } = peer('@bufbuild/protobuf')
const { FileDescriptorProtoSchema, file_google_protobuf_timestamp } = peer('@bufbuild/protobuf/wkt')

const connect = (password = job.password) =>
  new SchemaRegistryClient({
    baseURLs: [job.url],
    basicAuthCredentials: {
      credentialsSource: 'USER_INFO',
      userInfo: `${job.username}:${password}`,
    },
  })
const client = connect()

const [addressFile, orderFile] = job.descriptors.map((each) =>
  fromJson(FileDescriptorProtoSchema, each),
)
const Order = createFileRegistry(orderFile, (name) =>
  name === addressFile.name ? addressFile : file_google_protobuf_timestamp,
).getMessage('shop.Order')

// Their client has a cache of its own, so they must fetch every schema.
const reader = connect()
const deserializers = {
  AVRO: new AvroDeserializer(reader, SerdeType.VALUE, {}),
  JSON: new JsonDeserializer(reader, SerdeType.VALUE, { validate: true }),
  PROTOBUF: new ProtobufDeserializer(reader, SerdeType.VALUE, {}),
}

/** @returns the class of the serializer, its configuration, and the order as it takes it */
async function prepare(topic, schemaType, { name, address, order }) {
  if (schemaType === 'PROTOBUF') {
    const conf = { autoRegisterSchemas: true, registry: createMutableRegistry(Order) }
    return [ProtobufSerializer, conf, fromJson(Order, job.order)]
  }
  await client.register(name, { schemaType, schema: address })
  const references = [{ name, subject: name, version: 1 }]
  await client.register(`${topic}-value`, { schemaType, schema: order, references })
  const Serializer = schemaType === 'AVRO' ? AvroSerializer : JsonSerializer
  return [Serializer, { useLatestVersion: true }, job.order]
}

await work('confluent', {
  async write(topic, format, schemas) {
    const [Serializer, conf, order] = await prepare(topic, format, schemas)
    const headers = {}
    const serialize = (more) =>
      new Serializer(client, SerdeType.VALUE, { ...conf, ...more }).serialize(topic, order, headers)
    return [
      { key: 'id', value: await serialize({}) },
      {
        key: 'guid',
        value: await serialize({ schemaIdSerializer: HeaderSchemaIdSerializer }),
        headers,
      },
    ]
  },

  async admin(subject) {
    const first = await client.register(subject, { schema: job.first })
    const second = await client.register(subject, { schema: job.compatible })
    await client.updateCompatibility(subject, 'FULL')
    return {
      incompatible: await statusOf(client.register(subject, { schema: job.incompatible })),
      isCompatible: await client.testSubjectCompatibility(subject, { schema: job.incompatible }),
      isFound: (await connect().getId(subject, { schema: job.first })) === first,
      isLatest: (await client.getLatestSchemaMetadata(subject)).id === second,
      isListed: (await client.getAllSubjects()).includes(subject),
      versions: await client.getAllVersions(subject),
      level: await client.getCompatibility(subject),
      defaultLevel: await client.getDefaultCompatibility(),
      deletedVersion: await client.deleteSubjectVersion(subject, 2),
      deletedSoftly: await client.deleteSubject(subject),
      deletedForGood: await client.deleteSubject(subject, true),
      unknown: await statusOf(client.getAllVersions(subject)),
      wrongPassword: await statusOf(connect('wrong').getAllSubjects()),
    }
  },

  async decode(topic, { value, headers }) {
    const decoded = await deserializers[topic.split('-')[1]].deserialize(topic, value, headers)
    return JSON.parse(
      JSON.stringify(decoded, (key, each) => (key === '$typeName' ? undefined : each)),
    )
  },
})
