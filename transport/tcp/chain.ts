/** The rules for a client's chain of certificates that Java has and OpenSSL lacks (RFC 5280, section 6). */

import type { X509Certificate } from 'node:crypto'
import { childrenOf, type DerElement, descend, elementOf, oidOf } from './der.ts'

const EXTENSIONS_TAG = 0xa3
export const KEY_USAGE = '2.5.29.15'
export const BASIC_CONSTRAINTS = '2.5.29.19'
const POLICIES = '2.5.29.32'
const ANY_POLICY = '2.5.29.32.0'
const POLICY_MAPPINGS = '2.5.29.33'
const POLICY_CONSTRAINTS = '2.5.29.36'
const INHIBIT_ANY_POLICY = '2.5.29.54'
const [REQUIRE_EXPLICIT_TAG, INHIBIT_MAPPING_TAG] = [0x80, 0x81]

/** The extensions that Java checks. No other one may be critical. */
const checkedExtensions = new Set([
  KEY_USAGE,
  '2.5.29.17', // subjectAltName
  BASIC_CONSTRAINTS,
  '2.5.29.30', // nameConstraints
  POLICIES,
  POLICY_MAPPINGS,
  POLICY_CONSTRAINTS,
  '2.5.29.37', // extendedKeyUsage
  INHIBIT_ANY_POLICY,
])
const UNCHECKED = 'UNHANDLED_CRITICAL_EXTENSION'
const curves = ['prime256v1', 'secp384r1', 'secp521r1']

function extensionsOf({ raw }: X509Certificate): DerElement[] {
  const last = descend(elementOf(raw), 0, -1)
  return last.tag === EXTENSIONS_TAG ? childrenOf(descend(last, 0)) : []
}

function isCritical(extension: DerElement): boolean {
  const [, flag, value] = childrenOf(extension)
  return value !== undefined && flag?.content[0] !== 0
}

const criticalOf = (certificate: X509Certificate): string[] =>
  extensionsOf(certificate).flatMap((each) => (isCritical(each) ? oidOf(each) : []))

/** @returns the value of the extension */
export function extensionOf(certificate: X509Certificate, oid: string): DerElement | undefined {
  const extension = extensionsOf(certificate).find((each) => oidOf(each) === oid)
  return extension && elementOf(descend(extension, -1).content)
}

function entriesOf(certificate: X509Certificate, oid: string): DerElement[] {
  const value = extensionOf(certificate, oid)
  return value === undefined ? [] : childrenOf(value)
}

/** How many further certificates a constraint exempts. Without the constraint, it is all of them. */
const exemptBy = (constraint: DerElement | undefined): number =>
  constraint?.content.reduce((sum, byte) => sum * 256 + byte, 0) ?? Number.POSITIVE_INFINITY

const hasCriticalQualifiers = (certificate: X509Certificate): boolean =>
  criticalOf(certificate).includes(POLICIES) &&
  entriesOf(certificate, POLICIES).some((policy) => childrenOf(policy).length > 1)

function mappedPolicies(policies: string[], issuer: X509Certificate, mayMap: boolean): string[] {
  const mappings = entriesOf(issuer, POLICY_MAPPINGS)
  return policies.flatMap((policy) => {
    const own = mappings.filter((mapping) => oidOf(mapping) === policy)
    if (own.length === 0) return policy
    return mayMap ? own.map((mapping) => oidOf(mapping, 1)) : []
  })
}

/** @param path - from the client's certificate upwards, without the trusted one */
function policyFault(path: X509Certificate[]): string | undefined {
  let valid = [ANY_POLICY]
  // For each constraint, how many further certificates are exempt from it.
  let [explicit, mapping, anyPolicy] = [Infinity, Infinity, Infinity]
  for (const certificate of path.toReversed()) {
    if (valid.length > 0 && hasCriticalQualifiers(certificate)) return UNCHECKED
    const isClient = certificate === path[0]
    const counts = Number(isClient || certificate.subject !== certificate.issuer)
    const named = entriesOf(certificate, POLICIES).map((policy) => oidOf(policy))
    const inherits = named.includes(ANY_POLICY) && (anyPolicy > 0 || counts === 0)
    const isValid = (policy: string) =>
      policy !== ANY_POLICY && (valid.includes(policy) || valid.includes(ANY_POLICY))
    valid = [...new Set([...named.filter(isValid), ...(inherits ? valid : [])])]
    if (!isClient) valid = mappedPolicies(valid, certificate, mapping > 0)
    const constraint = (tag: number) =>
      exemptBy(entriesOf(certificate, POLICY_CONSTRAINTS).find((each) => each.tag === tag))
    explicit = Math.min(explicit - counts, constraint(REQUIRE_EXPLICIT_TAG))
    mapping = Math.min(mapping - counts, constraint(INHIBIT_MAPPING_TAG))
    anyPolicy = Math.min(anyPolicy - counts, exemptBy(extensionOf(certificate, INHIBIT_ANY_POLICY)))
  }
  return explicit <= 0 && valid.length === 0 ? 'NO_EXPLICIT_POLICY' : undefined
}

const hasUncheckedExtension = (certificate: X509Certificate): boolean =>
  criticalOf(certificate).some((oid) => !checkedExtensions.has(oid))

const hasDisabledCurve = ({ publicKey }: X509Certificate): boolean =>
  publicKey.asymmetricKeyType === 'ec' &&
  !curves.includes(publicKey.asymmetricKeyDetails?.namedCurve ?? '')

/**
 * @param shown - the client's certificate, and the others that it has sent
 * @returns why Java would reject a chain that OpenSSL has accepted, as a code in OpenSSL's style
 */
export function chainFault(shown: X509Certificate[], store: X509Certificate[]): string | undefined {
  const path: X509Certificate[] = []
  let [next] = shown
  const isTrusted = ({ raw }: X509Certificate) => store.some((each) => each.raw.equals(raw))
  while (next !== undefined && !isTrusted(next)) {
    const issued = next
    path.push(issued)
    next = [...store, ...shown].find(
      (each) => !path.includes(each) && issued.checkIssued(each) && issued.verify(each.publicKey),
    )
  }
  if (next === undefined) return 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'
  if (path.some(hasUncheckedExtension)) return UNCHECKED
  if ([...path, next].some(hasDisabledCurve)) return 'DISABLED_CURVE'
  return policyFault(path)
}
