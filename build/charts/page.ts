/** The generated part of `docs/charts.md`. The text before and after it is written by hand. */
import { readFileSync } from 'node:fs'
import { allCharts, type Chart, machinesFolder } from './charts.ts'
import { diagramsOf } from './diagram.ts'

export const pageFile = new URL('../../docs/charts.md', import.meta.url)

const BEGIN = '<!-- `npm run charts` generates the text from here on. Change machines/ instead. -->'
const END = '<!-- The generated text ends here. -->'

/** The page with the charts as they are now. */
export async function withCurrentCharts(page: string): Promise<string> {
  const [begin, end] = [page.indexOf(BEGIN), page.indexOf(END)]
  if (begin < 0 || end < begin) {
    throw new Error(`docs/charts.md must have these two lines, in this order:\n${BEGIN}\n${END}`)
  }
  const charts = await allCharts()
  const contents = charts.map(nameOf).map((name) => `[${name}](#${name.replaceAll('/', '')})`)
  const parts = [BEGIN, contents.join(' · '), ...charts.flatMap(sectionOf)]
  return `${page.slice(0, begin)}${parts.join('\n\n')}\n\n${page.slice(end)}`
}

const nameOf = ({ file }: Chart): string => file.replace(/\.ts$/, '')

function sectionOf(chart: Chart): string[] {
  const { file, machine } = chart
  const all = diagramsOf(machine)
  const diagrams = all.flatMap((diagram) => {
    const alike = all.filter(({ mermaid }) => mermaid === diagram.mermaid)
    if (alike[0] !== diagram) return []
    const states = alike.map(({ inside }) => `\`${inside}\``).join(' and ')
    return [
      diagram.inside && `Inside ${states}:`,
      `\`\`\`mermaid\n${diagram.mermaid}\n\`\`\``,
      diagram.notes.join(' '),
    ].filter(Boolean)
  })
  const source = `Source: [\`machines/${file}\`](../machines/${file}).`
  return [`### ${nameOf(chart)}`, `${summaryOf(file)} ${source}`, ...diagrams]
}

/** The first paragraph of the file's opening comment. */
function summaryOf(file: string): string {
  const text = readFileSync(new URL(file, machinesFolder), 'utf8')
  const paragraph = /^\/\*\*(.*?)(\n \*\r?\n|\*\/)/s.exec(text)?.[1]
  if (!paragraph) throw new Error(`machines/${file} must open with a comment on what it decides`)
  return paragraph.replace(/\s*\n \*\s*/g, ' ').trim()
}
