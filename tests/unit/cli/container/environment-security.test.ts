/** `--from-env`: users and certificates, as Compose files give them. */
import { mkdirSync, rmSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listenerSecurityOf } from '../../../../runtime/config/listener-security.ts'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { mount, newRoot, PLAIN, read, refusal, root, usersAt } from './variables.ts'

const test = suite('security from the environment')
test.before.each(newRoot)

const withSasl = `
  K_LISTENERS=SASL_PLAINTEXT://:9092,SASL_PLAINTEXT_HOST://:9094
  K_LISTENER_SECURITY_PROTOCOL_MAP=SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_PLAINTEXT_HOST:SASL_PLAINTEXT
  K_SASL_ENABLED_MECHANISMS=PLAIN`

test('users come from variables with each spelling of a listener, also over several lines', () => {
  const { node, warnings } = read(withSasl, {
    KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} \\\n  user_a="1";\n`,
    KAFKA_LISTENER_NAME_SASL_PLAINTEXT_HOST_PLAIN_SASL_JAAS_CONFIG: `${PLAIN}\n  user_b="2";`,
    KAFKA_LISTENER_NAME_SASL__PLAINTEXT_SCRAM___SHA___256_CONNECTIONS_MAX_REAUTH_MS: '5',
  })
  assert.equal(
    [usersAt(node, 'SASL_PLAINTEXT'), usersAt(node, 'SASL_PLAINTEXT_HOST'), warnings],
    [{ a: '1' }, { b: '2' }, []],
  )
  assert.ok(
    node.properties.has('listener.name.sasl_plaintext.scram-sha-256.connections.max.reauth.ms'),
  )
})

test('a missing JAAS file only shuts out the logins that no other setting gives', () => {
  const missing = `K_OPTS=-Djava.security.auth.login.config=${root}/missing.conf`
  const own = `K_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=${PLAIN} user_a="1";`
  const { node, warnings } = read(`${withSasl}\n${missing}\n${own}`)
  assert.equal(
    [usersAt(node, 'SASL_PLAINTEXT'), usersAt(node, 'SASL_PLAINTEXT_HOST')],
    [{ a: '1' }, {}],
  )
  assert.match(warnings.join(), 'missing.conf is missing')
  const bitnami = `${withSasl}\n${missing}\nK_CFG_NUM_PARTITIONS=1`
  const users = '\nK_CLIENT_USERS=shop\nK_CLIENT_PASSWORDS=secret'
  assert.equal(usersAt(read(bitnami + users).node, 'SASL_PLAINTEXT'), { shop: 'secret' })
  const several = `${bitnami + users}\nK_CFG_NODE_ID=1\nK_CFG_PROCESS_ROLES=broker\nK_CFG_CONTROLLER_QUORUM_VOTERS=2@b:9093\nK_LISTENER_SECURITY_PROTOCOL_MAP=SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_PLAINTEXT_HOST:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT\nK_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT\nK_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN\nK_INTER_BROKER_USER=shop`
  const passwords = () =>
    JSON.stringify([usersAt(read(several).node, 'SASL_PLAINTEXT'), read(several).warnings])
  assert.not.match(passwords(), /bitnami/i)
  const handler =
    'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler'
  const unsigned = `K_LISTENER_NAME_SASL__PLAINTEXT_OAUTHBEARER_SASL_SERVER_CALLBACK_HANDLER_CLASS=${handler}`
  assert.match(refusal(`${withSasl}\n${missing}\n${own}\n${unsigned}`), /^KAFKA_OPTS: cannot read/)
  // The image's well-known password must not take the place of a file that was forgotten.
  assert.match(refusal(bitnami), /^KAFKA_OPTS: cannot read/)
})

test('users come from the JAAS file of KAFKA_OPTS, and an error shows none of it', () => {
  const sections = [
    `\ufeff// Brokers\nKafkaServer {\n\t${PLAIN}\n\tuser_a="x\\"};y";\n};`,
    `sasl_plaintext_host.KafkaServer { ${PLAIN} user_b="2"; };`,
    'Client {};',
  ]
  const file = mount('jaas.conf', sections.join('\n').replaceAll('\n', '\r\n'))
  const block = `${withSasl}\nK_OPTS=-Xmx1G -Djava.security.auth.login.config=${file}`
  const { node } = read(block)
  assert.equal(
    [usersAt(node, 'SASL_PLAINTEXT'), usersAt(node, 'SASL_PLAINTEXT_HOST')],
    [{ a: 'x"};y' }, { b: '2' }],
  )
  mount('jaas.conf', `KafkaServer { ${PLAIN} user_a=="a-secret"; };`)
  assert.match(refusal(block), /jaas\.conf:1: section 1: cannot read option 1(?!.*secret)/)
  mount('jaas.conf', `KafkaServer { ${PLAIN} user_a="a-secret" };`)
  assert.match(refusal(block), /section 1: end it with a semicolon(?!.*backslash)/)
  rmSync(file)
  assert.match(refusal(block), /^KAFKA_OPTS: cannot read .*; mount the file there/)
  mkdirSync(file)
  assert.match(refusal(block), /^KAFKA_OPTS: cannot read .*; Docker mounts a directory/)
})

