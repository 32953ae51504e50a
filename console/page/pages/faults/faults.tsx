import { useState } from 'preact/hooks'
import type { ClusterStatus } from '../../../../runtime/observe/model/status.ts'
import type { CallResult } from '../../../model/calls.ts'
import type { Control } from '../../../model/controls.ts'
import { href, route } from '../../browser/route.ts'
import { Copyable } from '../../components/copy.tsx'
import {
  Button,
  Card,
  Dialog,
  Loaded,
  Notice,
  Page,
  Problem,
  Tabs,
} from '../../components/parts.tsx'
import { call, isLive, status } from '../../data/source.ts'
import { useAction } from '../../data/use-call.ts'
import { NodeCards, testLineOf, useControl, useKit } from '../cluster/nodes.tsx'
import { ClusterPicture } from '../cluster/picture.tsx'
import { ClockForm, DiskForms, MoveForms, NetworkForms } from './forms.tsx'
import { InForceList } from './in-force.tsx'
import { Lessons } from './lessons.tsx'
import { RequestForms } from './requests.tsx'
import './faults.css'

function NodeControls({ cluster }: { cluster: ClusterStatus }) {
  const [latest, setLatest] = useState<Control>({ call: 'kill', node: cluster.nodes[0]?.id ?? 1 })
  const { run, isBusy, error } = useControl()
  function add(control: Control): void {
    setLatest(control)
    run(control)
  }
  return (
    <Card
      title="Nodes"
      isFlush
      actions={
        <>
          <Button isSmall aria-busy={isBusy} onClick={() => add({ call: 'addBroker' })}>
            Add a broker
          </Button>
          <Button isSmall aria-busy={isBusy} onClick={() => add({ call: 'addController' })}>
            Add a controller
          </Button>
        </>
      }
    >
      <NodeCards cluster={cluster} hasButtons mayRemove onControl={setLatest} />
      <div class="faults-latest">
        <Copyable label="the code for the latest button" text={testLineOf(latest)} />
        <Problem error={error} />
      </div>
    </Card>
  )
}

function Reset() {
  const [isOpen, setOpen] = useState(false)
  const { run, isBusy, error } = useAction(() =>
    call('control', { call: 'reset' }).then(() => setOpen(false)),
  )
  return (
    <>
      <Button kind="danger" onClick={() => setOpen(true)}>
        Reset the cluster…
      </Button>
      {isOpen && (
        <Dialog title="Reset the cluster?" onClose={() => setOpen(false)}>
          <div class="stack">
            <p>
              A reset ends all faults and starts all nodes. It also{' '}
              <b>deletes what was added since this start</b>: topics, records, groups, schemas,
              quotas, users, ACLs and nodes. This cannot be undone.
            </p>
            <p>
              A data directory keeps what earlier starts have left. In it, deleted users and ACLs
              stay deleted, and changed passwords stay changed.
            </p>
            <div class="row faults-submit">
              <Button kind="danger" aria-busy={isBusy} onClick={() => run()}>
                Delete and reset
              </Button>
              <Copyable label="the code for a reset" text={testLineOf({ call: 'reset' })} />
            </div>
            <Problem error={error} />
          </div>
        </Dialog>
      )}
    </>
  )
}

function Controls({ cluster, kit }: { cluster: ClusterStatus; kit: CallResult<'kit'> }) {
  const nodes = cluster.nodes.map(({ id }) => id)
  const brokers = cluster.nodes.filter(({ isBroker }) => isBroker).map(({ id }) => id)
  return (
    <div class="stack faults-halves">
      <div class="stack">
        <NodeControls cluster={cluster} />
        <NetworkForms nodes={nodes} brokers={brokers} />
        <RequestForms {...kit} brokers={brokers} />
        <DiskForms nodes={nodes} brokers={brokers} />
        <MoveForms nodes={nodes} brokers={brokers} />
        <ClockForm />
      </div>
      <div class="stack faults-aside">
        <Card title="Roles and links" isFlush>
          <ClusterPicture cluster={cluster} />
        </Card>
        <InForceList />
      </div>
    </div>
  )
}

const InReplay = () => (
  <Notice>
    A replay shows a simulation that is over, so there are no buttons. Its faults are on the{' '}
    <a href={href(['timeline'])}>timeline</a>.
  </Notice>
)

const NotEmbedded = () => (
  <Notice>
    This node runs in a process of its own and has no test kit, so there are no buttons. Faults and
    lessons need a cluster in one process: run <code>samsa start</code>, or call{' '}
    <code>{'startCluster({ console: true })'}</code> in a test.
  </Notice>
)

export function FaultsPage() {
  const kit = useKit()
  const cluster = status.value
  const isLessons = route.value.path[1] === 'lessons'
  const tabs = [
    { title: 'Controls', href: href(['faults']), isCurrent: !isLessons },
    { title: 'Lessons', href: href(['faults', 'lessons']), isCurrent: isLessons },
  ]
  const content = (response: CallResult<'kit'>) => {
    if (!response.isEmbedded) return <NotEmbedded />
    return (
      <>
        <Tabs label="Faults" tabs={tabs} />
        {cluster &&
          (isLessons ? (
            <Lessons cluster={cluster} />
          ) : (
            <Controls cluster={cluster} kit={response} />
          ))}
      </>
    )
  }
  return (
    <Page
      title="Faults"
      about="Break the cluster, watch it recover, and copy the line that does the same in a test."
      actions={kit.response?.isEmbedded && <Reset />}
    >
      {isLive() ? <Loaded asked={kit}>{content}</Loaded> : <InReplay />}
    </Page>
  )
}
