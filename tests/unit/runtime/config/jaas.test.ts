/** JAAS lines mean what they mean in Kafka, whose parser gave the results below. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loginModuleOf } from '../../../../runtime/config/jaas.ts'

const test = suite('JAAS lines')
const optionsOf = (line: string) => Object.fromEntries(loginModuleOf('jaas', line).options)

for (const [options, expected] of [
  ['user_a="1" /* user_gone="2" */ user_b="3";', { user_a: '1', user_b: '3' }],
  ['user_a="1"; // user_old="4"', { user_a: '1' }],
  ['// user_old="4"\n user_a="1";', { user_a: '1' }],
  ['user_jürgen="5" "user_a@b.c"="6";', { user_jürgen: '5', 'user_a@b.c': '6' }],
  [`a = word-1.x b='it"s' c="/* ; */";`, { a: 'word-1.x', b: 'it"s', c: '/* ; */' }],
  [String.raw`a="\\ \" \t \101 \q";`, { a: '\\ " \t A q' }],
  ['a="user_x=1" a="2";', { a: '2' }],
] as const) {
  test(`read: ${JSON.stringify(options)}`, () => {
    assert.equal(optionsOf(`a.Module REQUIRED ${options}`), expected)
  })
}

for (const [line, advice, corrected] of [
  ['a="secret";', 'begin with the class', 'a.M required a="secret";'],
  ['a.M required a="secret"', 'end it with a semicolon', 'a.M required a="secret";'],
  [
    'a.M required // b="1" a="secret";',
    'comments as /* ... */',
    'a.M required /* b="1" */ a="secret";',
  ],
  ['a.M required a=1secret;', 'write name="value"', 'a.M required a="1secret";'],
  ['a.M required a=my secret;', 'write name="value"', 'a.M required a="my secret";'],
  ['a.M required a@b="secret";', 'such as @ in quotes', 'a.M required "a@b"="secret";'],
  ['a.M required a="secret"; b="1";', 'remove what follows', 'a.M required a="secret";'],
] as const) {
  test(`refused without showing the password, until the advice is followed: ${line}`, () => {
    assert.throws(
      () => optionsOf(line),
      ({ message }: Error) => message.includes(advice) && !message.includes('secret'),
    )
    assert.match(Object.values(optionsOf(corrected)).join(), /^[^,]*secret$/)
  })
}

test.run()
