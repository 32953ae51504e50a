/**
 * Builds the jar, and uses it outside the checkout with the examples of its manual. A command ends only when
 * its clusters have ended, so a cluster that stays behind fails its test.
 */
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { until } from '../support/hang.ts'
import { clientFolder, kafkaLibs, skipOneUnless } from '../support/peers.ts'
import { root, run as runProgram } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { repeats } from '../support/run.ts'
import { builtClone } from './package/project.ts'
import { exampleIn } from './support/examples.ts'
import { afterMove } from './support/moving.ts'

const test = realSuite('the jar')

const manual = readFileSync(join(root, 'docs/guide/java.md'), 'utf8')
const [JUNIT, INSTALL = '', MAVEN, GRADLE, RULE, EMBEDDED, BEAN, DYNAMIC] = Array.from(
  manual.matchAll(/^```\w+\n(.*?)^```/gms),
  ([, code]) => code,
)
const building = INSTALL.replaceAll('$ ', '').trim().replace('\n', ' && ')
const [REPOSITORY, DEPENDENCY] = [
  /<repositories>.*<\/repositories>/s,
  /<dependency>.*<\/dependency>/s,
].map((part) => part.exec(MAVEN!)?.[0])
const [, QUARKUS] =
  /^```java\n(.*?)^```/ms.exec(readFileSync(join(root, 'docs/guide/moving.md'), 'utf8')) ?? []
/** Maven would keep the jar of an earlier run, which has the same version. */
const forgettingJar = 'rm -rf ~/.m2/repository/samsa/samsa'

const built = temporaryFolder()
const SAMSA_CACHE_DIR = temporaryFolder()
// Kafka's own directory also has jose4j, which its client needs for tokens.
const CLASSPATH = ['out', ...[built, kafkaLibs, clientFolder('junit')].map((dir) => join(dir, '*'))]
const quick = '-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1'
const javac = 'javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -proc:none -d out'
const junit = `java ${quick} org.junit.platform.console.ConsoleLauncher execute`
const mvn = 'mvn --batch-mode'
/** They bring spring-kafka 3 and 4. The Kafka client of Spring Boot 3.4 cannot use SASL on Java 25. */
const SPRING_BOOTS = [
  ['3.5.16', 'spring-boot-starter'],
  ['4.2.1', 'spring-boot-starter-kafka'],
] as const

async function project() {
  const TMPDIR = temporaryFolder()
  const MOVED = afterMove('MovedTest.java')
  const snippets = {
    MOVED,
    JUNIT,
    REPOSITORY,
    DEPENDENCY,
    GRADLE,
    RULE,
    EMBEDDED,
    BEAN,
    DYNAMIC,
    QUARKUS,
  }
  const env = { TMPDIR, SAMSA_CACHE_DIR, CLASSPATH: CLASSPATH.join(delimiter) }
  const run = exampleIn('java', { ...snippets, ...env })
  await run(`cp -R '${root}'/tests/real/java/* '${built}'/* .`)
  const dirsLeft = () => readdirSync(TMPDIR).filter((name) => name.startsWith('samsa'))
  return { run, dirsLeft }
}

/** A program with nothing but the jar on its class path. */
async function plainProject() {
  const { run, dirsLeft } = await project()
  await run(`${javac} -cp samsa-*.jar Plain.java`)
  const java = await run('command -v java')
  return { run, dirsLeft, plain: `'${java}' ${quick} -cp 'out:${built}/*' Plain` }
}

function pathWith(node?: string): string {
  const dir = temporaryFolder()
  if (node) writeFileSync(join(dir, 'node'), `#!/bin/sh\n${node}`, { mode: 0o755 })
  return `PATH='${dir}'`
}