const ofBitnami = `
  K_CFG_NODE_ID=0
  K_CFG_LISTENERS=CLIENT://:9092,CONTROLLER://:9093
  K_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
  K_CFG_INTER_BROKER_LISTENER_NAME=CLIENT
  K_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN
  K_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN`

test("Bitnami's users log in, but never with its default password", () => {
  const block = `${ofBitnami}\nK_CLIENT_USERS=a,b\nK_CLIENT_PASSWORDS=1,2`
  const { node, scramUsers, warnings } = read(`${block}\nK_CONTROLLER_PASSWORD=3`)
  assert.equal([node.nodeId, warnings], [0, []])
  assert.equal(
    [usersAt(node, 'CLIENT'), usersAt(node, 'CONTROLLER')],
    [{ a: '1', b: '2' }, { controller_user: '3' }],
  )
  assert.is(scramUsers.length, 4)
  assert.equal(usersAt(read(block).node, 'CONTROLLER'), {})
  assert.match(refusal(`${block},3`), 'one password for each')
  assert.match(refusal(ofBitnami), /^KAFKA_CLIENT_PASSWORDS: set it/)
  assert.match(
    refusal(`${block}\nK_CFG_CONTROLLER_QUORUM_VOTERS=0@a:9093,1@b:9093`),
    /^KAFKA_(CONTROLLER|INTER_BROKER)_PASSWORD: set it/,
  )
  const older = read(`${ofBitnami}\nK_BROKER_USER=a\nK_BROKER_PASSWORD=1`)
  assert.equal(usersAt(older.node, 'CLIENT'), { a: '1' })
})

test('a variable that was not expanded never becomes a password', () => {
  const block = `${ofBitnami}\nK_CLIENT_USERS=a,b\nK_CLIENT_PASSWORDS=1,2`
  const withJaas = (options: string, more = '') => {
    const file = mount('jaas.conf', `KafkaServer {\n${PLAIN} ${options};\n};${more}`)
    return `${withSasl}\nK_OPTS=-Djava.security.auth.login.config=${file}`
  }
  for (const text of ['$(X)', '$SECRET', `\${SECRET}`, `\${env:SECRET}`]) {
    for (const [variable, value] of [
      ['CLIENT_PASSWORDS', `1,${text}`],
      ['INTER_BROKER_PASSWORD', text],
      ['CONTROLLER_PASSWORD', text],
    ]) {
      const why = refusal(`${block}\nK_${variable}=${value}`)
      assert.match(why, new RegExp(`^KAFKA_${variable}: .* is not replaced.*${variable}_FILE$`))
    }
    assert.match(refusal(withJaas(`"user_a@b"="${text}"`)), /jaas\.conf:2: .* is not replaced/)
  }

  // A password may really look like that, and other programs may read other sections.
  const fromFile = `${block}\nK_CLIENT_PASSWORDS_FILE=${mount('passwords', '$(X),a$BC')}`
  assert.equal(usersAt(read(fromFile).node, 'CLIENT'), { a: '$(X)', b: 'a$BC' })
  const escaped = withJaas(
    `/* \${A} */ user_a="\\$SECRET" user_b="$\\{B}"`,
    `KafkaClient { ${PLAIN} password="\${C}"; };`,
  )
  assert.equal(usersAt(read(escaped).node, 'SASL_PLAINTEXT'), { a: '$SECRET', b: `\${B}` })
})

