/** The controls of a search: a text to find anywhere, and filters of field, operator and value. */
import { useLayoutEffect, useState } from 'preact/hooks'
import {
  type FilterField,
  type Operator,
  operatorsOf,
  type RecordFilter,
} from '../../../../../runtime/client/filter/filters.ts'
import { parameter, setQuery } from '../../../browser/route.ts'
import { Chip, Choice, PathHint, Switch } from '../../../components/forms.tsx'
import { Button, Notice } from '../../../components/parts.tsx'
import { filtersInAddress, setFilters } from './address.ts'
import { dateTime } from './content.ts'
import { plainPath } from './layout.ts'

const fields: [FilterField, string][] = [
  ['value', 'Value'],
  ['key', 'Key'],
  ['header', 'Header'],
  ['any', 'Any text'],
  ['partition', 'Partition'],
  ['offset', 'Offset'],
  ['time', 'Time'],
]

const operatorTitles: Record<Operator, string> = {
  contains: 'contains',
  lacks: 'does not contain',
  is: 'is',
  isNot: 'is not',
  matches: 'matches the pattern',
  atLeast: 'is at least',
  atMost: 'is at most',
  isNull: 'is null',
  isNotNull: 'is not null',
}

const namePlaceholders: Partial<Record<FilterField, string>> = {
  value: 'JSON path, such as user.id',
  key: 'JSON path, such as user.id',
  header: 'Name of the header',
}

const inputTypes: Partial<Record<FilterField, 'number' | 'datetime-local'>> = {
  partition: 'number',
  offset: 'number',
  time: 'datetime-local',
}

const titleOf = ({ field, operator }: RecordFilter): string =>
  field !== 'time' ? operatorTitles[operator] : operator === 'atLeast' ? 'from' : 'until'

const takesValue = ({ operator }: RecordFilter) => operator !== 'isNull' && operator !== 'isNotNull'

function describe(filter: RecordFilter): string {
  const { field, name, value } = filter
  const shown = field === 'time' ? dateTime(Number(value)) : value || '""'
  const subject = `${fields.find(([each]) => each === field)?.[1]}${name ? ` ${name}` : ''}`
  return `${subject} ${titleOf(filter)}${takesValue(filter) ? ` ${shown}` : ''}`
}

const blank = (field: FilterField): RecordFilter => ({
  field,
  operator: operatorsOf[field][0],
  value: '',
})

function NewFilter({ onAdd }: { onAdd(filter: RecordFilter): void }) {
  const [filter, setFilter] = useState(blank('value'))
  const { field, name = '', operator, value } = filter
  const change = (changes: Partial<RecordFilter>) => setFilter({ ...filter, ...changes })
  const hasPath = name !== '' && (field === 'key' || field === 'value')
  function submit(event: Event): void {
    event.preventDefault()
    if (field === 'time') onAdd({ ...filter, value: String(Date.parse(value)) })
    else if (name === '') onAdd(filter)
    else onAdd({ ...filter, name: hasPath ? plainPath(name.trim()) : name.trim() })
  }
  return (
    <form class="row topics-new-filter" onSubmit={submit}>
      <Choice
        label="Field"
        value={field}
        options={fields}
        onChange={(to) => setFilter(blank(to))}
      />
      {namePlaceholders[field] && (
        <input
          aria-label={namePlaceholders[field]}
          placeholder={`${namePlaceholders[field]} (optional)`}
          value={name}
          onInput={({ currentTarget }) => change({ name: currentTarget.value })}
        />
      )}
      <Choice
        label="Operator"
        value={operator}
        options={operatorsOf[field].map((each) => [each, titleOf({ ...filter, operator: each })])}
        onChange={(to) => change({ operator: to })}
      />
      {takesValue(filter) && (
        <input
          key={field}
          aria-label="Compared with"
          placeholder="Compared with"
          type={(inputTypes[field] ?? 'text') as 'text'}
          required={field in inputTypes}
          min={0}
          step={1}
          onInput={({ currentTarget }) => change({ value: currentTarget.value })}
        />
      )}
      <Button type="submit" kind="primary">
        Apply
      </Button>
      {hasPath && <PathHint path={name} />}
    </form>
  )
}

/** A search reads the topic, so it starts on Enter and not with each key. */
function QuickSearch() {
  const searched = parameter('q')
  const [q, setQ] = useState(searched)
  useLayoutEffect(() => setQ(searched), [searched])
  return (
    <form
      class="topics-quick"
      onSubmit={(event) => {
        event.preventDefault()
        setQuery({ q })
      }}
    >
      <input
        type="search"
        aria-label="Search keys, values and headers"
        placeholder="Search keys, values and headers  ⏎"
        value={q}
        onInput={({ currentTarget: { value } }) => {
          setQ(value)
          if (value === '') setQuery({ q: undefined })
        }}
      />
    </form>
  )
}

export function FilterBar() {
  const [isAdding, setAdding] = useState(false)
  const given = filtersInAddress()
  const filters = given ?? []
  function add(filter: RecordFilter): void {
    setFilters([...filters, filter])
    setAdding(false)
  }
  return (
    <div class="stack topics-bar">
      <div class="row">
        <QuickSearch />
        <Button aria-expanded={isAdding} onClick={() => setAdding(!isAdding)}>
          Add a filter
        </Button>
        <Choice
          label="Order"
          value={parameter('order')}
          options={[
            ['', 'Newest first'],
            ['oldest', 'Oldest first'],
          ]}
          onChange={(order) => setQuery({ order })}
        />
        <div class="row">
          <Switch name="hideAborted" label="Hide aborted" />
          <Switch name="markers" label="Show markers" />
        </div>
      </div>
      {isAdding && <NewFilter onAdd={add} />}
      {given === undefined && (
        <Notice tone="bad">The filters in this address are damaged, so they do not apply.</Notice>
      )}
      {filters.length > 0 && (
        <div class="row">
          {filters.map((filter, index) => (
            <Chip
              key={index}
              kind="filter"
              text={describe(filter)}
              onRemove={() => setFilters(filters.toSpliced(index, 1))}
            />
          ))}
        </div>
      )}
    </div>
  )
}
