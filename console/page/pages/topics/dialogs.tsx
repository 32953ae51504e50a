import { internalContentOf } from '../../../../actors/metadata/topic-names.ts'
import { whyCompactedStays } from '../../../../runtime/client/descriptions.ts'
import { href } from '../../browser/route.ts'
import { Form, type FormFields } from '../../components/forms.tsx'
import { Dialog, LabelledField, Notice } from '../../components/parts.tsx'
import { counted } from '../../data/format.ts'
import { call } from '../../data/source.ts'
import { useAction, useCall } from '../../data/use-call.ts'

function configsIn(text: string) {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const at = line.indexOf('=')
    if (at < 1) throw new Error(`${line}: write name=value, such as cleanup.policy=compact`)
    return { name: line.slice(0, at).trim(), value: line.slice(at + 1).trim() }
  })
}

export function CreateTopic({ onClose }: { onClose(): void }) {
  const create = useAction(async (field: FormFields) => {
    const topic = field('topic').trim()
    const number = (name: string) => (field(name) === '' ? undefined : Number(field(name)))
    await call('createTopic', {
      topic,
      partitions: number('partitions'),
      replicationFactor: number('replicas'),
      configs: configsIn(field('configs')),
    })
    location.hash = href(['topics', topic])
  })
  return (
    <Dialog title="Create a topic" onClose={onClose}>
      <Form submit="Create" action={create}>
        <LabelledField label="Name">
          <input name="topic" required autofocus autocomplete="off" />
        </LabelledField>
        <div class="topics-pair">
          <LabelledField label="Partitions">
            <input name="partitions" type="number" min={1} placeholder="default" />
          </LabelledField>
          <LabelledField label="Replication factor">
            <input name="replicas" type="number" min={1} placeholder="default" />
          </LabelledField>
        </div>
        <LabelledField label="Configurations, one on each line">
          <textarea name="configs" class="mono" rows={3} placeholder="cleanup.policy=compact" />
        </LabelledField>
      </Form>
    </Dialog>
  )
}

type Props = { topic: string; partitions: number; onClose(): void }

export function AddPartitions({ topic, partitions, onClose }: Props) {
  const add = useAction((field: FormFields) =>
    call('addPartitions', { topic, total: Number(field('total')) }).then(onClose),
  )
  return (
    <Dialog title="Add partitions" onClose={onClose}>
      <Form submit="Add" action={add}>
        <p>
          The topic has {counted(partitions, 'partition')}. With more of them, new records of a key
          may go to another partition than its old ones. Partitions cannot be removed again.
        </p>
        <LabelledField label="Partitions in all">
          <input name="total" type="number" min={partitions + 1} required autofocus />
        </LabelledField>
      </Form>
    </Dialog>
  )
}

export function EmptyTopic({ topic, partitions, onClose, onTried }: Props & { onTried(): void }) {
  const configs = useCall('topicConfigs', { topic }).response
  const policy = configs?.find(({ name }) => name === 'cleanup.policy')?.value ?? ''
  const empty = useAction(async (field: FormFields) => {
    if (field('topic').trim() !== topic) throw new Error(`Type ${topic} to empty this topic.`)
    // After a failure, some partitions may be empty too.
    await call('emptyTopic', { topic }).finally(onTried)
    onClose()
  })
  return (
    <Dialog title="Empty the topic" onClose={onClose}>
      {policy.includes('compact') && !policy.includes('delete') ? (
        <Notice tone="pending">{whyCompactedStays(topic)}.</Notice>
      ) : (
        <Form submit="Delete all records" kind="danger" action={empty}>
          <p>
            This deletes all records of <b>{topic}</b> in its {counted(partitions, 'partition')}. It
            cannot be undone. The topic keeps its configuration, and its offsets go on counting.
            Consumers that lag behind continue as their <code>auto.offset.reset</code> says.
          </p>
          <NameField />
        </Form>
      )}
    </Dialog>
  )
}

const NameField = () => (
  <LabelledField label="Type the name of the topic">
    <input name="topic" required autofocus autocomplete="off" />
  </LabelledField>
)

export function DeleteTopic({ topic, partitions, onClose }: Props) {
  const content = internalContentOf(topic)
  const readers = useCall('topicReaders', { topic }).response?.readers ?? []
  const remove = useAction(async (field: FormFields) => {
    if (field('topic').trim() !== topic) throw new Error(`Type ${topic} to delete this topic.`)
    await call('deleteTopic', { topic, evenIfInternal: field('internal') !== '' })
    location.hash = href(['topics'])
  })
  return (
    <Dialog title="Delete the topic" onClose={onClose}>
      <Form submit="Delete for good" kind="danger" action={remove}>
        <p>
          This deletes <b>{topic}</b> with its {counted(partitions, 'partition')} and all records.
          It cannot be undone.
        </p>
        {readers.length > 0 && (
          <Notice tone="pending">
            It is read by {counted(readers.length, 'group')}:{' '}
            {readers
              .slice(0, 10)
              .map(({ group }) => group)
              .join(', ')}
            . Their offsets in it are deleted, too. Stop their clients first, or these may create
            the topic again at once.
          </Notice>
        )}
        <NameField />
        {content && (
          <label class="topics-check">
            <input name="internal" type="checkbox" required />
            This is an internal topic. I accept the loss of {content}.
          </label>
        )}
      </Form>
    </Dialog>
  )
}