test('a single node puts the listener first at which it can log in itself', () => {
  const first = (protocol: string) =>
    read(`
      K_CFG_LISTENERS=A://:9092,B://:9093,C://:9094
      K_CFG_LISTENER_SECURITY_PROTOCOL_MAP=A:SASL_PLAINTEXT,B:${protocol},C:SASL_PLAINTEXT
      K_CLIENT_PASSWORDS=1
      K_CFG_INTER_BROKER_LISTENER_NAME=C`).node.listeners.advertisedBroker[0]?.name
  assert.equal(['PLAINTEXT', 'SASL_PLAINTEXT'].map(first), ['B', 'C'])
})

test('certificates are found where the images expect them', () => {
  const authority = createAuthority()
  const { key, certificate } = authority.issue('kafka')
  mount('etc/kafka/secrets/kafka.pem', key + certificate)
  mount('etc/kafka/secrets/password', 'a-secret\r\n')
  const { node } = read(`
    K_LISTENERS=SSL://:9092
    K_SSL_KEYSTORE_TYPE=PEM
    K_SSL_KEYSTORE_FILENAME=kafka.pem
    K_SSL_KEY_CREDENTIALS=password`)
  assert.is(listenerSecurityOf(node, 'SSL').tls?.passphrase, 'a-secret')
  assert.match(
    refusal('K_LISTENERS=SSL://:9092\nK_SSL_KEY_CREDENTIALS=changeit'),
    /^KAFKA_SSL_KEY_CREDENTIALS: its file is missing; name a file that holds the password/,
  )

  const files = {
    'keystore.key': key,
    'keystore.pem': certificate,
    'truststore.pem': authority.certificate,
  }
  for (const [name, text] of Object.entries(files))
    mount(`opt/bitnami/kafka/config/certs/kafka.${name}`, text)
  const clientAuth = (more: string) =>
    listenerSecurityOf(read(`K_CFG_LISTENERS=SSL://:9092\nK_TLS_TYPE=PEM\n${more}`).node, 'SSL').tls
      ?.clientAuth
  assert.equal(['', 'K_TLS_CLIENT_AUTH=none', 'K_TLS_SSL_CLIENT_AUTH=requested'].map(clientAuth), [
    'required',
    'none',
    'requested',
  ])
})

test('a listener keeps its setting although the name of another one begins alike', () => {
  const { key, certificate } = createAuthority().issue('kafka')
  const { node } = read(`
    K_LISTENERS=A://:9092,A_SSL://:9093
    K_LISTENER_SECURITY_PROTOCOL_MAP=A:SSL,A_SSL:SSL
    K_SSL_KEYSTORE_TYPE=PEM
    K_SSL_KEYSTORE_LOCATION=${mount('kafka.pem', key + certificate)}
    K_SSL_TRUSTSTORE_TYPE=PEM
    K_SSL_TRUSTSTORE_LOCATION=${mount('ca.pem', certificate)}
    K_LISTENER_NAME_A_SSL_CLIENT_AUTH=required
    K_LISTENER_NAME_A_SSL_SSL_CLIENT_AUTH=requested`)
  assert.equal(
    ['A', 'A_SSL'].map((name) => listenerSecurityOf(node, name).tls?.clientAuth),
    ['required', 'requested'],
  )
})

test('two variables that disagree about security are rejected', () => {
  const open = 'K_CFG_LISTENERS=SSL://:9092\nK_CFG_SSL_CLIENT_AUTH=none'
  for (const other of ['SSL_CLIENT_AUTH', 'TLS_CLIENT_AUTH']) {
    assert.match(refusal(`${open}\nK_${other}=required`), /CLIENT_AUTH differ; remove one/)
  }
})

