/** Draws ratios to a warm Kafka as bars around a line at 1, with one bar for each form of Samsa. */
import { BarChart } from 'echarts/charts'
import {
  GridComponent,
  LegendComponent,
  MarkLineComponent,
  TitleComponent,
} from 'echarts/components'
import { init, use } from 'echarts/core'
import { SVGRenderer } from 'echarts/renderers'
import type { Form } from '../systems/system.ts'
import type { Row } from '../table.ts'
import { distinct, FORM_NAMES, formsIn } from './markdown.ts'

use([BarChart, GridComponent, LegendComponent, MarkLineComponent, TitleComponent, SVGRenderer])

export type Plot = { file: string; title: string; svg: string }

const kinds = [
  {
    file: 'throughput.svg',
    title: 'Throughput as a multiple of Kafka’s: right of the line is better',
    figures: ['throughput', 'transactions'],
    // These run at a fixed rate.
    without: ['raft', 'raft-linger-0'],
  },
  {
    file: 'cpu.svg',
    title: 'CPU time as a multiple of Kafka’s: left of the line is better',
    figures: ['cpu', 'cpuSeconds', 'cores', 'load'],
    without: [],
  },
  {
    file: 'recovery.svg',
    title: 'Time to start or fail over as a multiple of Kafka’s: left of the line is better',
    figures: ['time', 'gap'],
    without: [],
  },
]

const colours: Record<Form, string> = { embedded: '#1f6fb2', processes: '#e69f00', tcp: '#009e73' }

/** Leaves out the plots for which nothing was measured. */
export const plotsOf = (rows: readonly Row[]): Plot[] =>
  kinds.flatMap(({ file, title, figures, without }) => {
    const shown = rows.filter(
      ({ heat, figure, workload, ratio }) =>
        heat !== 'cold' &&
        figures.includes(figure) &&
        !without.includes(workload) &&
        ratio.ratio > 0,
    )
    return shown.length === 0 ? [] : [{ file, title, svg: draw(title, shown) }]
  })

function draw(title: string, rows: readonly Row[]): string {
  const names = distinct(rows.map(({ workload }) => workload))
  const forms = formsIn(rows)
  const height = 100 + 14 * forms.length * names.length
  const chart = init(null, null, { renderer: 'svg', ssr: true, width: 760, height })
  const barOf = (form: Form, name: string) => {
    const ratio = rows.find((row) => row.form === form && row.workload === name)?.ratio.ratio
    if (ratio === undefined) return null
    const position = ratio < 1 ? 'left' : 'right'
    return { value: ratio, label: { position, formatter: ratio.toPrecision(ratio < 1 ? 2 : 3) } }
  }
  const ratios = [1, ...rows.map(({ ratio }) => ratio.ratio)]
  chart.setOption({
    animation: false,
    // Pages with a dark theme would hide the text.
    backgroundColor: '#fff',
    title: { text: title, top: 8, textStyle: { fontSize: 14 } },
    legend: { top: 36, itemGap: 40 },
    grid: { left: 180, right: 30, top: 66, bottom: 34 },
    // The factors leave room for the labels of the longest bars.
    xAxis: {
      type: 'log',
      min: Math.min(...ratios) / 1.5,
      max: Math.max(...ratios) * 1.5,
      axisLabel: { showMinLabel: false, showMaxLabel: false },
      splitLine: { show: false },
    },
    yAxis: { type: 'category', data: names, inverse: true, splitLine: { show: true } },
    series: forms.map((form) => ({
      type: 'bar',
      name: `Samsa ${FORM_NAMES[form]}`,
      color: colours[form],
      barGap: 0,
      barCategoryGap: '20%',
      label: { show: true, fontSize: 10, color: '#333' },
      data: names.map((name) => barOf(form, name)),
      markLine: {
        symbol: 'none',
        data: [{ xAxis: 1 }],
        label: { show: false },
        lineStyle: { color: '#333', type: 'solid' },
      },
    })),
  })
  const svg = chart.renderToSVGString()
  chart.dispose()
  return svg
}
