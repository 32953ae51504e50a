/** Bundles the console's page. The result needs no other server than Samsa. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { type BuildOptions, build, type Metafile } from 'esbuild'
import { drawCharts } from '../charts/drawing.ts'
import { storedLayouts } from '../charts/layouts.ts'

const root = join(import.meta.dirname, '../..')
const PAGE = 'console/page'

export const pageOptions = {
  absWorkingDir: root,
  bundle: true,
  minify: true,
  format: 'esm',
  target: ['chrome123', 'firefox121', 'safari17.5'],
  logLevel: 'warning',
} satisfies BuildOptions

export const drawings = async () => ({
  DRAWINGS: JSON.stringify(await drawCharts(storedLayouts().layOut)),
})

export async function buildPage(outdir: string): Promise<Metafile> {
  const { metafile } = await build({
    ...pageOptions,
    entryPoints: { console: `${PAGE}/main.tsx` },
    outdir,
    define: await drawings(),
    metafile: true,
  })
  for (const name of ['index.html', 'icon.svg'])
    copyFileSync(join(root, PAGE, name), join(outdir, name))
  return metafile
}