test('a variable that asks for security is never passed over', () => {
  const { warnings } = read(
    'K_CLIENT_PASSWORDS=a-secret\nK_SASL_ENABLED_MECHANISMS=PLAIN\nK_ZOOKEEPER_PASSWORD=a-secret',
  )
  assert.equal(warnings, [
    'these variables have no effect here: KAFKA_ZOOKEEPER_PASSWORD',
    'these variables ask for security, but protect nothing: KAFKA_CLIENT_PASSWORDS, KAFKA_SASL_ENABLED_MECHANISMS. The listeners are PLAINTEXT:PLAINTEXT,SUBNET:PLAINTEXT, and PLAINTEXT lets everybody in',
  ])
  assert.match(refusal('K_AUTHORISER_CLASS_NAME=a'), 'did you mean KAFKA_AUTHORIZER_CLASS_NAME?')
  assert.match(
    refusal('K_LISTENER_NAME_A_SSL_CLEINT_AUTH=required'),
    'KAFKA_LISTENER_NAME_A_SSL_CLIENT_AUTH?',
  )
  assert.match(read('K_SUPER_USERS=User:a').warnings.join(), 'protect nothing: KAFKA_SUPER_USERS')
  assert.match(
    refusal('K_SSL_CLIENT_AUTH=required'),
    /^KAFKA_SSL_CLIENT_AUTH: no listener uses TLS/,
  )
  assert.match(refusal('ALLOW_PLAINTEXT_LISTENER=no'), 'PLAINTEXT lets everybody in')
  assert.match(refusal('K_AUTHORIZER_CLASS_NAME=io.example.Rbac'), 'is not offered')
  assert.match(
    refusal(withSasl),
    /^KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: set it/,
  )
  assert.match(refusal('K_LISTENERS=SSL://:9092'), /^KAFKA_SSL_KEYSTORE_LOCATION: /)
  assert.match(
    refusal(
      'SCHEMA_REGISTRY_LISTENERS=http://0.0.0.0:8081\nSCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC',
    ),
    /^SCHEMA_REGISTRY_AUTHENTICATION_METHOD: /,
  )
})

test('a near miss of a variable for security, retention or replication stops the start', () => {
  const block = 'K_LISTENERS=MY_TLS://:9092\nK_LISTENER_SECURITY_PROTOCOL_MAP=MY_TLS:PLAINTEXT'
  for (const [written, meant] of [
    ['LOG_RETENTION_HOUR', 'LOG_RETENTION_HOURS'],
    ['CFG_MIN_INSYNC_REPLICA', 'CFG_MIN_INSYNC_REPLICAS'],
    ['PRINCIPAL_BUILDER_CLAS', 'PRINCIPAL_BUILDER_CLASS'],
    ['SSL_ENGINE_FACTORY_CLAS', 'SSL_ENGINE_FACTORY_CLASS'],
    ['AUTHORIZER_CLASS', 'AUTHORIZER_CLASS_NAME'],
    ['LISTENER_NAME_MY_TLS_SSL_CLIENT_AUHT', 'LISTENER_NAME_MY_TLS_SSL_CLIENT_AUTH'],
  ]) {
    assert.is(
      refusal(`${block}\nK_${written}=1`),
      `KAFKA_${written}: there is no such configuration; did you mean KAFKA_${meant}?`,
    )
  }
})

test('the default never replaces an invalid retention, also in a variable of another image', () => {
  const block = 'K_CFG_NODE_ID=1\nK_CFG_NUM_PARTITIONS=2\nK_CFG_LOG_ROLL_HOURS=1'
  assert.match(read(`${block}\nK_MESSAGE_MAX_BYTES=large`).warnings.join(), 'the default is used')
  assert.match(refusal(`${block}\nK_LOG_RETENTION_HOURS=forever`), /^KAFKA_LOG_RETENTION_HOURS: /)
})

test.run()
