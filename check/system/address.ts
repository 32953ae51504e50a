/** Replaces the server in a `--proxy` variable by the proxy. No message may show the value. */

import { unescape as decoded } from 'node:querystring'
import { LOOPBACK } from '../../runtime/config/console.ts'
import { UserError } from '../../util/user-error.ts'

export type ProxiedAddress = {
  host: string
  port: number
  /** Its value or `PGSSLMODE` tells a client of PostgreSQL not to go on without TLS. */
  demandsTls: boolean
  /** The same variables, pointing to this loopback port instead. */
  redirected(port: number): Record<string, string>
}

type Form = (
  name: string,
  value: string,
  env: NodeJS.ProcessEnv,
) => Omit<ProxiedAddress, 'demandsTls'> | undefined

const defaultPorts = new Map(
  Object.entries({
    amqp: 5672,
    http: 80,
    https: 443,
    mariadb: 3306,
    mongodb: 27_017,
    mysql: 3306,
    nats: 4222,
    postgres: 5432,
    postgresql: 5432,
    redis: 6379,
    sqlserver: 1433,
  }),
)

const HOST = String.raw`(\[[\da-f:.]+\]|[\w.-]+)`

/** @param pattern - its groups are the text before the host, the host, the port and the rest */
const formOf =
  (pattern: string): Form =>
  (name, value) => {
    const [, before = '', host, port, rest] = new RegExp(pattern, 'is').exec(value) ?? []
    // With +srv, the hosts come from DNS.
    const [, scheme = ''] = /(?:^|:)(\w+)(?:\+(?!srv)\w+)?:\/\//.exec(before) ?? []
    if (host === undefined) return undefined
    const separator = port === undefined ? ':' : value[before.length + host.length]
    return {
      host: host.replace(/[[\]]/g, ''),
      port: Number(port ?? defaultPorts.get(scheme.toLowerCase())),
      redirected: (to) => ({ [name]: `${before}${LOOPBACK}${separator}${to}${rest}` }),
    }
  }

/** Such as `jdbc:postgresql://db/shop`. The host follows the last @ of the credentials. */
const url = formOf(
  String.raw`^([\w+:.-]+://(?:[^/?;@:]*(?::(?!\d+[?;])[^/?]*)?@)?)${HOST}(?::(\d+))?($|[/?;].*)`,
)
/** Such as `db:5432`, or Go's `user:password@tcp(db:3306)/shop`. */
const hostAndPort = formOf(String.raw`^(|.*@tcp\()${HOST}:(\d+)($|\).*|,\w+=.*)`)

/** Such as `Server=db,1433` or `Host=db:5432`. */
const keywordWithPort = formOf(
  String.raw`^((?:.*; ?)?(?:host|server|data source)=(?:tcp:)?)${HOST}[,:](\d+)($|;.*)`,
)

/** Such as `host=db port=5432`, or `Server=db;Port=3306`. */
const keywords: Form = (name, value) => {
  const hostPattern = /(?<=(?:^|[\s;])(?:host|server) ?= ?)[\w.-]+(?=$|[\s;])/i
  const portPattern = /(?<=(?:^|[\s;])port ?= ?)\d+/i
  const host = hostPattern.exec(value)?.[0]
  if (host === undefined) return undefined
  return {
    host,
    port: Number(portPattern.exec(value)?.[0]),
    redirected: (to) => ({
      [name]: value.replace(hostPattern, LOOPBACK).replace(portPattern, String(to)),
    }),
  }
}

/** Such as `PGPORT`, whose host is in `PGHOST`. */
const portAlone: Form = (name, value, env) => {
  const hostName = name.replace(/PORT$/, 'HOST')
  const host = (hostName !== name && env[hostName]) || 'localhost'
  if (!/^\d+$/.test(value) || host.startsWith('/')) return undefined
  const redirected = (to: number) => ({ [hostName]: LOOPBACK, [name]: String(to) })
  return { host, port: Number(value), redirected }
}

const forms = [url, hostAndPort, keywordWithPort, keywords, portAlone]
const parse: Form = (name, value, env) =>
  forms.flatMap((form) => form(name, value.trim(), env) ?? [])[0]

const DEMANDS_TLS =
  /(ssl ?mode|channel_?binding) ?= ?'?(require|verify|no-verify)|\bssl=(true|1|require)|sslcert ?=/i

export function checkVariableName(option: string, name: string, example: string): void {
  if (!/^[a-z_][\w.]*$/i.test(name))
    throw new UserError(
      `${option}: give only the name of a variable, without $, such as ${example}`,
    )
}

/** @returns the variables that `--proxy` accepts, and whose addresses have this port */
export const variablesWithPort = (port: number, env: NodeJS.ProcessEnv): string[] =>
  Object.entries(env).flatMap(([name, value = '']) =>
    parse(name, value, env)?.port === port ? name : [],
  )

export function addressIn(name: string, env: NodeJS.ProcessEnv): ProxiedAddress {
  checkVariableName('--proxy', name, 'DATABASE_URL')
  const value = env[name]
  if (typeof value !== 'string' || value === '') {
    throw new UserError(
      `--proxy ${name}: this variable is not set. Export it, or give it in check.env of the setup file; Samsa reads no .env file`,
    )
  }
  const address = parse(name, value, env)
  if (address !== undefined && address.port > 0 && address.port < 2 ** 16) {
    const settings = [
      value,
      ...Object.entries(env).flatMap((each) => (each[0].startsWith('PG') ? each.join('=') : [])),
    ]
    return { ...address, demandsTls: settings.some((each) => DEMANDS_TLS.test(each)) }
  }
  throw new UserError(
    `--proxy ${name}: its value must have one host and its TCP port, as in postgres://db:5432/shop, db:5432 or host=db port=5432. If the port has a variable of its own, name that`,
  )
}

const passwordPatterns = [
  /(?<=:\/\/[^\s:/@]{0,200}:)[^\s/]+(?=@)/g,
  /(?<=\w:)\S{1,200}(?=@tcp\()/g,
  // A name in capitals after $ is a variable of the shell.
  /(?<=(?:[Pp]assword|PASSWORD|[Pp]wd|PWD) ?= ?)(?!"?\$\{?[A-Z_]+\b)(?:'[^']*'|"[^"]*"|(?:(?![&,]\w+=)[^\s;'"])+)/g,
]

/** A shorter password may be any part of a word. */
const PASSWORD_LENGTH_MIN = 4

/** @returns a function that hides the passwords of these variables, and of any address */
export function hidingPasswords(names: readonly string[], env: NodeJS.ProcessEnv) {
  const passwords = names.flatMap((name) => {
    const value = String(env[name] ?? '')
    const beside = name.endsWith('PORT') ? env[name.replace(/PORT$/, 'PASSWORD')] : undefined
    const found = passwordPatterns.flatMap((pattern) => value.match(pattern) ?? [])
    // If the user or the database has the same name, hiding that would give the password away.
    const own = found.filter((each) => value.indexOf(each) === value.lastIndexOf(each))
    return [beside ?? '', ...own, ...own.map((each) => decoded(each).replace(/^['"]|['"]$/g, ''))]
  })
  const hidden = [
    ...passwordPatterns,
    ...passwords.filter(({ length }) => length >= PASSWORD_LENGTH_MIN),
  ]
  return (text: string) => hidden.reduce<string>((rest, each) => rest.replaceAll(each, '***'), text)
}
