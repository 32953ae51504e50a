/** Builds the playground: one HTML file that holds its page, its Worker and a whole cluster. */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'
import { licensesOf } from '../licenses.ts'
import { drawings, pageOptions } from './page.ts'

const root = join(import.meta.dirname, '../..')

/** These files need Node. `playground/platform/browser.ts` takes their place. */
const replaced = [
  'actors/regex/regex.ts',
  'runtime/config/listener-security.ts',
  'runtime/config/providers.ts',
  'runtime/node/subnet.ts',
  'runtime/node/world.ts',
  'runtime/system/clock.ts',
  'runtime/system/disk/node-disk.ts',
  'runtime/system/open-files-max.ts',
  'runtime/system/own-name.ts',
  'runtime/system/random.ts',
  'testkit/controls/process.ts',
  'util/platform/hashes.ts',
  'util/platform/paths.ts',
  'util/platform/values.ts',
  'transport/records/crc32c-native.ts',
  'transport/records/gzip.ts',
  'transport/records/zstd.ts',
  'transport/tcp/dial.ts',
]

const forBrowser: Plugin = {
  name: 'for-browser',
  setup({ onResolve, onLoad }) {
    // Code that loads on demand is optional: NATS, TCP, SASL, the registry, the console's server.
    onResolve({ filter: /./ }, ({ kind, path }) =>
      kind === 'dynamic-import' ? { path, namespace: 'left-out' } : undefined,
    )
    onLoad({ filter: /./, namespace: 'left-out' }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`the playground does not contain ${path}`)})`,
    }))
    // An import that no remaining code uses disappears. `checkImports` finds the others.
    onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false }))
    onResolve({ filter: /^\..*\.ts$/ }, ({ path, resolveDir }) => {
      const file = relative(root, join(resolveDir, path)).replaceAll(sep, '/')
      return replaced.includes(file)
        ? { path: join(root, 'playground/platform/browser.ts') }
        : undefined
    })
  },
}

/** @throws if the Worker would need Node, and names the files that import its modules */
function checkImports(code: string, { inputs, outputs }: Metafile): void {
  const kept = Object.values(outputs).flatMap((output) => Object.entries(output.inputs))
  const needed = Object.values(outputs).flatMap(({ imports }) => imports.map(({ path }) => path))
  const suspects = kept.flatMap(([file, { bytesInOutput }]) =>
    (bytesInOutput === 0 ? [] : (inputs[file]?.imports ?? []))
      .filter(({ path }) => needed.includes(path))
      .map(({ path }) => `${file} imports ${path}`),
  )
  const globals =
    code.match(
      /\bprocess\.(?!roles|versions)[a-z]\w+[.([]|\burlOfNodeModule\b|\bsetImmediate\b/g,
    ) ?? []
  if (suspects.length + globals.length === 0) return
  throw new Error(
    `the playground's Worker needs Node:\n${[...suspects, ...new Set(globals)].join('\n')}\nUse a port, or add the file to the list in build/console/playground.ts.`,
  )
}

async function bundle(options: BuildOptions) {
  const { outputFiles, metafile } = await build({
    ...options,
    outdir: 'playground',
    write: false,
    metafile: true,
  })
  const textOf = (ending: string) =>
    outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? ''
  return { code: textOf('.js'), style: textOf('.css'), metafile }
}

async function bundleWorker() {
  const worker = await bundle({
    ...pageOptions,
    entryPoints: ['playground/worker.ts'],
    // Chromium starts no module as a Worker in a page from `file://`.
    format: 'iife',
    define: { 'import.meta.url': 'urlOfNodeModule' },
    inject: ['playground/platform/buffer.ts'],
    plugins: [forBrowser],
  })
  checkImports(worker.code, worker.metafile)
  return worker
}

const hashOf = (text: string): string =>
  `'sha256-${createHash('sha256').update(text).digest('base64')}'`

/** `<!--` and `</script` would break the script element. They occur only in strings. */
const withoutTags = (code: string): string => code.replace(/<(?=!--|\/script)/gi, '\\x3c')

export async function playgroundHtml(): Promise<string> {
  const worker = await bundleWorker()
  const icon = `data:image/svg+xml,${encodeURIComponent(readFileSync(join(root, 'console/page/icon.svg'), 'utf8'))}`
  const page = await bundle({
    ...pageOptions,
    entryPoints: ['playground/page/main.tsx'],
    tsconfig: 'console/page/tsconfig.json',
    define: {
      ...(await drawings()),
      WORKER: JSON.stringify(worker.code),
      ICON: JSON.stringify(icon),
    },
  })
  const code = withoutTags(page.code)
  // The Worker inherits this policy. It compiles the codecs of Kafka's messages from their declarations.
  const policy = `default-src 'none'; script-src ${hashOf(code)} 'unsafe-eval'; worker-src blob:; style-src ${hashOf(page.style)}; img-src data:; base-uri 'none'; form-action 'none'`
  const licenses = licensesOf(
    'Samsa has the Apache License 2.0. This file also contains these packages:',
    {
      ...worker.metafile.inputs,
      ...page.metafile.inputs,
    },
  )
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Samsa playground</title>
<link rel="icon" href="${icon}">
<style>${page.style}</style>
</head>
<body>
<noscript>The playground runs a Kafka cluster in this page, so it needs JavaScript.</noscript>
<script type="module">${code}</script>
<script type="text/plain">${licenses.replaceAll('<', '‹')}</script>
</body>
</html>
`
}
