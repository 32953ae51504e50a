/** The controls of the cluster's time. */
import { computed } from '@preact/signals'
import { Button } from '../../console/page/components/parts.tsx'
import { SPEEDS } from '../model/exchange.ts'
import { frame, replayEndMs, send, speed, state } from './connection.ts'

export const timeText = (ms: number): string => `${(Math.floor(ms) / 1_000).toFixed(3)} s`

const nowText = computed(() => timeText(frame.value?.nowMs ?? 0))

const speedText = (factor: number): string =>
  factor < 1 ? `1/${Math.round(1 / factor)}` : `${factor}×`

export function TimeControls() {
  const isPlaying = state.value === 'playing'
  const isOff = state.value === 'starting' || state.value === 'over'
  const present = speed.value ?? 1
  const speeds = [...new Set([...SPEEDS, present])].filter(Number.isFinite).sort((a, b) => a - b)
  const endMs = replayEndMs.value
  return (
    <section class="card play-time" aria-label="Time">
      <div class="one-row">
        <Button disabled={isOff} onClick={() => send({ type: isPlaying ? 'pause' : 'play' })}>
          {isPlaying ? 'Pause' : 'Play'}
        </Button>
        <Button disabled={isOff} onClick={() => send({ type: 'step' })}>
          Next message
        </Button>
        <select
          aria-label="Speed"
          value={present}
          onChange={({ currentTarget }) =>
            send({ type: 'speed', speed: Number(currentTarget.value) })
          }
        >
          {speeds.map((factor) => (
            <option key={factor} value={factor}>
              {speedText(factor)} speed
            </option>
          ))}
        </select>
      </div>
      <div class="one-row">
        <span class="mono" role="timer">
          {nowText}
          {endMs !== undefined && ` of ${timeText(endMs)}`}
        </span>
        {endMs !== undefined && (
          <Button isSmall onClick={() => send({ type: 'skip' })}>
            To the end
          </Button>
        )}
        <Button
          isSmall
          disabled={state.value === 'starting'}
          onClick={() => send({ type: 'rewind' })}
        >
          Replay
        </Button>
      </div>
    </section>
  )
}
