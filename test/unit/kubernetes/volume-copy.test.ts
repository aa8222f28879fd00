/* What a server's volume tells of its release. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { checkCopy, FROM_STATE, foundOnVolume, keepCopy } from '../../../cli/kubernetes/state/volume-copy.ts'
import { STATE } from '../../support/kubernetes/states.ts'

const CONFIG = 'replica-announce-ip r-0.r-data.shop\nmaxmemory 1\nrequirepass "sé same"\nmaxmemory 2mb\n'
const CONFIGURED = {
  modes: { quorumWrites: 'no', sharedConfig: 'no' },
  maxmemory: 2 * 2 ** 20,
  password: 'sé same',
  controlToken: '',
  busSecret: '',
  hasTls: false,
  certificate: null,
}

const env = { HOLDFAST_DATA: '', HOLDFAST_DOMAIN: 'r-data.shop' }
const write = (name: string, text: string) => writeFileSync(join(env.HOLDFAST_DATA, name), text)
const read = (name: string) => readFileSync(join(env.HOLDFAST_DATA, name), 'utf8')

beforeEach(() => {
  env.HOLDFAST_DATA = mkdtempSync(join(tmpdir(), 'holdfast-volume-'))
  return () => rmSync(env.HOLDFAST_DATA, { recursive: true })
})

test('nothing if it is empty, has never served, or is that of another release', () => {
  expect(foundOnVolume(env)).toBeNull()
  write('holdfast.conf', `${FROM_STATE}\n${CONFIG}`)
  keepCopy(env, { ...STATE, stage: 'new' })
  expect(foundOnVolume(env)).toBeNull()
  keepCopy(env, STATE)
  expect(foundOnVolume({ ...env, HOLDFAST_DOMAIN: 'clone-data.shop' })).toBeNull()
})

test('its copy of the state, which only the owner may read', () => {
  const state = { ...STATE, password: 'sésame 😀' }
  write('holdfast.conf', `${FROM_STATE}\n${CONFIG}`)
  keepCopy(env, state)
  expect(foundOnVolume(env)).toEqual(state)
  expect(statSync(join(env.HOLDFAST_DATA, 'release.json')).mode & 0o777).toBe(0o600)
})

test('its configuration, if a pod without a state has written that since', () => {
  keepCopy(env, STATE)
  write('holdfast.conf', CONFIG)
  expect(foundOnVolume(env)).toEqual(CONFIGURED)
})

test('its configuration, if the copy is damaged', () => {
  write('holdfast.conf', `${FROM_STATE}\n${CONFIG}`)
  write('release.json', '{"stage":')
  const logged: string[] = []
  checkCopy(env, text => logged.push(text))
  expect(logged).toEqual([expect.stringMatching(/release.json has a damaged state/)])
  expect(foundOnVolume(env)).toEqual(CONFIGURED)
  expect(read('release.json.damaged')).toBe('{"stage":')
})

test('the copy of a later release stops the server, and stays', () => {
  write('release.json', '{"format":2}')
  expect(() => checkCopy(env, () => {})).toThrow('a state of format 2')
  expect(read('release.json')).toBe('{"format":2}')
})
