import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { asParsed } from '../../../../actors/config/spelling.ts'
import { parseValue } from '../../../../actors/config/validation.ts'

for (const [type, typed, parsed] of [
  ['list', 'compact, delete ', 'compact,delete'],
  ['list', 'delete,delete', 'delete'],
  ['list', ' ', ''],
  ['boolean', 'TRUE', 'true'],
  ['int', ' +05000', '5000'],
  ['long', '9223372036854775807', '9223372036854775807'],
  ['double', '0.10', '0.1'],
  ['double', '1', '1.0'],
  ['double', '.5f', '0.5'],
  ['double', '0.0001', '1.0E-4'],
  ['double', '120000000', '1.2E8'],
  ['double', '1.7976931348623157E308', '1.7976931348623157E308'],
  ['string', ' gzip ', 'gzip'],
  ['int', 'soon', 'soon'],
] as const) {
  test(`the ${type} '${typed}' is described as '${parsed}'`, () => {
    assert.is(asParsed(type, typed), parsed)
  })
}

test("a double is a decimal number in Java's spelling", () => {
  assert.is(parseValue('ratio', 'double', '0.5d'), 0.5)
  for (const text of ['0x1', '0b1', '0,5', '']) {
    assert.throws(() => parseValue('ratio', 'double', text), /Not a number of type DOUBLE/)
  }
})

test.run()
