/** Writes metrics in OpenTelemetry's format, as clients push them. */

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]

function field(number: number, ...parts: (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([Buffer.from([number * 8 + 2, ...varint(content.length)]), content])
}

/** A number is a gauge, and a bigint is a sum since the last push. */
export type Metric = [name: string, value: number | bigint, labels?: Record<string, string>]

function metricOf([name, value, labels = {}]: Metric): Buffer {
  const isSum = typeof value === 'bigint'
  const number = Buffer.alloc(9, (isSum ? 6 : 4) * 8 + 1)
  if (isSum) number.writeBigInt64LE(value, 1)
  else number.writeDoubleLE(value, 1)
  const pairs = Object.entries(labels).map(([key, text]) =>
    field(7, field(1, key), field(2, field(1, text))),
  )
  const point = field(1, number, ...pairs)
  return field(2, field(1, name), isSum ? field(7, point, Buffer.from([16, 1])) : field(5, point))
}

export const metricsData = (metrics: Metric[]): Buffer =>
  field(1, field(2, ...metrics.map(metricOf)))
