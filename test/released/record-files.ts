/*
 * Has a release write its files into files/<name>, with contents.json: what that release says they hold.
 *
 *   node test/released/record-files.ts <checkout> <name> [data | quorum | import [first port]]
 *
 * With `data` it writes only RDB and append only files, with `quorum` only the files of a member of a sync
 * set, with `import` only those of a node that imports slots. The files are as the release wrote them, except
 * that `.` replaces the path of their directory, and `earlier` the ID of the boot. It needs the ports 17001
 * to 17004; files.test.ts replaces them by free ones.
 */
import { chmodSync, existsSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { changesOfValues, NEW_VALUES } from '../support/all-types.ts'
import { fakeReboot } from '../support/reboot.ts'
import { dataOf, membershipOf, memoryOf, settingsOf, usersOf } from './contents.ts'
import { recordMigration } from './record-migration.ts'
import { editSmallFiles } from './small-files.ts'
import { evaluate, run, until } from './tree.ts'

const [root, name] = [resolve(process.argv[2]), process.argv[3]]
const top = join(import.meta.dirname, 'files', name)
/** The first release has only the basic types; no users, state file or pods. */
const complete = existsSync(join(root, 'helm'))
const hasNewTypes = existsSync(join(root, 'server/values/paged'))
const hasChunks = existsSync(join(root, 'server/commands/keys/restore-chunk.ts'))
const hasExpiringMembers = existsSync(join(root, 'server/commands/keys/bless.ts'))
/** 2100-01-01 */
const FAR = 4_102_444_800_000
const contents = { data: {}, configs: {}, sentinels: {} }

function start(program, place, port, lines, mode = 0o644) {
  const directory = join(top, place)
  const file = join(directory, program === 'server' ? 'redis.conf' : 'sentinel.conf')
  mkdirSync(directory, { recursive: true })
  writeFileSync(file, `${[`port ${port}`, 'bind 127.0.0.1', ...lines].join('\n')}\n`)
  chmodSync(file, mode)
  return run(root, program, { directory, port, args: [file] })
}

/** Every type, small and in its large form. */
async function fill(ask) {
  const many = make => Array.from({ length: 140 }, (_, i) => make(i)).flat()
  const long = 'long '.repeat(20)
  await ask('SET', Buffer.from([0, 255, 13, 10, 160]), Buffer.from([254, 0, 13, 10]))
  await ask('MSET', 'empty', '', 'number', -70_000, 'huge', '9223372036854775807', 'text', long)
  await ask(`SET expiring v PXAT ${FAR}`)
  await ask('RPUSH list a 1 b')
  await ask('RPUSH', 'list:large', long, ...many(i => i))
  await ask('SADD set:numbers 1 -2 70000')
  await ask('SADD set a b')
  await ask('SADD', 'set:large', ...many(i => `m${i}`))
  await ask('ZADD zset -inf a 0.1 b 1e300 c')
  await ask('ZADD', 'zset:large', ...many(i => [i / 4, i]))
  for (const [key, value] of [
    ['hash', 'v'],
    ['hash:large', long],
  ]) {
    for (const each of [key, `${key}:expiring`]) await ask('HSET', each, 'a', 1, 'b', value)
    await ask(`HPEXPIREAT ${key}:expiring ${FAR} FIELDS 1 a`)
  }
  await ask('SELECT 9')
  await ask('SET elsewhere 9')
  await ask('SELECT 0')
  if (!complete) return
  for (const line of [
    'PFADD counted a b c',
    'SETBIT bits 99 1',
    'GEOADD places 13.36 38.11 a',
    ...[1, 2, 3, 4].map(n => `XADD stream ${n}-1 f ${n}`),
    'XDEL stream 4-1',
    'XGROUP CREATE stream g 0',
    'XGROUP CREATECONSUMER stream g idle',
    'XREADGROUP GROUP g worker COUNT 2 STREAMS stream >',
    'XCLAIM stream g other 0 1-1',
    'XGROUP CREATE stream:empty g $ MKSTREAM',
  ]) {
    await ask(line)
  }
  await ask('FUNCTION', 'LOAD', "#!lua name=lib\nredis.register_function('one', function() return 1 end)")
  if (!hasNewTypes) return
  for (const line of [...NEW_VALUES, ...Array.from({ length: 19 }, (_, n) => changesOfValues(n)).flat()])
    await ask(line)
  if (!hasExpiringMembers) return
  await ask('SADD set:expiring a b c')
  await ask(`SPEXPIREAT set:expiring ${FAR} MEMBERS 1 a`)
  await ask('BLESS SET list NO-EVICT')
}

/** Commands for the incremental part of an append only file. */
async function change(ask) {
  const lines = ['MULTI', 'INCRBYFLOAT number 0.5', 'LPOP list', 'EXEC', 'DEL empty', `PEXPIREAT set ${FAR}`]
  lines.push(`HPEXPIREAT hash ${FAR} FIELDS 1 b`, 'SPOP set:numbers', 'MOVE text 9')
  if (complete) lines.push('XADD stream * f 5', 'XACK stream g 2-1', 'XCLAIM stream g worker 0 1-1')
  if (hasNewTypes) lines.push(...changesOfValues(19))
  if (hasExpiringMembers) lines.push(`SPEXPIREAT set:expiring ${FAR} MEMBERS 1 b`, 'BLESS SET zset NO-EVICT')
  for (const line of lines) await ask(line)
  if (complete) await ask('EVAL', "redis.call('SET', 'scripted', 1)", 0)
  if (!hasChunks) return
  await ask('JSON.SET', 'whole', '$', '{"a":[1,2.0,"three"]}')
  const payload = Buffer.from(await ask('DUMP whole'), 'latin1')
  await ask('RESTORE-CHUNK', 'chunks', 0, payload.subarray(0, 20))
  await ask('RESTORE-CHUNK', 'chunks', 1, payload.subarray(20))
  await ask(`RESTORE-FINISH chunks chunked PXAT ${FAR}`)
}

async function writeData(place, lines) {
  const { ask, stop } = await start('server', place, 17001, ['save ""', ...lines])
  await fill(ask)
  if (lines.length === 0) await ask('SAVE')
  else {
    const rests = async () => /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await ask('INFO'))
    await until('the first rewrite ends', rests)
    await ask('BGREWRITEAOF')
    await until('the rewrite ends', rests)
    await change(ask)
    const directory = join(top, place, 'appendonlydir')
    await until('old parts are removed', async () => globSync('*', { cwd: directory }).length === 3)
  }
  contents.data[place] = await dataOf(ask)
  await stop()
}

