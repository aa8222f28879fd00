/** Takes the history on the old servers' own disks along. A store needs nothing of the kind. */
import { isUnsharded } from '../../../server/backup/layout.ts'
import { LOCAL } from '../../../server/config/directives/backup.ts'
import { Session, textOf } from '../../core/connect/session.ts'
import { answers, type Server } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { catchUp } from '../backups/catch-up.ts'
import { ServerDisks } from '../backups/server-disks.ts'
import { hasSlots } from '../cluster/nodes.ts'
import type { Sides } from './sides.ts'

/** The folders of a history, and whether each has a further level. A snapshot comes after its parts. */
const FOLDERS = { facts: false, parts: true, log: true, snapshots: false, flushes: false, restores: false }

/** All nodes of one shard get it. A second run adds what they lack. */
export async function carryHistory(from: Operation, to: Operation, sides: Sides): Promise<void> {
  const { cluster, primary, site } = sides
  if (primary.info!.backup?.location !== LOCAL) return
  from.tell('Copying the history for an undo ...')
  await Session.with(primary.address, 'server', from.target, catchUp)
  const disksOf = (servers: readonly Server[], { target }: Operation): ServerDisks =>
    new ServerDisks(servers.map(({ address }) => ({ address, target })))
  using old = disksOf(site.servers.filter(answers), from)
  for (const node of cluster.shards.find(hasSlots)!.servers.filter(answers)) {
    using own = disksOf([node], to)
    await Session.with(node.address, 'server', to.target, async session => {
      session.patienceMs = to.target.patienceMs
      for await (const folder of foldersIn(old)) {
        const present = new Set((await own.list(folder)).map(({ name }) => name))
        for (const { name } of await old.list(folder))
          if (!present.has(name)) await put(session, folder + name, old)
      }
    })
  }
}

async function* foldersIn(store: ServerDisks): AsyncGenerator<string> {
  for (const history of await store.list('')) {
    for (const [name, isNested] of isUnsharded(history.name) ? Object.entries(FOLDERS) : []) {
      const folder = `${history.name}/${name}/`
      yield* isNested ? (await store.list(folder)).map(each => `${folder}${each.name}/`) : [folder]
    }
  }
}

/** An object may expire while the others are copied. */
async function put(session: Session, name: string, old: ServerDisks): Promise<void> {
  const bytes = await old.get(name).catch(error => (error.isUnreadable ? null : Promise.reject(error)))
  if (bytes === null) return
  const reply = await session.call('REPLCONF', 'BACKUP-PUT', name, 'DATA', Buffer.from(bytes))
  if (reply.kind === 'error' || textOf(reply) !== '0')
    throw new Mistake(`${session.where} answers ${textOf(reply)}.`)
}
