/** One topic: its figures, and the tabs with its records, partitions, configuration and groups. */
import { useState } from 'preact/hooks'
import { totalOf } from '../../../../util/lists.ts'
import { recordCountIn, type TopicDetail, topicSummaryOf } from '../../../model/topics.ts'
import { href, setQuery } from '../../browser/route.ts'
import { Health } from '../../components/forms.tsx'
import { Button, Loaded, Notice, Page, Problem, Tabs } from '../../components/parts.tsx'
import { bytes, counted } from '../../data/format.ts'
import { isLive } from '../../data/source.ts'
import { usePacedCall } from '../../data/use-paced-call.ts'
import { Configs } from './configs.tsx'
import { DeleteTopic, EmptyTopic } from './dialogs.tsx'
import { TopicPartitions } from './partitions.tsx'
import { ReaderTable } from './readers.tsx'
import { ImportRecords } from './records/import.tsx'
import { Records } from './records/records.tsx'
import { SendRecord } from './records/send.tsx'

const tabs = {
  records: 'Records',
  partitions: 'Partitions',
  configuration: 'Configuration',
  groups: 'Groups',
}

function About({ topic, detail }: { topic: string; detail: TopicDetail }) {
  const { isInternal, partitions } = detail
  const summary = topicSummaryOf(topic, isInternal, partitions)
  const records = totalOf(partitions.map(recordCountIn))
  const size = totalOf(partitions.map((partition) => partition.bytes))
  const facts = [
    counted(summary.partitions, 'partition'),
    `${counted(summary.replicationFactor, 'replica')} each`,
    records !== null && counted(records, 'record'),
    size !== null && bytes(size),
  ]
  return (
    <span class="row">
      {facts.filter(Boolean).join(' · ')} <Health summary={summary} />
    </span>
  )
}

export function TopicPage({ topic, tab }: { topic: string; tab: string | undefined }) {
  const query = usePacedCall('topicDetail', { topic }, ({ partitions }) => 2 * partitions.length)
  const [dialog, setDialog] = useState<'send' | 'import' | 'empty' | 'delete'>()
  const [timesEmptied, setTimesEmptied] = useState(0)
  const detail = query.response
  const usual = isLive() ? 'records' : 'partitions'
  const current = tab !== undefined && Object.hasOwn(tabs, tab) ? tab : usual
  function onClose(): void {
    setDialog(undefined)
    query.again()
  }
  function searchAgain(): void {
    setQuery({ record: undefined })
    setTimesEmptied(timesEmptied + 1)
  }
  const ofDialog = { topic, partitions: detail?.partitions.length ?? 0, onClose }
  const actions = isLive() && detail?.isInternal === false && (
    <>
      <Button kind="danger" onClick={() => setDialog('delete')}>
        Delete…
      </Button>
      <Button kind="danger" onClick={() => setDialog('empty')}>
        Empty…
      </Button>
      <Button onClick={() => setDialog('import')}>Import…</Button>
      <Button kind="primary" onClick={() => setDialog('send')}>
        Produce…
      </Button>
    </>
  )
  function content(known: TopicDetail) {
    if (current === 'partitions') {
      return <TopicPartitions topic={topic} detail={known} onChange={query.again} />
    }
    if (!isLive()) {
      return (
        <Notice>
          A trace holds no records, and this page shows only its partitions. Configurations and
          groups need a live cluster.
        </Notice>
      )
    }
    if (current === 'configuration') return <Configs topic={topic} />
    return current === 'groups' ? (
      <ReaderTable topic={topic} />
    ) : (
      <Records
        key={`${known.topicId} ${timesEmptied}`}
        topic={topic}
        isInternal={known.isInternal}
      />
    )
  }
  return (
    <Page
      title={topic}
      parent={{ title: 'Topics', href: href(['topics']) }}
      about={detail && <About topic={topic} detail={detail} />}
      actions={actions}
    >
      <Tabs
        label="Views of the topic"
        tabs={Object.entries(tabs).map(([name, title]) => ({
          title,
          href: href(['topics', topic, name]),
          isCurrent: name === current,
        }))}
      />
      {/* In a replay, the last answer may be from a time when the topic still existed. */}
      {query.error && !isLive() ? (
        <Problem error={query.error} />
      ) : (
        <Loaded asked={query}>{content}</Loaded>
      )}
      {dialog === 'send' && <SendRecord topic={topic} onClose={onClose} />}
      {dialog === 'import' && <ImportRecords topic={topic} onClose={onClose} />}
      {dialog === 'empty' && <EmptyTopic {...ofDialog} onTried={searchAgain} />}
      {dialog === 'delete' && <DeleteTopic {...ofDialog} />}
    </Page>
  )
}