async function writeConfig(place, lines, save) {
  const { ask, stop } = await start('server', place, 17001, ['# A comment of the operator.', ...lines])
  const settings = {
    maxmemory: '100mb',
    'maxmemory-policy': 'volatile-lfu',
    save: '900 1 60 1000',
    'client-output-buffer-limit': 'pubsub 1mb 512kb 30',
    'notify-keyspace-events': 'KEA',
    'min-slaves-max-lag': '7',
    masterauth: 'with "quotes" and ü',
    ...(complete && { 'control-token': 't0ken' }),
  }
  await ask('CONFIG', 'SET', ...Object.entries(settings).flat())
  await ask('REPLICAOF 127.0.0.1 17002')
  if (complete)
    await ask(
      'ACL',
      'SETUSER',
      'app',
      'on',
      '>pw',
      '~app:*',
      '%R~r:*',
      '&news',
      '+@read',
      '-keys',
      '(~b:* +set)',
    )
  if (hasExpiringMembers) {
    await ask('ACL SETROLE reader ~shop:* +@read')
    await ask('ACL SETUSER report on >pw role=reader')
  }
  if (save) await ask(save)
  await ask('CONFIG REWRITE')
  const names = [...Object.keys(settings), 'replicaof']
  contents.configs[place] = { settings: await settingsOf(ask, names), users: await usersOf(ask) }
  await stop()
}

