import type { FunctionComponent } from 'preact'
import { useErrorBoundary } from 'preact/hooks'
import { Notice } from './parts.tsx'

/** A page that fails, for example on a damaged trace, leaves the navigation intact. */
export function Guarded({ Content }: { Content: FunctionComponent }) {
  const [error] = useErrorBoundary((why) => console.error(why))
  return error ? (
    <Notice tone="bad">This page cannot be shown: {String(error)}</Notice>
  ) : (
    <Content />
  )
}
