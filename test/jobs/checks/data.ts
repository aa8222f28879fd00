/* The rules about applications: they can write, each write is there once, and every server has their logins. */
import { storeIn } from '../../../shared/health/backups.ts'
import { demand } from '../../simulation/checkers/violation.ts'
import type { Member, Scene } from '../scene.ts'

/** Each writer whose host is not lost gets a new write to each of its lists confirmed. */
export async function checkWriters(scene: Scene, rule: string): Promise<void> {
  const writers = scene.writers.filter(({ isRetired, host }) => !isRetired && !scene.lost.has(host))
  // The first may have been under way.
  const goals = writers.map(({ confirmed, lists }) => confirmed.size + 1 + lists.length)
  await scene.until(rule, () => {
    for (const { complaint } of scene.writers) demand(complaint === null, 'writers', () => complaint)
    const late = writers.filter(({ confirmed }, at) => confirmed.size < goals[at])
    for (const writer of late) writer.wake()
    return late.length === 0
      ? null
      : `nothing is written to ${late.map(({ key, host }) => (host ? `${key} at ${host.name}` : key))}`
  })
}

export async function checkData(scene: Scene): Promise<void> {
  for (const [writer, key] of scene.writers.flatMap(each => each.lists.map(key => [each, key] as const))) {
    const due = new Set(writer.confirmed.keys().filter(number => writer.listOf(number) === key))
    const list = ((await scene.request('LRANGE', key, '0', '-1')) as string[]).map(Number)
    const present = new Set(list)
    demand(present.size === list.length, 'exactly once', () => `${key} has a write twice`)
    demand(due.isSubsetOf(present), 'exactly once', () => `${key} lacks ${[...due.difference(present)]}`)
    const isInOrder = list.filter(number => due.has(number)).join() === [...due].join()
    demand(isInOrder, 'exactly once', () => `${key} is out of order`)
  }
  for (const [key, value] of scene.strings) {
    const found = await scene.request('GET', key)
    demand(found === value, 'data', () => `${key} is ${found} instead of ${value}`)
  }
}

/** What a job has changed holds on every process that has it, also on those that came later. */
export async function checkSettings(scene: Scene): Promise<void> {
  for (const site of scene.sites) {
    for (const member of scene.members(site)) {
      demand(member.unit.isRunning, 'crash', () => `${member.address} has ended by itself`)
      await checkLogins(scene, member)
      if (member.unit.kind !== 'server') continue
      const told = await scene.info(member, 'memory', 'persistence', 'quorum')
      const info = { ...told, backup_location: storeIn(told.backup_location) }
      const mode = site === scene.active ? [['quorum_mode', scene.quorumWrites]] : []
      for (const [name, value] of [
        ...scene.settings,
        ...mode,
        ['backup_location', site.directives.get('backup-to')],
      ])
        demand(
          info[name] === value,
          'settings',
          () => `${member.address} has ${name} ${info[name]}, not ${value}`,
        )
    }
  }
}

async function checkLogins(scene: Scene, member: Member): Promise<void> {
  const valid = [
    ['default', scene.password],
    ['default', scene.formerPassword ?? scene.password],
    ...scene.users,
  ]
  const logins = [...valid, ...scene.revoked].filter(
    ([user]) => user === 'default' || member.unit.kind !== 'sentinel',
  )
  const replies = await scene.ask(member, ...logins.map(login => ['AUTH', ...login]))
  for (const [at, login] of logins.entries()) {
    const isRight = valid.includes(login) ? replies[at] === 'OK' : `${replies[at]}`.includes('WRONGPASS')
    demand(isRight, 'logins', () => `${member.address} answers AUTH ${login.join(' ')} with ${replies[at]}`)
  }
}
