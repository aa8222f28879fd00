/*
 * Has a release write backups/<name>: the store and the files of a cluster of one node, with shared users and
 * settings, a library of functions, and a key.
 *
 *   node test/released/record-backup.ts <checkout> <name>
 *
 * It needs the ports 17001 and 17002.
 */
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { run, until } from './tree.ts'

const top = join(import.meta.dirname, 'backups', process.argv[3])
rmSync(top, { recursive: true, force: true })
mkdirSync(top)
writeFileSync(join(top, 'key'), 'the-key-of-a-test-which-guards-nothing\n')
using scratch = mkdtempDisposableSync(join(tmpdir(), 'holdfast-record-'))
const args = [
  ...'--port 17001 --bind 127.0.0.1 --cluster-enabled yes --cluster-port 17002 --shared-config yes'.split(
    ' ',
  ),
  ...['--backup-to', join(top, 'store'), '--backup-key-file', join(top, 'key')],
]
const { ask, stop } = await run(resolve(process.argv[2]), 'server', {
  directory: scratch.path,
  port: 17001,
  args,
})

async function untilArchived() {
  const now = Date.now()
  const restorable = async () =>
    Number(/backup_restorable_time_ms:(\d+)/.exec(await ask('INFO everything'))[1])
  await until('the store has all writes', async () => (await restorable()) > now)
}

await ask('CLUSTER ADDSLOTSRANGE 0 16383')
await until('it serves', () => ask('HSET h f v'))
await untilArchived()
await ask('SCRIPT', 'LOAD', 'return 7')
await ask('FUNCTION', 'LOAD', "#!lua name=lib\nredis.register_function('eight', function() return 8 end)")
for (const line of [
  'ACL SETUSER shop on >pw ~shop:* +get',
  'CONFIG SET timeout 500',
  'SET a 1',
  'FLUSHALL',
  'SET b 2',
])
  await ask(line)
await untilArchived()
await until('it saves', () => ask('SAVE'))
const state = async () => readFileSync(join(scratch.path, 'shared-config.state'), 'utf8')
await until('the last change is saved', async () => (await state()).includes('"name":"timeout"'))
await stop()
for (const name of ['dump.rdb', 'shared-config.state'])
  cpSync(join(scratch.path, name), join(top, 'node', name))
