/** Copies a chart's file, which Stately's editor imports as it is. */
import { useState } from 'preact/hooks'
import type { Drawing } from '../../../model/drawing.ts'
import { Button, Dialog } from '../../components/parts.tsx'

export function CopyForStately({ drawing: { name, source } }: { drawing: Drawing }) {
  const [outcome, setOutcome] = useState<'copied' | 'refused'>()
  async function copy(): Promise<void> {
    try {
      // Beyond localhost, a page has this API only with https.
      await navigator.clipboard.writeText(source)
      setOutcome('copied')
    } catch {
      setOutcome('refused')
    }
  }
  const advice = 'In the editor of stately.ai, open Code, choose Import and paste it.'
  return (
    <>
      <span class="muted" role="status">
        {outcome === 'copied' && `Copied. ${advice}`}
      </span>
      <Button isSmall onClick={copy}>
        Copy for Stately
      </Button>
      {outcome === 'refused' && (
        <Dialog title="Copy for Stately" onClose={() => setOutcome(undefined)}>
          <div class="stack">
            <p>
              The browser does not let this page use the clipboard, so copy the selected text
              yourself. {advice}
            </p>
            <textarea
              class="mono"
              aria-label={`machines/${name}.ts`}
              rows={14}
              readOnly
              autofocus
              value={source}
              onFocus={({ currentTarget }) => currentTarget.select()}
            />
          </div>
        </Dialog>
      )}
    </>
  )
}
