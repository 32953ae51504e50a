/**
 * `npm run jar [FOLDER]` writes the package for Java: the classes of `packages/java/samsa/`, with its POM
 * and the built program inside. It needs a JDK, and no build tool.
 * With `-- --maven`, it writes a Maven repository `maven/` that holds the jar.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deliver, filesIn, lines, manifest, programFiles, read, root } from './program.ts'
import { zip } from './zip.ts'

const { version, description, license } = manifest
const JAVA_RELEASE = 25

const pom = lines(
  '<project xmlns="http://maven.apache.org/POM/4.0.0">',
  '  <modelVersion>4.0.0</modelVersion>',
  '  <groupId>samsa</groupId>',
  '  <artifactId>samsa</artifactId>',
  `  <version>${version}</version>`,
  `  <description>${description}</description>`,
  `  <licenses><license><name>${license}</name></license></licenses>`,
  '</project>',
)

/** Writes a source file for each type of `signatures.txt`. */
function writeSignatures(dir: string): void {
  const [, ...sections] = String(read('packages/java/signatures.txt')).split(/^package /m)
  const nameOf = (section: string) => section.slice(0, section.indexOf(';'))
  const imports = sections.map((section) => `import ${nameOf(section)}.*;`)
  for (const section of sections) {
    const folder = join(dir, ...nameOf(section).split('.'))
    mkdirSync(folder, { recursive: true })
    for (const [type, name] of section.matchAll(/^.*?(?:class|interface) (\w+).*/gm)) {
      const source = lines(`package ${nameOf(section)};`, ...imports, `public ${type}`)
      writeFileSync(join(folder, `${name}.java`), source)
    }
  }
}

function fail(message: string): never {
  console.error(message)
  process.exit(1)
}

/** Maven and Gradle prefer JAVA_HOME, too. */
function findCompiler(): string {
  const bin = join(process.env['JAVA_HOME'] ?? '', 'bin')
  const hasHome = ['javac', 'javac.exe'].some((name) => existsSync(join(bin, name)))
  const javac = hasHome ? join(bin, 'javac') : 'javac'
  const { stdout } = spawnSync(javac, ['-version'], { encoding: 'utf8' })
  if (Number(/^javac (\d+)/m.exec(stdout)?.[1] ?? 0) < JAVA_RELEASE)
    fail(`The jar needs a JDK, ${JAVA_RELEASE} or later. Put javac on the PATH, or set JAVA_HOME.`)
  return javac
}

function compile(): [string, Buffer][] {
  const javac = findCompiler()
  const dir = mkdtempSync(join(tmpdir(), 'samsa-jar-'))
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }))
  writeSignatures(dir)
  const flags = ['-g', '-parameters', '-proc:none', '-implicit:none', '-Xlint:all']
  const args = [
    `--release=${JAVA_RELEASE}`,
    ...flags,
    '-cp',
    dir,
    '-d',
    dir,
    ...filesIn('packages/java/samsa'),
  ]
  if (spawnSync(javac, args, { cwd: root, stdio: 'inherit' }).status !== 0)
    fail('javac has failed.')
  const names = readdirSync(join(dir, 'samsa')).sort()
  return names.map((name) => [`samsa/${name}`, readFileSync(join(dir, 'samsa', name))])
}

const classes = compile()
const paths = await programFiles()
// In an archive of its own, the program does not slow down the tools that scan a class path.
const program = zip(new Map(paths.map((path) => [path, read(path)])))
const digest = createHash('sha256').update(program).digest('hex').slice(0, 16)
const factory = 'org.springframework.test.context.ContextCustomizerFactory'
const files = new Map([
  ['META-INF/MANIFEST.MF', lines('Manifest-Version: 1.0', 'Automatic-Module-Name: samsa')],
  ['META-INF/LICENSE', read('LICENSE')],
  ['META-INF/maven/samsa/samsa/pom.xml', pom],
  ['META-INF/spring.factories', lines(`${factory}=samsa.SpringCustomizerFactory`)],
  ...classes,
  ['samsa/program.txt', lines(`${version}-${digest}`, ...paths)],
  ['samsa/program.zip', program],
])
const isRepository = process.argv.includes('--maven')
if (!isRepository) deliver(`samsa-${version}.jar`, zip(files))
for (const [extension, content] of isRepository ? Object.entries({ jar: zip(files), pom }) : []) {
  const path = `maven/samsa/samsa/${version}/samsa-${version}.${extension}`
  deliver(path, content)
  deliver(`${path}.sha1`, Buffer.from(createHash('sha1').update(content).digest('hex')))
}