/** Two sentinels after a failover; the second cannot write its configuration, where the release allows it. */
async function writeSentinels() {
  const common = ['save ""', 'repl-diskless-sync-delay 0']
  const primary = await start('server', 'servers/1', 17001, common)
  const replica = await start('server', 'servers/2', 17002, [...common, 'replicaof 127.0.0.1 17001'])
  await until('the link is up', async () => (await replica.ask('INFO')).includes('master_link_status:up'))
  const lines = ['sentinel monitor m 127.0.0.1 17001 2']
  const sentinels = {
    sentinel: await start('sentinel', 'sentinel', 17003, lines),
    'sentinel-state': await start('sentinel', 'sentinel-state', 17004, lines, complete ? 0o444 : 0o644),
  }
  for (const { ask } of Object.values(sentinels)) {
    await until('it knows all', async () => /slaves=1,sentinels=2/.test(await ask('INFO')))
    await ask('SENTINEL SET m down-after-milliseconds 50000 failover-timeout 70000 parallel-syncs 3')
    await ask('SENTINEL CONFIG SET resolve-hostnames yes')
    await ask('SENTINEL CONFIG SET announce-ip 127.0.0.1')
  }
  await until('a failover begins', () => sentinels.sentinel.ask('SENTINEL FAILOVER m'))
  for (const { ask } of Object.values(sentinels)) {
    await until('the failover ends', async () => (await memoryOf(ask)).replicas[0] === '17001')
  }
  for (const [place, { ask, stop }] of Object.entries(sentinels)) {
    await ask('SENTINEL SET m auth-user watcher auth-pass pw rename-command CONFIG C')
    await ask('SENTINEL CONFIG SET sentinel-pass pw2')
    await ask('SENTINEL FLUSHCONFIG')
    if (complete || place === 'sentinel') contents.sentinels[place] = await memoryOf(ask)
    await stop()
  }
  await Promise.all([primary.stop(), replica.stop()])
  rmSync(join(top, 'servers'), { recursive: true })
  if (complete) chmodSync(join(top, 'sentinel-state/sentinel.conf'), 0o644)
  else rmSync(join(top, 'sentinel-state'), { recursive: true })
}

/** A sync set of one server, without a record. In the mode fsync its data also counts on another machine. */
async function writeMember() {
  const lines = ['save ""', 'appendonly yes', 'quorum-min-servers 1']
  const { ask, stop } = await start('server', 'quorum', 17001, lines)
  await ask('CONFIG SET quorum-writes fsync')
  await until('it leads', () => ask('SET confirmed 1'))
  contents.member = await membershipOf(ask)
  await stop()
  fakeReboot(join(top, 'quorum'))
}

/** The same with a record of its members, as `up`, `init` and the chart have. */
async function writeRecordedMember() {
  const lines = ['save ""', 'appendonly yes', 'quorum-writes fsync', 'deployment-id one']
  const { ask, stop } = await start('server', 'recorded', 17001, lines)
  const { quorum_member_id: id } = Object.fromEntries((await membershipOf(ask)).map(line => line.split(':')))
  const members = [{ kind: 'server', host: '127.0.0.1', port: 17001, role: 'voter', id }]
  await ask('DEPLOYMENT', 'FOUND', JSON.stringify({ id: 'one', generation: 1, version: 1, members }))
  await until('it leads', () => ask('SET confirmed 1'))
  contents.recordedMember = await membershipOf(ask)
  await stop()
  fakeReboot(join(top, 'recorded'))
}

function writeNote() {
  const dataDirectory = join(top, 'pod')
  mkdirSync(dataDirectory)
  const directory = existsSync(join(root, 'cli')) ? 'cli' : 'shared/io'
  contents.note = { host: 'holdfast-1.holdfast-data.default.svc.cluster.local', port: 6379 }
  evaluate(
    root,
    `const { primaryNotes } = await import('./${directory}/kubernetes/last-primary.ts')
     primaryNotes(${JSON.stringify({ dataDirectory })}, console.error)(${JSON.stringify(contents.note)})`,
  )
}

async function writeAllData() {
  const appends = ['appendonly yes', 'appendfsync always']
  await writeData('rdb', [])
  await writeData('aof', appends)
  await writeData('aof-commands', [...appends, 'aof-use-rdb-preamble no', 'aof-timestamp-enabled yes'])
}

async function writeOthers() {
  await writeConfig('config', [])
  if (complete) {
    mkdirSync(join(top, 'acl-file'))
    writeFileSync(join(top, 'acl-file/users.acl'), '')
    await writeConfig('acl-file', ['aclfile users.acl'], 'ACL SAVE')
    writeNote()
  }
  await writeSentinels()
}

rmSync(top, { recursive: true, force: true })
const [only, firstPort = 17001] = process.argv.slice(4)
if (only === undefined || only === 'data') await writeAllData()
if (only === undefined) await writeOthers()
if ((only ?? 'quorum') === 'quorum' && existsSync(join(root, 'server/quorum/automatic'))) await writeMember()
if ((only ?? 'quorum') === 'quorum' && hasExpiringMembers) await writeRecordedMember()
if ((only ?? 'import') === 'import' && existsSync(join(root, 'server/cluster'))) {
  contents.imports = await recordMigration(root, top, Number(firstPort))
}
editSmallFiles(join(top, '*'), (text, directory) => text.replaceAll(directory, '.'))
writeFileSync(join(top, 'contents.json'), `${JSON.stringify(contents, null, 2)}\n`)
