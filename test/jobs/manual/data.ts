/* The jobs on data: "backup", "restore" and "verify" in docs/cli.md, and docs/backups.md. */
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { demand } from '../../simulation/checkers/violation.ts'
import { commandsIn, type Operator } from '../operator.ts'
import type { Scene } from '../scene.ts'
import { enableBackups } from './settings.ts'

/** Writes a key that must be there from now on. */
async function newKey(scene: Scene): Promise<string> {
  const key = scene.newName('cart')
  await scene.request('SET', key, 'right')
  scene.strings.set(key, 'right')
  return key
}

export async function restoreFile(scene: Scene, operator: Operator): Promise<void> {
  const file = join(scene.bed.directory, `${scene.newName('backup')}.rdb`)
  const flag = scene.random.pick(['--replace', '--merge'])
  const key = await newKey(scene)
  await scene.withoutWriters(async () => {
    await operator.run(operator.at(scene.active, 'backups', 'save', file))
    await scene.request('SET', key, 'wrong')
    const later = await newKey(scene)
    await operator.overcome(operator.at(scene.active, 'restore', file), flag)
    if (flag === '--replace') scene.strings.set(later, null)
  })
}

/** A cluster has a file for each shard. */
export async function restoreShards(scene: Scene, operator: Operator): Promise<void> {
  const directory = join(scene.bed.directory, scene.newName('backup'))
  const key = await newKey(scene)
  mkdirSync(directory)
  await scene.withoutWriters(async () => {
    await operator.run(operator.at(scene.active, 'backups', 'save', join(directory, 'all.rdb')))
    await scene.request('SET', key, 'wrong')
    for (const file of readdirSync(directory).sort())
      await operator.change(operator.at(scene.active, 'restore', join(directory, file), '--merge'))
  })
}

async function needBackups(scene: Scene, operator: Operator): Promise<void> {
  if (!scene.active.directives.has('backup-to')) await enableBackups(scene, operator, scene.active)
  await scene.until('job', async () => {
    const info = await scene.info(await scene.primary(), 'persistence')
    return Number(info.backup_restorable_time_ms) > 0 ? null : 'the backups have no moment'
  })
}

/** One key comes back from the backups, while the applications write. */
export async function restoreMoment(scene: Scene, operator: Operator): Promise<void> {
  await needBackups(scene, operator)
  const key = await newKey(scene)
  await scene.bed.sleep(1000)
  const moment = new Date(scene.bed.nowMs()).toISOString()
  await scene.bed.sleep(1000)
  await scene.request('SET', key, 'wrong')
  await operator.change(operator.at(scene.active, 'restore', '--at', moment, '--match', key))
  await operator.run(operator.at(scene.active, 'backups', 'verify'))
}

/** By the command that the journal has for it. Where nobody can flush, a key is overwritten instead. */
export async function undoFlush(scene: Scene, operator: Operator): Promise<void> {
  if (scene.renamed.includes('FLUSHALL')) return restoreMoment(scene, operator)
  await needBackups(scene, operator)
  await newKey(scene)
  await scene.withoutWriters(async () => {
    await scene.request('FLUSHALL')
    await newKey(scene)
    const undo = commandsIn(await operator.run(operator.at(scene.active, 'events', '--kind', 'flush'))).at(-1)
    demand(undo !== undefined, 'job', () => 'the journal has no command that undoes the flush')
    await operator.change(undo)
  })
}

export async function verify(scene: Scene, operator: Operator): Promise<void> {
  await operator.change(operator.at(scene.active, 'verify'))
}
