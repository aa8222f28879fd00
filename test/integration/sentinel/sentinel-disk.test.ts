/*
 * A sentinel that cannot write to its file, directory or disk: where it saves its state, what it still does
 * if it cannot save it at all, and what it knows after a restart. It runs without privileges, because root
 * can write everywhere.
 */
import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  copyFileSync,
  cpSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { program } from '../../support/programs.ts'
import { Cluster, host, masterName, Node } from './sentinel-fixture.ts'

/** The first of ten ports. */
const base = await freePorts(10)

const PORT = base + 6
const NOBODY = 65_534
const PEER = 'b'.repeat(40)
const NOT_SAVED = 'ERR Failed to save config file. Check server logs.'
const WARNING = 'WARNING: Sentinel was not able to save the new configuration on disk!!!'
const main = program('sentinel')
const isRoot = process.getuid?.() === 0
const TEXT = `port ${PORT}\nbind ${host}\nsentinel monitor ${masterName} ${host} ${base} 2\n`

let cluster: Cluster

beforeEach(() => {
  cluster = new Cluster()
  chmodSync(cluster.directory, 0o755)
})

afterEach(() => cluster.close())

function start(directory: string, argv: string[]): Node {
  const node = new Node(PORT, directory, argv)
  cluster.nodes.push(node)
  return node
}

function owned(path: string): string {
  if (isRoot) chownSync(path, NOBODY, NOBODY)
  return path
}

/**
 * Copies Node and the sentinel below `directory`, because another user may be unable to read this clone. It
 * always uses the bundle, whatever FORM says, because the bundle needs no other files.
 */
function readableProgram(directory: string): string[] {
  const dist = join(directory, 'dist')
  cpSync(dirname(dirname(program('sentinel', 'bundle'))), dist, { recursive: true })
  const node = join(directory, 'node')
  try {
    linkSync(process.execPath, node)
  } catch {
    // Another file system.
    copyFileSync(process.execPath, node)
  }
  return [node, join(dist, 'sentinel/main.js')]
}

test('the state goes where there is a place for it, and into memory where there is none', async () => {
  const directory = join(cluster.directory, 'etc')
  const dir = join(cluster.directory, 'var')
  for (const path of [directory, dir]) mkdirSync(path)
  const file = join(directory, 'sentinel.conf')
  writeFileSync(file, `${TEXT}dir ${dir}\n`)
  for (const path of [directory, dir, file]) owned(path)
  const drop = isRoot ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : []
  const sentinel = start(directory, [...drop, ...readableProgram(cluster.directory), file])

  // Nothing can be renamed in the directory, so the file is written in place.
  chmodSync(directory, 0o555)
  const { ino } = statSync(file)
  await sentinel.start()
  expect(await sentinel.ask('SENTINEL', 'FLUSHCONFIG')).toBe('OK')
  expect(readFileSync(file, 'utf8')).toContain('sentinel current-epoch 0')
  expect([statSync(file).ino, readdirSync(directory), readdirSync(dir)]).toEqual([ino, ['sentinel.conf'], []])

  // The file cannot be written either, so the state is saved in dir.
  chmodSync(file, 0o444)
  const text = readFileSync(file, 'utf8')
  expect(await sentinel.ask('SENTINEL', 'SET', masterName, 'quorum', 3)).toBe('OK')
  expect(readFileSync(file, 'utf8')).toBe(text)
  expect(readdirSync(dir)).toEqual([
    expect.stringMatching(/^sentinel\.conf-.*\.state$/),
    expect.stringMatching(/\.state\.twin$/),
  ])
  await expect
    .poll(() => sentinel.output)
    .toMatch(/is not writable: Permission denied\. State is kept in .*\/var\/.*\.state$/m)

  // No place is left: it logs this and continues.
  chmodSync(dir, 0o555)
  expect(await sentinel.ask('SENTINEL', 'SET', masterName, 'quorum', 4)).toBe(NOT_SAVED)
  expect(await sentinel.ask('SENTINEL', 'FLUSHCONFIG')).toBe(NOT_SAVED)
  await expect.poll(() => sentinel.output).toContain(`${WARNING}: Permission denied`)
  const hello = `${host},${base + 7},${PEER},0,${masterName},${host},${base},0`
  expect(await sentinel.ask('PUBLISH', '__sentinel__:hello', hello)).toBe(1)
  expect(await sentinel.field('runid', 'MASTER', masterName)).toBe('')
  expect(await sentinel.field('num-other-sentinels', 'MASTER', masterName)).toBe('1')
  const vote = ['IS-MASTER-DOWN-BY-ADDR', host, base, 9, PEER]
  expect(await sentinel.ask('SENTINEL', ...vote)).toEqual([0, PEER, 9])

  // The saved state is used after a restart, whatever the configuration says.
  const id = await sentinel.ask('SENTINEL', 'MYID')
  await sentinel.kill()
  chmodSync(dir, 0o755)
  await sentinel.start()
  expect(await sentinel.ask('SENTINEL', 'MYID')).toBe(id)
  expect(await sentinel.field('quorum', 'MASTER', masterName)).toBe('3')

  // Without any place it does not start, like redis-sentinel.
  await sentinel.kill()
  chmodSync(dir, 0o555)
  sentinel.spawn()
  expect(await sentinel.exited()).toBe(1)
  await expect
    .poll(() => sentinel.output)
    .toContain(`Sentinel config file ${file} is not writable: Permission denied. Exiting...`)
})

/** The command that enters a separate mount namespace; null if the machine forbids it. */
const unshare = [['-m'], ['-rm']].find(flags => spawnSync('unshare', [...flags, 'true']).status === 0) ?? null

test.skipIf(unshare === null)('a file that is mounted by itself is written in place', async () => {
  const inside = join(cluster.directory, 'inside.conf')
  const outside = join(cluster.directory, 'outside.conf')
  writeFileSync(inside, '')
  writeFileSync(outside, TEXT)
  const script = 'mount --bind "$1" "$2" && exec "$3" "$4" "$2"'
  const argv = ['sh', '-c', script, 'sh', outside, inside, process.execPath, main]
  const sentinel = start(join(cluster.directory, 'work'), ['unshare', ...(unshare ?? []), ...argv])
  await sentinel.start()
  expect(await sentinel.ask('SENTINEL', 'SET', masterName, 'quorum', 3)).toBe('OK')
  expect(readFileSync(outside, 'utf8')).toContain(`sentinel monitor ${masterName} ${host} ${base} 3`)
  expect(readFileSync(inside, 'utf8')).toBe('')
  expect(readdirSync(cluster.directory).sort()).toEqual([
    'inside.conf',
    'inside.conf.twin',
    'outside.conf',
    'work',
  ])
  await until(
    'it told nothing else',
    () => sentinel.output,
    text => text.includes('+monitor'),
  )
  expect(sentinel.output).not.toContain('WARNING')
})
