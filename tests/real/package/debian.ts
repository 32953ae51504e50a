/**
 * A stand-in for the base image node:26-slim, and for `apt-get install` in it. It copies the files of
 * this machine's Debian packages by dpkg's lists, so the tree has no program that the image would lack.
 */
import { spawnSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/processes.ts'

type Package = { name: string; isBase: boolean; needs: string[][]; provides: string[] }

/** Debian's slim images leave out the manuals and the translations. */
const leftOut = /^\/usr\/share\/(doc|info|lintian|locale|man)\//
/** These directories are links into /usr, but dpkg lists their files under the old paths. */
const merged = ['bin', 'sbin', 'lib', 'lib64']
/** The scripts of the packages would create these links. */
const alternatives = { awk: 'mawk', nc: 'nc.openbsd', which: 'which.debianutils' }

function installed(): Package[] {
  const fields = ['db:Status-Status', 'Package', 'Priority', 'Essential', 'Provides']
  const format = `${[...fields, 'Pre-Depends', 'Depends'].map((name) => `\${${name}}`).join(';')}\n`
  const { stdout } = spawnSync('dpkg-query', ['-W', '-f', format], { encoding: 'utf8' })
  const namesIn = (text: string, between: string) =>
    text.split(between).flatMap((entry) => /[\w.+-]+/.exec(entry) ?? [])
  return (stdout ?? '').split('\n').flatMap((line) => {
    const [status, name = '', priority, essential, provides = '', ...needs] = line.split(';')
    if (status !== 'installed') return []
    return {
      name,
      isBase: priority === 'required' || essential === 'yes',
      needs: needs.flatMap((list) => list.split(',')).map((choice) => namesIn(choice, '|')),
      provides: [name, ...namesIn(provides, ',')],
    }
  })
}

export function missingPackages(names: string[]): string[] {
  const all = installed()
  return names.filter((name) => !all.some((each) => each.name === name))
}

/** The packages of the base, those with these names, and all that they depend on. */
function packagesWith(names: string[]): Package[] {
  const all = installed()
  const chosen = new Set(all.filter(({ name, isBase }) => isBase || names.includes(name)))
  for (const { needs } of chosen) {
    for (const choice of needs) {
      const offers = choice.flatMap((name) => all.filter(({ provides }) => provides.includes(name)))
      if (offers[0] && !offers.some((each) => chosen.has(each))) chosen.add(offers[0])
    }
  }
  return [...chosen]
}

/** Adds the packages to the tree, and keeps the files that it has. */
export async function installPackages(dir: string, names: string[]): Promise<void> {
  const listed = await run('dpkg-query', ['-L', ...packagesWith(names).map(({ name }) => name)])
  const paths = listed
    .filter((path) => /^\/(?!\.$|proc$|sys$|dev$)/.test(path) && !leftOut.test(path))
    .map((path) => (merged.includes(path.split('/')[1]!) ? `/usr${path}` : path))
    .filter((path) => existsSync(path) && !existsSync(join(dir, path)))
    // The link of a library may lead to a newer release, which no package lists.
    .flatMap((path) => (/\.so\.\d+$/.test(path) ? [path, realpathSync(path)] : path))
  const copy = 'tar -c -C / --no-recursion -T - | tar -x -C "$0" --skip-old-files'
  await run('bash', ['-o', 'pipefail', '-c', copy, dir], {
    input: [...new Set(paths)].map((path) => `.${path}\n`).join(''),
  })
  for (const [name, program] of Object.entries(alternatives)) {
    const has = (file: string) => existsSync(join(dir, 'usr/bin', file))
    if (has(program) && !has(name)) symlinkSync(program, join(dir, 'usr/bin', name))
  }
}

export async function createBase(dir: string): Promise<void> {
  for (const name of ['usr/local/bin', 'dev', 'proc', 'opt', 'mnt']) {
    mkdirSync(join(dir, name), { recursive: true })
  }
  for (const name of merged) symlinkSync(`usr/${name}`, join(dir, name))
  await installPackages(dir, ['libatomic1'])
  copyFileSync(process.execPath, join(dir, 'usr/local/bin/node'))
  const master = (name: string) => readFileSync(`/usr/share/base-passwd/${name}.master`, 'utf8')
  const files = {
    'etc/passwd': `${master('passwd')}node:x:1000:1000::/home/node:/bin/bash\n`,
    'etc/group': `${master('group')}node:x:1000:\n`,
    'etc/nsswitch.conf': 'hosts: files\n',
  }
  for (const [path, text] of Object.entries(files)) writeFileSync(join(dir, path), text)
}
