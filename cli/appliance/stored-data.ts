/*
 * How much a stopped appliance holds. The size of its files does not tell, and a server that starts over its
 * limit evicts at once, so they are loaded here first. They are only read.
 */
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Contents } from '../../server/config/losses.ts'
import { Setup } from '../../server/config/setup.ts'
import { AofError } from '../../server/persistence/aof/aof-error.ts'
import { AofLoader } from '../../server/persistence/aof/aof-loader.ts'
import { ManifestError, parseManifest, partsOf } from '../../server/persistence/aof/manifest.ts'
import { withView } from '../../shared/bytes/view.ts'
import { utf8 } from '../../shared/config/split-args.ts'
import { readChecked } from '../../shared/io/disk/checked-files.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { sizeArenas } from '../core/files/arena-size.ts'
import { OpenFile } from '../core/files/rdb-file.ts'
import type { Access } from '../core/local/access.ts'
import { scratchEngine } from '../jobs/backups/scratch-server.ts'

/** @param setup the directives in force, of which the encodings matter */
export function storedContents(servers: readonly Access[], setup: Setup): Contents {
  sizeArenas(setup.number('maxmemory'))
  try {
    const shards = Map.groupBy(
      servers.filter(server => filesOf(server).length > 0),
      ({ node }) => node.shard,
    )
    const primaries = [...shards.values()].flatMap(shard =>
      shard.some(wasPrimary) ? shard.filter(wasPrimary) : shard,
    )
    const all = primaries.map(server => load(server, setup))
    const most = (field: keyof Contents) => Math.max(0, ...all.map(contents => contents[field]))
    return { bytes: most('bytes'), databases: most('databases') }
  } catch (error) {
    if (!(error instanceof AofError || error instanceof ManifestError || error instanceof Mistake))
      throw error
    return { bytes: Number.POSITIVE_INFINITY, databases: setup.number('databases') }
  }
}

function wasPrimary(server: Access): boolean {
  const nodes = readChecked(resolve(server.node.directory, 'nodes.conf'))
  return nodes?.text.includes('myself,master') ?? server.value('replicaof') === ''
}

function filesOf({ node, lines }: Access): string[] {
  const setup = new Setup().with(lines)
  const path = (...names: string[]) => resolve(node.directory, ...[setup.text('dir'), ...names].map(utf8))
  const manifest = path(setup.text('appenddirname'), `${setup.text('appendfilename')}.manifest`)
  if (setup.text('appendonly') === 'no' || !existsSync(manifest))
    return [path(setup.text('dbfilename'))].filter(existsSync)
  const parts = partsOf(parseManifest(readFileSync(manifest, 'latin1')))
  return parts.map(({ name }) => path(setup.text('appenddirname'), name))
}

function load(server: Access, setup: Setup): Contents {
  const names = setup
    .differences(new Setup())
    .filter(name => /^(databases$|(hash|list|z?set|stream|hll)-)/.test(name))
  const renamed = server.lines.filter(([name]) => name === 'rename-command').map(line => line.slice(1))
  const engine = scratchEngine(Object.fromEntries(names.map(name => [name, setup.text(name)])), renamed)
  for (const path of filesOf(server)) {
    using file = new OpenFile(path)
    const loader = new AofLoader(engine)
    for (const piece of file.pieces()) loader.push(withView(piece), 0, piece.length)
    loader.finish()
  }
  const databases = 1 + engine.server.keyspace.databases.findLastIndex(({ table }) => table.count > 0)
  const backlog = databases === 0 ? 0 : setup.number('repl-backlog-size')
  return { bytes: engine.server.countedMemory() + backlog, databases }
}
