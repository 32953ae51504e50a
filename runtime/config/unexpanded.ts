/** Finds variables that nothing has expanded. Kafka takes them literally, also as a password. */
import { misconfigured } from './config-error.ts'

export const isSecret = (name: string): boolean =>
  /(passwords?|secret|token|jaas\.config)$/.test(name)
const isPath = (name: string): boolean => /\.(dirs?|location|file)$/.test(name)

/** `$NAME` of shells, or `$(NAME)` of Kubernetes. */
const VARIABLE = String.raw`\$([A-Z_][A-Z\d_]+|\([A-Z_][A-Z\d_]*\))`
/** It is the whole value, or the value of an option in a JAAS line. */
const secretVariable = new RegExp(
  String.raw`^["']?${VARIABLE}["']?$|\s[\w.@-]+\s*=\s*["']?${VARIABLE}(["';\s]|$)`,
)

/**
 * The error omits the value, which may be a secret.
 *
 * @param name - tells whether the text is a secret or a path
 * @param place - where the user has written the text
 */
export function rejectVariables(name: string, text: string, advice: string, place = name): void {
  if (isPath(name) && /(^|,)\s*~\//.test(text))
    misconfigured(`${place}: ~ is not replaced; write the whole path`)
  // In the rules for principals, this form names a group of a regular expression.
  const hasBraces = /\$\{[a-z_][\w.]*([:?-][^}]*)?\}/i.test(text) && !name.endsWith('.rules')
  const [bare] = (isPath(name) && /\$[A-Z_]{2}\w*|%[A-Za-z_]\w{2,}%/.exec(text)) || []
  if (!hasBraces && bare === undefined && !(isSecret(name) && secretVariable.test(text))) return
  const meaning = isSecret(name) ? 'the secret itself' : 'a part of the value'
  misconfigured(
    `${place}: ${bare ?? (hasBraces ? `\${...}` : 'a variable such as $NAME')} is not replaced, and would count as ${meaning}; ${advice}`,
  )
}
