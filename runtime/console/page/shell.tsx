/** The frame around all pages: the navigation, the state of the connection, and the theme. */

import type { FunctionComponent } from 'preact'
import { useErrorBoundary } from 'preact/hooks'
import { isConnected } from './common/live.ts'
import { href, route } from './common/route.ts'
import { source } from './common/source.ts'
import { Icon, type IconName } from './components/icon.tsx'
import { Badge, Button, Empty, Notice, Page } from './components/parts.tsx'
import { pages } from './pages.ts'
import './shell.css'

const navigation: [name: IconName, title: string][] = [
  ['cluster', 'Cluster'],
  ['charts', 'Charts'],
  ['timeline', 'Timeline'],
  ['topics', 'Topics'],
  ['follow', 'Follow a record'],
  ['groups', 'Groups'],
  ['requests', 'Requests'],
  ['faults', 'Faults'],
  ['replay', 'Replay'],
]

const { dataset } = document.documentElement
dataset['theme'] = localStorage.getItem('theme') ?? ''

function switchTheme(): void {
  const prefersDark = matchMedia('(prefers-color-scheme: dark)').matches
  const isDark = dataset['theme'] ? dataset['theme'] === 'dark' : prefersDark
  dataset['theme'] = isDark ? 'light' : 'dark'
  localStorage.setItem('theme', dataset['theme'])
}

function Connection() {
  if (source.value?.isLive === false) return <Badge tone="pending">Replay</Badge>
  return isConnected.value ? (
    <Badge tone="good">Live</Badge>
  ) : (
    <Badge tone="bad">Disconnected</Badge>
  )
}

const NoSuchPage = () => (
  <Page title="No such page">
    <Empty>Choose a page from the navigation.</Empty>
  </Page>
)

/** A page that fails, for example on a damaged trace, leaves the navigation intact. */
function Guarded({ Content }: { Content: FunctionComponent }) {
  const [error] = useErrorBoundary((why) => console.error(why))
  return error ? (
    <Notice tone="bad">This page cannot be shown: {String(error)}</Notice>
  ) : (
    <Content />
  )
}

export function Shell() {
  const [current = 'cluster'] = route.value.path
  const Content = (Object.hasOwn(pages, current) && pages[current]) || NoSuchPage
  return (
    <div class="shell">
      <header class="sidebar">
        <div>
          <button
            type="button"
            class="button skip"
            onClick={() => document.querySelector('main')?.focus()}
          >
            Skip to the content
          </button>
          <span class="brand">
            <img src="icon.svg" alt="" width="28" height="28" />
            Samsa
          </span>
          <nav aria-label="Pages">
            {navigation.map(([name, title]) => (
              <a
                key={name}
                href={href([name])}
                aria-current={name === current ? 'page' : undefined}
              >
                <Icon name={name} />
                {title}
              </a>
            ))}
          </nav>
          <div class="sidebar-end">
            <Connection />
            <Button isSmall aria-label="Switch between light and dark" onClick={switchTheme}>
              <Icon name="theme" />
            </Button>
          </div>
        </div>
      </header>
      <main tabIndex={-1} class="stack">
        {source.value?.isLive && !isConnected.value && (
          <Notice tone="bad">
            Samsa does not answer, so this page shows its last known state.
          </Notice>
        )}
        <Guarded key={current} Content={Content} />
      </main>
    </div>
  )
}