if (skipOneUnless('the jar', ['javac', 'kafka-jars', 'junit', 'git'])) {
  test.before(async () => {
    const command = building.replaceAll('../samsa', `'${await builtClone()}'`)
    await runProgram('sh', ['-c', command], { cwd: built, isUnlimited: true })
  })

  test('JVMs unpack it at once, later ones reuse or repair it, and a crash leaves no cluster', async () => {
    const { run, dirsLeft, plain } = await plainProject()
    const output = await run(`${plain} & ${plain} --security SSL; wait`)
    assert.is(output.match(/has read a book/g)?.length, 2, output)

    const own = join(SAMSA_CACHE_DIR, `samsa-jar-${userInfo().username}`)
    assert.equal(readdirSync(SAMSA_CACHE_DIR), [basename(own)])
    assert.is(statSync(own).mode & 0o777, 0o700)
    const [home = '', ...others] = readdirSync(own).map((name) => join(own, name))
    assert.equal(others, [])
    const inode = () => statSync(join(home, 'package.json')).ino
    const before = inode()
    rmSync(join(home, 'dist/runtime/cli'), { recursive: true })
    assert.match(await run(`${pathWith(`exec '${process.execPath}' "$@"`)} ${plain}`), 'a book')
    assert.is(inode(), before)
    // The cluster of a JVM that has crashed ends after it.
    await until(() => dirsLeft().length === 0)
  })

  test('it says what to do without Node, a cache or the command of SAMSA', async () => {
    const { run, plain } = await plainProject()
    const failure = (variable: string) => run(`${variable} ${plain}`, 'fails')
    assert.match(await failure(pathWith()), 'needs Node 26 or later, but there is none on the PATH')
    assert.match(await failure(pathWith('echo v24.1.0')), 'the one on the PATH is v24.1.0')
    assert.match(await failure('SAMSA=missing'), 'SAMSA names missing, which is no command')
    assert.match(await failure('SAMSA_CACHE_DIR=pom.xml'), 'set the variable SAMSA_CACHE_DIR')
    assert.match(await run(`SAMSA=samsa SAMSA_CACHE_DIR=pom.xml ${plain}`), 'a book')
  })

  test('a cluster lives like a container, and has options, records and logins', async () => {
    const { run, dirsLeft } = await project()
    await run('printenv JUNIT >> Scenarios.java && printenv MOVED > MovedTest.java')
    await run(`${javac} Scenarios.java MovedTest.java && cp broker.properties out`)
    const classes = [
      'Moved',
      'Shipping',
      'Lifetime',
      'Records',
      'Container',
      'Annotation',
      'Attributes',
      ...(repeats ? ['Logins'] : []),
    ]
    const output = await run(`${junit} ${classes.map((name) => `-c ${name}Test`).join(' ')}`)
    assert.match(output, new RegExp(`\\b${repeats ? 18 : 17} tests successful`))
    assert.match(output, /samsa: .*warn.* till has an open transaction/)
    assert.not.match(output, 'replaces')
    assert.equal(dirsLeft(), [])
  })

  test('the example takes the cluster of samsa run, and fails if its fault has met nothing', async () => {
    const { run } = await project()
    const inParallel = ['enabled=true', 'mode.default=concurrent']
      .map((setting) => `--config junit.jupiter.execution.parallel.${setting}`)
      .join(' ')
    const tests = `${junit} -c OrdersTest ${inParallel}`
    const file = 'src/test/java/OrdersTest.java'
    const shared = `SAMSA_CONTROL_TOKEN=a-token-of-our-own SAMSA=missing samsa run --control --security SASL_SSL -- ${tests}`
    assert.match(await run(`${javac} ${file} && ${shared}`), /\b2 tests successful/)
    await run(`sed -i 's/"api": "Produce"/"topic": "ordrs"/' ${file} && ${javac} ${file}`)
    const output = await run(tests, 'fails')
    assert.match(output, 'no request met the fault')
    assert.match(output, /\b1 tests successful/)
  })

  if (repeats) declareRepetitions()
}

function declareRepetitions(): void {
  test('Maven finds the jar in the project, and runs the example', async () => {
    const { run } = await project()
    assert.match(await run(`${forgettingJar} && ${mvn} test`), 'Tests run: 2, Failures: 0')
  })

  if (skipOneUnless('Gradle', ['gradle']))
    test('Gradle takes the file, and runs the rule for JUnit 4', async () => {
      const { run } = await project()
      await run(`set -e
        rm src/test/java/*
        printf 'import %s;\\n' 'static org.junit.Assert.*' 'org.junit.*' 'samsa.*' > src/test/java/StockTest.java
        printenv RULE >> src/test/java/StockTest.java
        sed -i "s|// samsa|$(printenv GRADLE)|" build.gradle`)
      const gradle = join(clientFolder('gradle'), 'bin/gradle')
      assert.match(await run(`'${gradle}' --no-daemon test`), 'theTopicIsEmptyAtFirst PASSED')
    })

  test('Quarkus gets its broker from the lines of the manual', async () => {
    const { run, dirsLeft } = await project()
    await run(`set -e
      ${withSamsa('quarkus.xml')}
      rm src/test/java/*
      { printf 'package shop;\\n'; printf 'import %s;\\n' 'io.quarkus.test.common.*' 'java.util.*' 'samsa.*'; printenv QUARKUS; } > src/test/java/Kafka.java
      mv QuarkusOrdersTest.java src/test/java`)
    assert.match(await run(`${mvn} test`), 'Tests run: 1, Failures: 0')
    assert.equal(dirsLeft(), [])
  })

  if (skipOneUnless('Spring', ['spring'])) declareSpring()
}

const withSamsa = (pom: string) => `${forgettingJar}
  printenv REPOSITORY > repository.xml; printenv DEPENDENCY > dependency.xml
  sed -e '/<modelVersion>/r repository.xml' -e '/<dependencies> *$/r dependency.xml' ${pom} > pom.xml`

async function springProject(boot: string, starter: string) {
  const { run, dirsLeft } = await project()
  await run(`set -e
    ${withSamsa('spring.xml')}
    sed -i 's/BOOT/${boot}/; s/STARTER/${starter}/' pom.xml
    rm src/test/java/*`)
  return { run, dirsLeft }
}

function declareSpring(): void {
  test('Spring Boot 2.7 gets an EmbeddedKafkaBroker, which is a class there', async () => {
    const { run, dirsLeft } = await springProject('2.7.18', 'spring-boot-starter')
    await run('sed -i /spring-boot-testcontainers/d pom.xml && mv Boot2.java src/test/java')
    const named = '-Dspring.embedded.kafka.brokers.property=shop.brokers'
    assert.match(await run(`${mvn} ${named} test`), 'Tests run: 5, Failures: 0')
    assert.equal(dirsLeft(), [])
  })

  for (const [boot, starter] of SPRING_BOOTS)
    test(`Spring Boot ${boot} runs the recipes and moved tests, and ends without noise`, async () => {
      const { run, dirsLeft } = await springProject(boot, starter)
      await run(
        'printenv EMBEDDED BEAN DYNAMIC >> Shop.java && mv Shop.java Moves.java src/test/java',
      )
      const output = await run(`${mvn} test`)
      assert.match(output, 'Tests run: 17, Failures: 0')
      assert.match(output, 'the cluster outlives its client: true')
      assert.match(output, 'is not set to any of the clusters [east, west]')
      assert.not.match(output, 'could not be established')
      assert.equal(dirsLeft(), [])
    })
}

test.run()
