/* What a sentinel starts with, after the program of its pod has prepared the state file. */
import { hash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, expect, test } from 'vitest'
import type { Pod } from '../../../cli/kubernetes/pod.ts'
import {
  forgetFormerPasswords,
  forgetRemovedSentinels,
  writeFirstState,
} from '../../../cli/kubernetes/sentinel-state.ts'
import { formatSaved, mergeSaved, parseSaved } from '../../../sentinel/config/saved-state.ts'
import { findSaved } from '../../../sentinel/io/config-file.ts'

const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-state-'))
const configPath = join(dataDirectory, 'sentinel.conf')
const sentinels: Pod['sentinels'] = [{ host: 's-1', port: 26379 }]
const pod = { dataDirectory, configPath, primaryName: 'm', sentinels } as Pod

beforeEach(() => rmSync(`${configPath}.state.twin`, { force: true }))
afterAll(() => rmSync(dataDirectory, { recursive: true }))

function merged(): string[] {
  const { lines } = parseSaved(configPath, readFileSync(configPath, 'latin1'))
  return mergeSaved(lines, findSaved(configPath, dataDirectory)!).map(({ argv }) => argv.join(' '))
}

test('with fewer sentinels, the removed ones are forgotten, and the new quorum keeps the primary', () => {
  const kept = [
    'sentinel known-replica m d-0 6379',
    'sentinel known-sentinel m s-1 26379 a',
    'sentinel monitor other x 6379 2',
    'sentinel known-sentinel other s-4 26379 b',
  ]
  const state = ['sentinel monitor m d-1 6379 3', ...kept, 'sentinel known-sentinel m s-4 26379 b'].join('\n')
  writeFileSync(`${configPath}.state`, formatSaved(configPath, 1, ['sentinel monitor m d-0 6379 3'], state))
  writeFileSync(configPath, 'sentinel monitor m d-0 6379 2\n')
  forgetRemovedSentinels(pod)
  expect(merged()).toEqual(['sentinel monitor m d-1 6379 2', ...kept])
})

test.each([
  [['s-1', 's-2', 's-3'], ['s-1']],
  [
    ['moved-1', 'moved-2'],
    ['moved-1', 'moved-2'],
  ],
])('of the sentinels %j, the saved record keeps %j', (before, after) => {
  const recordOf = (hosts: string[]) => {
    const listed = hosts.map(host => ({ kind: 'sentinel', host, port: 26379 }))
    const members = [{ kind: 'server', host: 'd-0', port: 6379 }, ...listed]
    return JSON.stringify({ id: 'shop', generation: 1, version: 4, members })
  }
  const monitor = 'sentinel monitor m d-0 6379 1'
  const state = `${monitor}\nsentinel known-deployment m '${recordOf(before)}'`
  writeFileSync(`${configPath}.state`, formatSaved(configPath, 1, [monitor], state))
  writeFileSync(configPath, monitor)
  forgetRemovedSentinels({ ...pod, ...sentinels[0] })
  expect(merged()).toEqual([monitor, `sentinel known-deployment m ${recordOf(after)}`])
})

test.each([
  ['old', ['old', 'new']],
  ['new', ['new']],
  ['other', ['other']],
])('with the password %s in the Secret, a sentinel that had two takes %j', (password, valid) => {
  const hashes = (passwords: string[]) => passwords.map(each => `#${hash('sha256', each)}`).join(' ')
  const other = `user shop on ${hashes(['old'])} +ping`
  const state = `user default on ${hashes(['old', 'new'])} ~* &* +@all\n${other}`
  writeFileSync(`${configPath}.state`, formatSaved(configPath, 1, [], state))
  writeFileSync(configPath, '')
  forgetFormerPasswords({ ...pod, password })
  const [own, ...others] = merged()
  expect(own!.split(' ').sort()).toEqual(`user default on ${hashes(valid)} ~* &* +@all`.split(' ').sort())
  expect(others).toEqual([other])
})

test('the first state names the primary that was found, and the other servers as its replicas', () => {
  writeFileSync(configPath, 'sentinel monitor m d-0 6379 2\nsentinel parallel-syncs m 2\n')
  const servers = ['d-0', 'd-1', 'd-2'].map(host => ({ host, port: 6379 }))
  writeFirstState(pod, servers[1]!, servers)
  expect(merged()).toEqual([
    'sentinel monitor m d-1 6379 2',
    'sentinel parallel-syncs m 2',
    'sentinel known-replica m d-0 6379',
    'sentinel known-replica m d-2 6379',
  ])
})
