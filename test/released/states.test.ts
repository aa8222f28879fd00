/* What each release on Kubernetes has stored opens, whole: its Secret, and what a server's volume has. */
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { firstState } from '../../cli/kubernetes/manager/first-state.ts'
import { nextState } from '../../cli/kubernetes/manager/next-state.ts'
import { readFound, readState } from '../../cli/kubernetes/state/state.ts'
import { checkCopy, foundOnVolume } from '../../cli/kubernetes/state/volume-copy.ts'
import { WANTED, WISH } from '../support/kubernetes/states.ts'

const top = join(import.meta.dirname, 'states')
const HOLDFAST_DOMAIN = 'holdfast-data.default.svc.cluster.local'

describe.each(globSync('*/*', { cwd: top }).sort())('%s', name => {
  const read = (file: string) => readFileSync(join(top, name, file), 'utf8')
  const stored = JSON.parse(read('state'))

  test('the Secret opens, and the manager changes nothing of it unasked', () => {
    const state = readState(read('state'), name)
    expect(state).toEqual(stored)
    const wish = {
      ...WISH,
      fixed: state.fixed,
      proxy: state.proxyService,
      tls: { ...WISH.tls, isOn: state.hasTls },
      memory: { ...WISH.memory, maxmemory: state.maxmemory, isComputed: false },
    }
    const next = nextState(state, wish, { inputs: '', problems: [] }, { pods: [], rollout: 'under way' })
    const modes = { ...stored.modes, sharedConfig: stored.sharing }
    expect([next.state, next.steps]).toEqual([{ ...stored, modes, outdated: [] }, []])
  })

  test('the volume has its copy, and without that its modes and logins', () => {
    using volume = mkdtempDisposableSync(join(tmpdir(), 'holdfast-volume-'))
    cpSync(join(top, name), volume.path, { recursive: true })
    const env = { HOLDFAST_DATA: volume.path, HOLDFAST_DOMAIN }
    const told = () => readFound(JSON.stringify(foundOnVolume(env)), name)
    checkCopy(env, expect.fail)
    expect(told()).toEqual(JSON.parse(read('release.json')))

    rmSync(join(volume.path, 'release.json'))
    // The server has not restarted since the change began.
    const { modes, maxmemory, controlToken, busSecret, hasTls, rotation } = stored
    expect(told()).toEqual({
      modes: { quorumWrites: modes.quorumWrites, sharedConfig: stored.sharingBefore },
      password: rotation?.passwords[0] ?? stored.password,
      ...{ maxmemory, controlToken, busSecret, hasTls, certificate: null },
    })
  })
})

test('a new state has all that the pods and the manager of 0.7.0 need', () => {
  const { blocked, isRendered, sharingBefore, ...needed } = JSON.parse(
    readFileSync(join(top, 'e5657b6e/default/state'), 'utf8'),
  )
  const shapeOf = (value: unknown): unknown =>
    value && typeof value === 'object'
      ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, shapeOf(each)]))
      : typeof value
  expect(shapeOf(firstState(WISH, WANTED, null))).toMatchObject(shapeOf({ ...needed, fixed: {} }))
})
