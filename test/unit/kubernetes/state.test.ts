/* A state that cannot be read is named as damaged or newer, and a pod never writes over it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { Secret } from '../../../cli/kubernetes/secrets.ts'
import { followState } from '../../../cli/kubernetes/state/follower.ts'
import { readFound, readState, type State } from '../../../cli/kubernetes/state/state.ts'
import { STATE } from '../../support/kubernetes/states.ts'

const textOf = (changes: object = {}) => JSON.stringify({ ...STATE, ...changes })

test('fields of a later release are kept', () => {
  expect(readState(textOf({ later: 1 }), 'It')).toEqual({ ...STATE, later: 1 })
})

const UNREADABLE = [
  [textOf().slice(0, -9), 'has a damaged state: it is not a JSON object.'],
  ['null', 'has a damaged state: it is not a JSON object.'],
  [textOf({ password: undefined }), 'has a damaged state: its field password is missing or wrong.'],
  [textOf({ revisions: { 1: { proxy: true } } }), 'its field revisions is missing or wrong.'],
  [textOf({ format: '1' }), 'its field format is missing or wrong.'],
  [textOf({ format: 2 }), 'has a state of format 2, and this release of Holdfast reads only format 1.'],
  ['{"format":2}', 'has a state of format 2'],
]

test("a volume's copy is checked like the Secret", () => {
  expect(readFound('null', 'It')).toBeNull()
  expect(() => readFound(textOf({ format: 2 }), 'It')).toThrow('format 2')
  expect(() => readFound('{"password":""}', 'It')).toThrow('damaged')
})

describe('a server', () => {
  function follow() {
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-state-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const mounted = join(directory, 'mounted')
    const env = { HOLDFAST_STATE: 'r-state', HOLDFAST_RUN: directory, HOLDFAST_STATE_FILE: mounted }
    const seen = { states: [] as State[], logged: [] as string[], patches: [] as object[] }
    let tell: (secret: Secret) => void
    followState(env, {
      secrets: {
        follow: (_, hear) => (tell = hear),
        patch: async (_, changes) => void seen.patches.push(changes),
      },
      volume: () => null,
      hear: state => seen.states.push(state),
      log: text => seen.logged.push(text),
    })
    const put = (state: string) => tell({ name: 'r-state', version: '', data: { state } })
    return { seen, put, mounted }
  }

  test.each(UNREADABLE)(
    'keeps its state, and puts it back only into an emptied Secret: %#',
    (text, fault) => {
      const { seen, put } = follow()
      for (const each of [textOf(), text, text]) put(each)
      expect(seen).toEqual({ states: [STATE], logged: [expect.stringContaining(fault)], patches: [] })
      expect(seen.logged[0]).toMatch(/^The Secret r-state /)
      put('')
      expect(seen.patches).toEqual([{ state: textOf() }])
    },
  )

  test('that starts does not run by one that it cannot read, nor offer its volume', () => {
    const { seen, put, mounted } = follow()
    writeFileSync(mounted, textOf({ format: 2 }))
    put(textOf({ format: 2 }))
    expect(seen).toMatchObject({ states: [], patches: [] })
  })
})
