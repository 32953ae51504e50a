/**
 * A stand-in for a container engine. It carries out the steps of examples/Dockerfile, and runs the
 * services of a Compose file on test hosts: each with its own process ids, as the image's user, and in a
 * read-only root. This machine's /usr and Node 24 stand for the base image.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parse } from 'yaml'
import { eventually } from '../../support/hang.ts'
import { node24 } from '../../support/peers.ts'
import type { Host } from '../support/hosts.ts'
import { type Program, root, run, start } from '../support/processes.ts'

type Step = { instruction: string; text: string }

export type Image = {
  folder: string
  /** The text of an instruction of the last stage, such as USER. */
  of(instruction: string): string
}

export type Service = {
  command?: string
  environment?: Record<string, string | number>
  volumes?: string[]
}

export type Container = Program & {
  /** As `docker exec`. */
  exec(...command: string[]): Program
  /** Runs the image's HEALTHCHECK until it exits with this code. @returns its output */
  untilHealth(code: number): Promise<string>
  /** Sends a signal to process 1, if that runs. @returns the exit code */
  end(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null>
}

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`

function stagesOf(dockerfile: string): Step[][] {
  const lines = dockerfile.replace(/^#.*\n/gm, '').replaceAll('\\\n', '')
  return lines
    .split(/^FROM .*\n/m)
    .slice(1)
    .map((stage) =>
      [...stage.matchAll(/^(\w+) (.*)$/gm)].map(([, instruction = '', text = '']) => ({
        instruction,
        text,
      })),
    )
}

const baseMounts = (folder: string): string => `
  mount --bind -o ro /usr ${folder}/usr
  mount --bind ${folder}/usr-local ${folder}/usr/local
  mount --bind ${quoted(node24)} ${folder}/usr/local/bin/node`

function createBase(folder: string): void {
  for (const name of ['usr', 'usr-local/bin', 'etc', 'dev', 'proc', 'run/secrets']) {
    mkdirSync(join(folder, name), { recursive: true })
  }
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) symlinkSync(`usr/${name}`, join(folder, name))
  writeFileSync(join(folder, 'usr-local/bin/node'), '')
}

/** @param built stands for /src after `COPY . .` and `RUN npm ci` */
export async function buildImage(built: string, folder: string): Promise<Image> {
  const [build = [], last = []] = stagesOf(readFileSync(join(root, 'examples/Dockerfile'), 'utf8'))
  const done = ['WORKDIR /src', 'COPY . .', 'RUN npm ci']
  for (const { instruction, text } of build) {
    if (done.includes(`${instruction} ${text}`)) continue
    if (instruction !== 'RUN') throw new Error(`the tests cannot carry out ${instruction} ${text}`)
    await run('sh', ['-euc', text], { cwd: built })
  }
  createBase(folder)
  for (const { instruction, text } of last) {
    if (instruction === 'RUN') {
      const script = `${baseMounts(folder)}\nchroot ${folder} sh -euc ${quoted(text)}`
      await run('unshare', ['--mount', 'sh', '-euc', script])
    }
    if (instruction !== 'COPY') continue
    const [, ...paths] = text.split(' ')
    const target = paths.pop()!
    for (const path of paths) {
      const to = join(folder, target, target.endsWith('/') ? basename(path) : '')
      mkdirSync(join(to, '..'), { recursive: true })
      await run('cp', ['-al', path.replace('/src', built), to])
    }
  }
  return { folder, of: (name) => last.find(({ instruction }) => instruction === name)!.text }
}

export const servicesOf = (compose: string): Record<string, Service> =>
  parse(compose, { merge: true }).services

/** A new volume begins as a copy of the image's folder, with its owner. */
function volumeMounts({ folder, of }: Image, { volumes = [] }: Service, store: string): string[] {
  const anonymous = [of('VOLUME'), `anonymous-${process.hrtime.bigint()}`] as const
  const named = volumes
    .map((volume) => volume.split(':'))
    .map(([from, to]) => [to!, from!] as const)
  return [...new Map([anonymous, ...named])].map(([to, from]) => {
    const source = from.startsWith('/') ? from : join(store, from)
    return `test -e ${source} || cp -a ${folder}${to} ${source}; mount --bind ${source} ${folder}${to}`
  })
}

/** @param store the folder that keeps the volumes */
export function startContainer(
  image: Image,
  service: Service,
  on: { host: Host; name: string; store: string },
): Container {
  const { folder, of } = image
  const variables = Object.entries(service.environment ?? {}).map((pair) => pair.join('='))
  const asImage = [
    'env',
    '-i',
    '-C',
    of('WORKDIR'),
    'PATH=/usr/local/bin:/usr/bin',
    of('ENV'),
    ...variables,
  ]
  const command = [
    ...JSON.parse(of('ENTRYPOINT')),
    ...(service.command?.split(/\s+/) ?? JSON.parse(of('CMD'))),
  ]
  const script = `
    hostname ${on.name}
    mount --bind -o ro ${folder} ${folder}
    ${baseMounts(folder)}
    mount --bind /etc ${folder}/etc
    mount --rbind /dev ${folder}/dev
    mount -t proc proc ${folder}/proc
    ${volumeMounts(image, service, on.store).join('\n')}
    exec chroot --userspec=${of('USER')}:0 ${folder} ${[...asImage, ...command].map(quoted).join(' ')}`
  const program = on.host.start(`unshare --pid --uts --fork sh -euc ${quoted(script)}`)
  const { pid } = program.child
  const firstProcess = () => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim()
  const exec = (...words: string[]) =>
    start('nsenter', [
      '-t',
      firstProcess(),
      '-m',
      '-n',
      '-p',
      '-u',
      '-r',
      '-S',
      of('USER'),
      ...asImage,
      ...words,
    ])
  const check: string[] = JSON.parse(of('HEALTHCHECK').replace(/^.*CMD /, ''))
  return {
    ...program,
    exec,
    async untilHealth(expected) {
      const ask = async () => {
        const { exited, lines } = exec(...check)
        return { code: await exited, lines, log: program.errors }
      }
      const { lines } = await eventually(
        'the health check',
        ask,
        ({ code, lines }) => code === expected && lines.length > 0,
      )
      return lines.join('\n')
    },
    async end(signal) {
      const hasEnded = () => (program.child.exitCode ?? program.child.signalCode) !== null
      if (!hasEnded()) process.kill(Number.parseInt(firstProcess(), 10), signal)
      await eventually('the container ends', async () => hasEnded(), Boolean)
      return program.exited
    },
  }
}
