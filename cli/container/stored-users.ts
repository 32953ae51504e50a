/**
 * Bitnami's variables give each user a PLAIN password and SCRAM credentials. Once somebody changes or deletes
 * the credentials, they decide for PLAIN, too, until the variables give the user another password.
 */
import type { CredentialImage } from '../../actors/metadata/credentials.ts'
import { checkStoredPassword, credentialsOf } from '../../actors/security/stored-passwords.ts'
import { brokerChannelOf, controllerChannelOf } from '../../runtime/config/node-channels.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import type { NodeOptions } from '../../runtime/node/node.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { KIT_USER } from '../../testkit/security/own-credentials.ts'
import { passwordDigest, securityFile } from '../../testkit/security/security-file.ts'
import type { FromEnvironment } from './environment.ts'

const FILE = 'users-of-variables.json'

export type PasswordHooks = Pick<NodeOptions, 'checkPassword' | 'observe'>

/** Other nodes know only the password of their variables, so it must go on working. */
const plainUsersOfNodes = (node: NodeConfig): string[] =>
  (node.links.tcp ? [brokerChannelOf(node), controllerChannelOf(node)] : []).flatMap(({ login }) =>
    login?.mechanism === 'PLAIN' ? login.username : [],
  )

/** @throws UserError if the volume has a damaged list of users */
export function followStoredUsers({ node, scramUsers }: FromEnvironment): PasswordHooks {
  if (!node.roles.broker || scramUsers.length === 0) return {}
  const passwords = new Map(scramUsers.map(([, { name, password }]) => [name, password]))
  for (const name of plainUsersOfNodes(node)) passwords.delete(name)
  const file = securityFile(node.metadataLogDir, FILE)
  const users = new Map(
    file.read().flatMap((user) => {
      const password = passwords.get(user.name)
      const isSame = password !== undefined && user.digest === passwordDigest(user, password)
      return isSame ? [[user.name, user]] : []
    }),
  )
  let credentials: CredentialImage | undefined
  /** Each change of a credential brings a new salt. */
  const saltsOf = (name: string): string =>
    credentialsOf(credentials, name)
      .map(({ credential }) => credential.salt.toString('base64'))
      .join()

  function noteChanges(): void {
    let isChanged = false
    for (const [name, password] of passwords) {
      const [known, salt] = [users.get(name), saltsOf(name)]
      if (known?.isStored || known?.salt === salt) continue
      const user = { name, salt, isStored: known !== undefined }
      users.set(name, { ...user, digest: passwordDigest(user, password) })
      isChanged = true
    }
    if (isChanged) file.write([...users.values()])
  }

  return {
    checkPassword: checkStoredPassword({
      passwords,
      isStored: (name) => users.get(name)?.isStored === true,
      credentials: () => credentials,
    }),
    observe({ loader, endpoint: self }) {
      loader.listen((image) => {
        // Earlier images are history. The broker serves clients only after its own registration.
        if (image.brokers().get(self.nodeId)?.incarnationId !== self.incarnationId) return
        credentials = image.credentials()
        noteChanges()
      })
    },
  }
}

/** A single node authenticates as the first PLAIN user of its first listener, whom nobody must delete. */
export function addOwnUser({ node, properties, scramUsers }: FromEnvironment): void {
  const listener = node.listeners.advertisedBroker[0]?.name.toLowerCase()
  const setting = `listener.name.${listener}.plain.sasl.jaas.config`
  const line = properties.get(setting)
  if (line === undefined || scramUsers.length === 0) return
  const own = `user_${KIT_USER}="${systemRandom.uuid()}"`
  properties.set(setting, line.replace(/^\S+ required /, `$&${own} `))
}
