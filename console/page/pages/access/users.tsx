import { useState } from 'preact/hooks'
import { SCRAM_NAMES, type ScramUser } from '../../../model/access.ts'
import { href, parameter } from '../../browser/route.ts'
import { Confirm } from '../../components/confirm.tsx'
import { Form, type FormFields, NameFilter } from '../../components/forms.tsx'
import { Button, Card, Dialog, LabelledField, Notice } from '../../components/parts.tsx'
import type { Column } from '../../components/table.tsx'
import { WaysToStart } from '../../components/ways-to-start.tsx'
import { count, NOTHING } from '../../data/format.ts'
import { logOut, session } from '../../data/session.ts'
import { call } from '../../data/source.ts'
import { useAction, useLatest } from '../../data/use-call.ts'
import { usePacedCall } from '../../data/use-paced-call.ts'
import { Checks, EditableList } from './parts.tsx'

const credentialOf = (user: ScramUser | undefined, name: string) =>
  user?.credentials.find(({ mechanism }) => mechanism === name)

const columns: Column<ScramUser>[] = [
  { title: 'User', cell: ({ user }) => <span class="strong">{user}</span> },
  ...SCRAM_NAMES.map((title) => ({
    title,
    cell(user: ScramUser) {
      const credential = credentialOf(user, title)
      return credential ? `${count(credential.iterations)} iterations` : NOTHING
    },
  })),
  {
    title: 'Permissions',
    cell: ({ user }) => (
      <a
        href={href(['access', 'acls'], { principal: `User:${user}` })}
        onClick={(event) => event.stopPropagation()}
      >
        ACLs
      </a>
    ),
  },
]

const waysToStart = [
  ['samsa start', '--sasl-mechanism SCRAM-SHA-512, with --security SASL_SSL or SASL_PLAINTEXT'],
  ['startCluster', "saslMechanism: 'SCRAM-SHA-512', with security: 'SASL_SSL' or 'SASL_PLAINTEXT'"],
  ['samsa node', 'sasl.enabled.mechanisms=SCRAM-SHA-512, and a SASL listener'],
]

const NoScram = () => (
  <Card title="No listener offers SCRAM">
    <div class="stack">
      <p>
        If samsa start or startCluster keeps its data and has a security with SASL, these users
        authenticate with PLAIN. Otherwise they can authenticate only once the brokers have these
        options:
      </p>
      <WaysToStart ways={waysToStart} />
    </div>
  </Card>
)

type Props = { row: ScramUser | undefined; offered: string[]; onClose(): void }

function UserDialog({ row, offered, onClose }: Props) {
  const [isDeleting, setDeleting] = useState(false)
  const [mechanisms, setMechanisms] = useState(
    SCRAM_NAMES.filter((name) => !row || credentialOf(row, name)),
  )
  const isOwn = row !== undefined && session.value?.user === `User:${row.user}`
  // The session holds the old password, with which it cannot connect again.
  const done = () => (isOwn ? logOut() : onClose())
  const save = useAction(async (field: FormFields) => {
    const [user, password] = [row?.user ?? field('user').trim(), field('password')]
    if (password !== field('again')) throw new Error('the two passwords differ')
    await call('setPassword', { user, password, mechanisms, isNew: !row }).then(done)
  })
  const remove = row && (
    <Button kind="danger" onClick={() => setDeleting(true)}>
      Delete…
    </Button>
  )
  const isUnusable = offered.length > 0 && !mechanisms.some((name) => offered.includes(name))
  return (
    <Dialog title={row ? `User ${row.user}` : 'Add a user'} onClose={onClose}>
      {row && isDeleting ? (
        <Confirm
          submit="Delete the user"
          warnings={[isOwn && 'This locks you out: you are logged in as this user.']}
          work={() => call('deleteUser', { user: row.user }).then(done)}
          onBack={() => setDeleting(false)}
        >
          <p>
            <b>{row.user}</b> can no longer authenticate with SCRAM, and its connections end. Its
            ACLs and quotas stay.
          </p>
        </Confirm>
      ) : (
        <Form submit={row ? 'Replace the password' : 'Add'} action={save} more={remove}>
          {!row && (
            <LabelledField label="Name">
              <input name="user" required autofocus autocomplete="off" />
            </LabelledField>
          )}
          <div class="topics-pair">
            <LabelledField label="Password">
              <input
                name="password"
                type="password"
                required
                autofocus={!!row}
                autocomplete="new-password"
              />
            </LabelledField>
            <LabelledField label="Password again">
              <input name="again" type="password" required autocomplete="new-password" />
            </LabelledField>
          </div>
          <Checks
            label="Mechanisms"
            names={SCRAM_NAMES}
            chosen={mechanisms}
            onChange={setMechanisms}
          />
          {row && <p class="muted">Clients with the old password fail when they next connect.</p>}
          {isOwn && <Notice tone="pending">This is your own user. You must log in again.</Notice>}
          {isUnusable && (
            <Notice tone="pending">
              This locks the user out: the listeners offer only {offered.join(' and ')}.
            </Notice>
          )}
        </Form>
      )}
    </Dialog>
  )
}

export function Users() {
  const query = usePacedCall('userList', { contains: parameter('q') }, ({ total }) => total / 5)
  const list = useLatest(query.response)
  return (
    <>
      {list?.offered?.length === 0 && <NoScram />}
      <EditableList
        title="SCRAM users"
        asked={query}
        list={list}
        columns={columns}
        filters={<NameFilter label="Filter users" />}
        add="Add a user"
        none="There are no SCRAM users. Users of PLAIN, OAuth and certificates are not listed here."
        dialog={(row, onClose) => (
          <UserDialog row={row} offered={list?.offered ?? []} onClose={onClose} />
        )}
      />
    </>
  )
}
