/** The console draws every chart whole and legibly, and finds the arrows that a transition has followed. */

import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawCharts } from '../../build/charts/drawing.ts'
import { layoutsFile, storedLayouts } from '../../build/charts/layouts.ts'
import {
  COMPACT_FRAME,
  FRAME,
  type LaidOutChart,
  overlap,
  type StateBox,
} from '../../console/model/drawing.ts'
import { chartGroups } from '../../console/page/pages/charts/groups.ts'
import { trailStepsOf } from '../../console/page/pages/charts/trail.ts'
import type { StateValue } from '../../runtime/observe/model/events.ts'

const layouts = storedLayouts()
const drawings = await drawCharts(layouts.layOut)

test('the stored layouts are current', () => {
  const isCurrent = layouts.usedAsText() === readFileSync(layoutsFile, 'utf8')
  assert.ok(isCurrent, 'build/charts/layouts.json does not match machines/. Run `npm run charts`.')
})

test('a graph without a stored layout is laid out during the build', async () => {
  const box = { width: 71, height: 33 }
  const { boxes, arrows } = await storedLayouts().layOut({
    boxes: [box, box],
    arrows: [{ from: 0, to: 1, label: box }],
    frame: { width: 100, height: 900 },
    gap: 10,
  })
  assert.ok(boxes[0]![1] + box.height <= arrows[0]!.label![1])
  assert.ok(arrows[0]!.label![1] + box.height <= boxes[1]![1])
})

const isState = ({ kind }: StateBox) => !['start', 'any', 'outside'].includes(kind)

test('each state has one box, and each transition to another state has an arrow or a note', () => {
  for (const { name, states, transitions, views } of drawings) {
    const boxes = views.flatMap(({ boxes }) => boxes.filter(isState))
    const arrows = views.flatMap(({ arrows }) => arrows)
    assert.equal(
      boxes.map(({ path }) => path).sort(),
      states
        .slice(1)
        .map(({ path }) => path)
        .sort(),
    )
    for (const [index, { source, event, target = source }] of transitions.entries()) {
      const hasArrow = arrows.some((arrow) => arrow.transitions.includes(index))
      const hasNote = boxes.some(({ path, notes }) => path === source && notes.length > 0)
      assert.ok(source === target || hasArrow || hasNote, `${name}: ${event} in ${source}`)
    }
  }
})

const fits = (picture: LaidOutChart, frame: typeof FRAME) =>
  picture.width <= frame.width && picture.height <= frame.height

test('each picture fits its frame without shrinking', () => {
  const atSeveralNodes = /^(quorum|controller|migration|broker|replica$|group|probe|coordinator)/
  for (const { name, views, compact } of drawings) {
    for (const view of views) {
      const advice = 'Shorten its labels, or fold it in build/charts/drawing.ts.'
      assert.ok(
        fits(view, FRAME),
        `${name} ${view.path}: ${view.width} x ${view.height}. ${advice}`,
      )
    }
    if (atSeveralNodes.test(name)) assert.ok(fits(compact, COMPACT_FRAME), name)
  }
})

test('no text of a picture is smaller than 12 px', () => {
  const file = new URL('../../console/page/pages/charts/picture.css', import.meta.url)
  const sizes = [...readFileSync(file, 'utf8').matchAll(/font(?:-size)?:[^;]*?([\d.]+)px/g)]
  assert.is(Math.min(...sizes.map(([, px]) => Number(px))), 12)
})

test('each arrow has plain words, which tell it from the other arrows of its state', () => {
  for (const { name, views } of drawings) {
    for (const { arrows, boxes } of views) {
      const texts = arrows
        .filter(({ transitions }) => transitions.length > 0)
        .map(({ from, points: [[x, y] = [0, 0]], label }) => {
          const text = label?.lines.join(' ') ?? ''
          assert.match(text, /^[a-zA-Z]/, `${name}: an arrow of ${from} has no label`)
          assert.not.match(text.replace('ZooKeeper', ''), /[a-z][A-Z]|[[_]/, `${name}: ${text}`)
          const origin = { x: x - 3, y: y - 3, width: 6, height: 6 }
          const source = boxes.findLast((box) => overlap(box, origin))
          return `${source?.kind} ${source?.path}: ${text}`
        })
      const repeated = texts.filter((text, index) => texts.indexOf(text) !== index)
      assert.equal(repeated, [], name)
    }
  }
})

test('each chart is in one group of the page', () => {
  const names = drawings.map(({ name }) => name)
  assert.equal(Object.values(chartGroups).flat().sort(), names.sort())
})

test('no label or state covers another one', () => {
  for (const { name, views, compact } of drawings) {
    for (const { boxes, arrows } of [...views, compact]) {
      const innermost = boxes.filter(({ kind }) => kind !== 'outer' && kind !== 'region')
      const all = [...innermost, ...arrows.flatMap(({ label }) => label ?? [])]
      const covered = all.filter((a) => all.some((b) => a !== b && overlap(a, b)))
      assert.equal(covered, [], name)
    }
  }
})

/** The targets of the transitions that explain a change. */
function wayOf(chart: string, from: StateValue | null, type: string, to: StateValue) {
  const drawing = drawings.find(({ id }) => id === chart)!
  const recorded = { kind: 'transition', node: 1, seq: 0, timeMs: 0, entity: {} } as const
  const steps = trailStepsOf(drawing, { ...recorded, chart, from, event: { type }, to })
  return steps.map(({ transition }) => drawing.transitions[transition]?.target)
}

test('the way of a change includes the states that it passed without an event', () => {
  const leader = { epoch: 'uncommitted', announcement: 'announced', contact: 'awaited' }
  assert.equal(wayOf('quorum', null, 'xstate.init', { leader }), [
    'prospective',
    'candidate',
    'leader',
  ])
  const timeout = 'xstate.after.fetchTimeout.quorum.follower.fetching'
  assert.equal(wayOf('quorum', { follower: 'fetching' }, timeout, { prospective: 'asking' }), [
    'prospective',
  ])
  assert.equal(wayOf('consumerMember', 'stable', 'heartbeat', 'unrevokedPartitions'), [
    'comparing',
    'unrevokedPartitions',
  ])
  assert.equal(wayOf('quorum', { follower: 'fetching' }, 'fetched', { follower: 'fetching' }), [])
  assert.equal(wayOf('quorum', 'unattached', 'unknown', 'nowhere'), [])
})

test('the way into a parallel state has a step in each region that takes one', () => {
  const active = {
    activation: 'activating',
    idling: 'on',
    balancing: 'on',
    electing: 'off',
    expiringTokens: 'off',
  }
  assert.equal(wayOf('controller', 'standby', 'leaderChanged', { active }).sort(), [
    'active',
    'active.balancing.on',
    'active.electing.off',
    'active.expiringTokens.off',
    'active.idling.on',
  ])
})

test.run()
