/** Lists and changes SCRAM users with the user's client, so the brokers authorize the requests. */
import * as v from 'valibot'
import { ITERATIONS_MIN, scramMechanisms } from '../../../actors/security/scram-keys.ts'
import type { Client } from '../../../runtime/client/client.ts'
import { deleteCredential, listCredentials, setCredential } from '../../../runtime/client/users.ts'
import { listenerSettingsOf, settingList } from '../../../runtime/config/listener-settings.ts'
import type { ClusterObserver } from '../../../runtime/observe/cluster.ts'
import { flag, list, name, oneOf, options, text } from '../../../util/shape.ts'
import { UserError } from '../../../util/user-error.ts'
import type { CallTable } from '../../context/call.ts'
import { type NewPassword, SCRAM_NAMES } from '../../model/access.ts'
import { checkUserName, contains, limitedList } from './security-settings.ts'

/** Unlike other messages, it does not quote the value. */
const NO_PASSWORD = 'give a text that is not empty'

function offeredBy(observer: ClusterObserver): string[] | null {
  const brokers = observer.local().filter(({ observed }) => observed.broker !== undefined)
  const enabled = brokers.flatMap(({ observed: { node, config } }) =>
    node.listeners.broker
      .filter(({ name }) => node.listeners.protocols.get(name)?.startsWith('SASL'))
      .flatMap(({ name }) =>
        settingList(listenerSettingsOf(config, name).of('sasl.enabled.mechanisms')),
      ),
  )
  return brokers.length === 0 ? null : SCRAM_NAMES.filter((each) => enabled.includes(each))
}

const credentialsOf = async (client: Client, user: string) =>
  (await listCredentials(client)).filter((each) => each.user === user)

async function setPassword(client: Client, { user, password, mechanisms, isNew }: NewPassword) {
  if (mechanisms.length === 0) throw new UserError('choose at least one mechanism')
  if (isNew) checkUserName(user)
  if (isNew && user === '*') throw new UserError('in ACLs, * stands for everybody; give a name')
  const before = await credentialsOf(client, user)
  if (isNew && before.length > 0) {
    throw new UserError(`the user ${user} exists; choose its row to change the password`)
  }
  const chosen = scramMechanisms.filter(({ name }) => mechanisms.includes(name))
  for (const scram of chosen) {
    const iterations = before.find((each) => each.scram === scram)?.iterations ?? ITERATIONS_MIN
    await setCredential(client, { user, scram, iterations }, { password, random: client.random })
  }
  for (const old of before) if (!chosen.includes(old.scram)) await deleteCredential(client, old)
  return {}
}

export const userCalls: CallTable = {
  userList: {
    // The mechanisms come from this node.
    needs: ['Cluster:Describe'],
    input: () => options({ contains: text() }),
    async run({ client, observer }, input) {
      const byUser = Map.groupBy(await listCredentials(client), ({ user }) => user)
      const users = [...byUser].map(([user, own]) => ({
        user,
        credentials: own.map(({ scram, iterations }) => ({ mechanism: scram.name, iterations })),
      }))
      const found = limitedList(users, ({ user }) => contains(user, input.contains))
      return { ...found, offered: offeredBy(observer) }
    },
  },
  setPassword: {
    needs: [],
    input: () =>
      options({
        user: name('user'),
        password: v.pipe(v.string(NO_PASSWORD), v.minLength(1, NO_PASSWORD)),
        mechanisms: list(oneOf('mechanism', SCRAM_NAMES), 'a list'),
        isNew: flag(),
      }),
    run: ({ client }, input) => setPassword(client, input),
  },
  deleteUser: {
    needs: [],
    input: () => options({ user: name('user') }),
    async run({ client }, { user }) {
      const credentials = await credentialsOf(client, user)
      if (credentials.length === 0) throw new UserError(`the user ${user} does not exist`)
      for (const credential of credentials) await deleteCredential(client, credential)
      return {}
    },
  },
}
