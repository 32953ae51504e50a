/** A node rejects wrong settings of TLS and logins in one line that names the setting. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path/posix'
import { UnsecuredJWT } from 'jose'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeConfig } from '../../../../runtime/config/config.ts'
import { listenerSecurityOf } from '../../../../runtime/config/listener-security.ts'
import { parseProperties } from '../../../../runtime/config/properties.ts'
import { bearerValidator } from '../../../../runtime/node/security/bearer-tokens.ts'
import { fakeClock } from '../../../support/clock.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'

const test = suite('security of listeners')
const dir = temporaryFolder()
const file = join(dir, 'store')
const STORE = 'PRIVATE KEY----- CERTIFICATE-----'
writeFileSync(file, STORE)
writeFileSync(`${file}.p12`, Buffer.from('30820a00020103', 'hex'))

function security(protocol: string, lines: string[]) {
  const node = [
    'process.roles=broker',
    'node.id=1',
    'nats.token=a',
    `listeners=${protocol}://:9092`,
  ]
  return listenerSecurityOf(nodeConfig(parseProperties([...node, ...lines].join('\n'))), protocol)
}
const plainWith = (passwords: Record<string, string>) => [
  { name: 'PLAIN', sessionMsMax: 0, users: new Map(Object.entries(passwords)) },
]
const plainModule = 'org.apache.kafka.common.security.plain.PlainLoginModule'
const prefix = 'listener.name.sasl_ssl.'
const users = `${prefix}plain.sasl.jaas.config=${plainModule} required user_a="1" user_b="2";`

test('a configuration of the listener comes before that of the node', () => {
  const { mechanisms, tls } = security('SASL_SSL', [
    'sasl.enabled.mechanisms=GSSAPI',
    `${prefix}sasl.enabled.mechanisms=PLAIN`,
    users,
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${dir}/missing`,
    `${prefix}ssl.keystore.location=${file}`,
    'ssl.enabled.protocols=TLSv1.3',
  ])
  assert.equal(mechanisms, plainWith({ a: '1', b: '2' }))
  assert.is(String(tls?.key), STORE)
  assert.is(tls?.minVersion, 'TLSv1.3')
})

const pem = ['ssl.keystore.type=PEM', `ssl.keystore.location=${file}`]
const trust = 'ssl.truststore.certificates=text'
const plain = ['sasl.enabled.mechanisms=PLAIN', users]
for (const [what, lines, why] of [
  ['Kerberos, the default,', [], /^sasl.enabled.mechanisms: GSSAPI is not offered/],
  [
    'a login without users',
    ['sasl.enabled.mechanisms=PLAIN'],
    /^listener.name.sasl_ssl.plain.sasl.jaas.config: set it to .*PlainLoginModule/,
  ],
  [
    'TLS without a certificate',
    plain,
    /^ssl.keystore.location: a listener uses TLS; set it to a file with the private key and the certificate$/,
  ],
  [
    'a file that is no store',
    [...plain, `ssl.keystore.location=${file}`],
    /^ssl.keystore.location: .* is no JKS, PKCS12 or PEM file/,
  ],
  [
    'a PKCS12 file with the type PEM',
    [...plain, 'ssl.keystore.type=PEM', `ssl.keystore.location=${file}.p12`],
    /^ssl.keystore.type: set it to PKCS12/,
  ],
  [
    'a file that is missing',
    [...plain, 'ssl.keystore.type=PEM', `ssl.keystore.location=${dir}/missing`],
    /^ssl.keystore.location: cannot read .*missing/,
  ],
] as const) {
  test(`refused: ${what}`, () => {
    assert.throws(
      () => security('SASL_SSL', [...lines]),
      (error: Error) => why.test(error.message),
    )
  })
}

const oauth = ['sasl.enabled.mechanisms=OAUTHBEARER']
const ofOauth = `${prefix}oauthbearer.`
const keys = `${ofOauth}sasl.oauthbearer.jwks.endpoint.url=file:/keys.json`
const unsigned = `${ofOauth}sasl.jaas.config=a.Module required unsecuredLoginStringClaim_sub="a";`
const handler = `${ofOauth}sasl.server.callback.handler.class`
for (const [what, lines, why] of [
  ['no keys', [], /^sasl.oauthbearer.jwks.endpoint.url: set it.*unsigned tokens/],
  [
    'no keys for the validating handler',
    [
      unsigned,
      `${handler}=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    ],
    /jwks.endpoint.url: set it/,
  ],
  ['a plug-in', [unsigned, `${handler}=org.example.Handler`], /handler.class: Java classes/],
  ['a path in place of a URL', [keys.replace('file:', '')], /url: write a URL/],
  ['no issuer', [keys], /expected.issuer: .*allow.unverified.issuer=true/],
  ['no audience', [keys, 'sasl.oauthbearer.allow.unverified.issuer=true'], /expected.audience: /],
  [
    'a wrong number',
    [unsigned, `${ofOauth}connections.max.reauth.ms=1h`],
    /connections.max.reauth.ms/,
  ],
] as const) {
  test(`OAUTHBEARER is refused with ${what}`, () => {
    assert.throws(() => security('SASL_SSL', [...pem, ...oauth, ...lines]), why)
  })
}

test('each mechanism may have sessions of its own length', () => {
  const { mechanisms = [] } = security('SASL_SSL', [
    ...pem,
    'sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512',
    'connections.max.reauth.ms=1000',
    `${prefix}scram-sha-512.connections.max.reauth.ms=5000`,
  ])
  assert.equal(
    mechanisms.map(({ sessionMsMax }) => sessionMsMax),
    [1_000, 5_000],
  )
})

test('the first mapping rule that matches the whole subject names the user', () => {
  const mapping = (rules: string) =>
    security('SSL', [...pem, `ssl.principal.mapping.rules=${rules}`]).nameOfSubject
  const rules = 'RULE:^CN=(.*?),OU=Apps$/$1/L, RULE:(?i)cn=([^,]*),o=(.*)/$1@$2/U,RULE:CN=x/y/'
  const subjects = ['CN=Billing,OU=Apps', 'CN=ann,O=Acme', 'CN=xx']
  assert.equal(
    subjects.map((subject) => mapping(rules)?.(subject)),
    ['billing', 'ANN@ACME', undefined],
  )
  assert.is(mapping(`${rules},DEFAULT`)?.('CN=xx'), 'CN=xx')
  for (const wrong of ['RULE:CN=(.*)/$1', 'RULE:(/x/', 'default', 'RULE:\\\\p{Alpha}/x/']) {
    assert.throws(() => mapping(wrong), /^ssl.principal.mapping.rules: Invalid rule/)
  }
})

test('names of users may contain dots and hyphens', () => {
  const { mechanisms } = security('SASL_SSL', [
    ...[...pem, 'sasl.enabled.mechanisms=PLAIN'],
    `${prefix}plain.sasl.jaas.config=${plainModule} required user_my-app="1" user_a.b="2";`,
  ])
  assert.equal(mechanisms, plainWith({ 'my-app': '1', 'a.b': '2' }))
})

test('a listener with a login asks for certificates only if it is itself configured so', () => {
  const auth = (protocol: string, ...lines: string[]) =>
    security(protocol, [...pem, ...plain, trust, ...lines]).tls?.clientAuth
  assert.is(auth('SSL', 'ssl.client.auth=required'), 'required')
  assert.is(auth('SASL_SSL', 'ssl.client.auth=required'), 'none')
  assert.is(auth('SASL_SSL', `${prefix}ssl.client.auth=required`), 'required')
})

test('a misspelt value for one listener is rejected like one for all', () => {
  const why = /listener\.name\.ssl\.ssl\.client\.auth/
  assert.throws(
    () => security('SSL', [...pem, 'listener.name.ssl.ssl.client.auth=REQUIRED']),
    (error: Error) => why.test(error.message),
  )
})

for (const [what, lines, why, advice] of [
  [
    'a principal builder with ACLs',
    [
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'principal.builder.class=org.example.Names',
    ],
    /^principal.builder.class: .*remove it/,
    'principal.builder.class=',
  ],
  [
    'a TLS engine that checks clients',
    [trust, 'ssl.client.auth=required', 'ssl.engine.factory.class=org.example.Engine'],
    /^ssl.engine.factory.class: .*remove it/,
    'ssl.engine.factory.class=',
  ],
  [
    "a provider's way to check clients",
    [trust, 'ssl.client.auth=required', 'ssl.trustmanager.algorithm=Spiffe'],
    /^ssl.trustmanager.algorithm: Spiffe .*remove it/,
    'ssl.trustmanager.algorithm=PKIX',
  ],
  [
    'client certificates without a trust store',
    ['ssl.client.auth=required'],
    /^ssl.truststore.location: set it .*public authority/,
    'ssl.truststore.certificates=text',
  ],
  [
    'an empty location of the trust store',
    ['ssl.client.auth=requested', 'ssl.truststore.location='],
    /^ssl.truststore.location: set it .*public authority/,
    'ssl.truststore.certificates=text',
  ],
  [
    'a trust store that inline certificates would hide',
    ['ssl.truststore.certificates=text', `listener.name.ssl.ssl.truststore.location=${file}`],
    /truststore.location: ssl.truststore.certificates is set, too/,
    'listener.name.ssl.ssl.truststore.location=',
  ],
  [
    'a key store that an inline key would hide',
    ['ssl.keystore.key=text', 'ssl.keystore.certificate.chain=text'],
    /^ssl.keystore.location: ssl.keystore.key is set, too/,
    'listener.name.ssl.ssl.keystore.key=',
  ],
] as const) {
  test(`refused, until the advice is followed: ${what}`, () => {
    assert.throws(() => security('SSL', [...pem, ...lines]), why)
    assert.ok(security('SSL', [...pem, ...lines, advice]).tls)
  })
}

test('only the module of PLAIN has users, as in Kafka', () => {
  const other = `${prefix}plain.sasl.jaas.config=org.example.Ldap required user_a="1";`
  assert.throws(
    () => security('SASL_SSL', [...pem, ...plain, other]),
    /set it to .*PlainLoginModule/,
  )
})

test('a login module without options starts, warns, and accepts no token', async () => {
  const bare = 'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=a.Module required;'
  const [mechanism] = security('SASL_PLAINTEXT', [...oauth, bare]).mechanisms ?? []
  assert.ok(mechanism && 'bearer' in mechanism)
  const lines: LogLine[] = []
  const validate = await bearerValidator(mechanism.bearer, {
    log: loggedTo(lines),
    clock: fakeClock(),
  } as never)
  const token = new UnsecuredJWT({ sub: 'admin', exp: 2 ** 40 }).encode()
  assert.match(JSON.stringify(await validate(token)), 'invalid_token')
  assert.match(lines[0]?.message ?? '', /rejects all tokens.*unsecuredLoginStringClaim_sub/)
})

test.run()
