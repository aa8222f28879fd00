/* For record-files.ts: the files of a node of a cluster in the middle of an import of slots. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run, until } from './tree.ts'

/** The name that the marker of slot 12000 had in release 0.1.0. */
const MARKER_NAME = 'holdfast:slot-migration:01000001110101'

/**
 * Writes an RDB file and an append only file into two places below `top`, and returns what a server that
 * starts from them must show. It listens on `firstPort` and the next three; the files name 17001 to 17004.
 */
export async function recordMigration(root, top, firstPort) {
  const linesOf = n => [
    `port ${firstPort + n}`,
    `cluster-port ${firstPort + n + 2}`,
    'bind 127.0.0.1',
    'save ""',
    'cluster-enabled yes',
  ]
  const start = (place, n, more) => {
    const directory = join(top, place)
    mkdirSync(directory, { recursive: true })
    writeFileSync(join(directory, 'redis.conf'), `${[...linesOf(n), ...more].join('\n')}\n`)
    return run(root, 'server', { directory, port: firstPort + n, args: ['redis.conf'] })
  }
  const source = await start('source', 0, [])
  const target = await start('import-aof', 1, ['appendonly yes', 'aof-use-rdb-preamble no'])
  await source.ask('CLUSTER SET-CONFIG-EPOCH 1')
  await target.ask('CLUSTER SET-CONFIG-EPOCH 2')
  await source.ask('CLUSTER ADDSLOTSRANGE 0 5000')
  await target.ask('CLUSTER ADDSLOTSRANGE 5001 16383')
  await target.ask(`CLUSTER MEET 127.0.0.1 ${firstPort} ${firstPort + 2}`)
  await until('the cluster is up', () => target.ask('SET c own'))
  const ends = [await source.ask('CLUSTER MYID'), '0'.repeat(40), await target.ask('CLUSTER MYID')]
  await until('the import begins', async () =>
    target.ask('CLUSTER', 'SYNCSLOTS', 'BEGIN', ...ends, await target.ask('CLUSTER MYSHARDID'), '3000-3999'),
  )
  await target.ask('CLUSTER', 'SYNCSLOTS', 'DATA', '*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$4\r\nhalf\r\n')
  const rests = async () =>
    /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await target.ask('INFO'))
  await until('the first rewrite ends', rests)
  await target.ask('BGREWRITEAOF')
  await until('the rewrite ends', rests)
  const parts = join(top, 'import-aof/appendonlydir')
  await until('old parts are removed', async () => globSync('*', { cwd: parts }).length === 3)
  // Where the markers are keys, this would be one.
  if (globSync(join(root, 'server/engine/metadata')).length > 0)
    await target.ask('SET', MARKER_NAME, '12000-12000')
  const keys = (await target.ask('KEYS *')).sort()
  await target.ask('SAVE')
  await target.ask('CLUSTER SAVECONFIG')
  await target.stop()
  await source.stop()
  rmSync(join(top, 'source'), { recursive: true })

  const [aof, rdb] = [join(top, 'import-aof'), join(top, 'import-rdb')]
  mkdirSync(rdb)
  for (const name of ['dump.rdb', 'nodes.conf']) cpSync(join(aof, name), join(rdb, name))
  rmSync(join(aof, 'dump.rdb'))
  writeFileSync(join(rdb, 'redis.conf'), `${linesOf(1).join('\n')}\n`)
  const ports = new RegExp(`\\b(${[0, 1, 2, 3].map(n => firstPort + n).join('|')})\\b`, 'g')
  for (const path of globSync(join(top, 'import-*/*.conf'))) {
    const text = readFileSync(path, 'latin1').replace(ports, port => String(17001 + Number(port) - firstPort))
    writeFileSync(path, text, 'latin1')
  }
  const shown = { keys, importedSlot: 3300 }
  return { 'import-rdb': shown, 'import-aof': shown }
}
