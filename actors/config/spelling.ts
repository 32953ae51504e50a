/**
 * Spells a configured value as Kafka does after parsing it: `compact, delete` is `compact,delete`,
 * `0.10` is `0.1`, `TRUE` is `true` and `+5000` is `5000`. Tools compare these texts.
 */
import { match } from 'ts-pattern'
import type { ConfigType } from './types.ts'
import { isDouble, splitList } from './validation.ts'

/** Java writes at least one decimal, and an exponent outside of 0.001 to 10,000,000. */
function javaDouble(value: number): string {
  if (!Number.isFinite(value)) return `${value}`
  const size = Math.abs(value)
  const isPlain = size === 0 || (size >= 1e-3 && size < 1e7)
  const [digits = '', exponent] = (isPlain ? `${value}` : value.toExponential()).split('e')
  const decimal = digits.includes('.') ? digits : `${digits}.0`
  return exponent === undefined ? decimal : `${decimal}E${Number(exponent)}`
}

/** A text that its type cannot parse stays as it is, since another release may have stored it. */
export function asParsed(type: ConfigType, raw: string): string {
  const text = raw.trim()
  return match(type)
    .with('boolean', () => text.toLowerCase())
    .with('short', 'int', 'long', () => (/^[+-]?\d+$/.test(text) ? `${BigInt(text)}` : text))
    .with('double', () => (isDouble(text) ? javaDouble(Number.parseFloat(text)) : text))
    .with('list', () => [...new Set(splitList(text))].join(','))
    .with('string', 'class', () => text)
    .with('password', () => raw)
    .exhaustive()
}
