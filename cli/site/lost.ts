/** `holdfast site lost`: prints the writes that a forced promotion has lost, or replays them. */
import { upperCase } from '../../shared/bytes/ascii.ts'
import { Mistake } from '../mistake.ts'
import { locate } from '../tools/connect/locate.ts'
import { Session } from '../tools/connect/session.ts'
import { readCertainTarget } from '../tools/connect/target.ts'
import { attempt, exitCodes } from '../tools/failure.ts'
import type { TargetFlags } from '../tools/flags.ts'
import { openInput } from '../tools/input-file.ts'
import { count, print, warnOnInterrupt, writeOut } from '../tools/output.ts'
import type { OpenFile } from '../tools/rdb-file.ts'
import { lineOf, requestsOf, titleOf, writesOf } from './lost-file.ts'
import { Replay } from './lost-replay.ts'

interface LostFlags extends TargetFlags {
  readonly replay?: boolean
  readonly skip?: string
  readonly force?: boolean
}

/** These would undo much of what has happened since, or lock clients out. */
const SWEEPING = /^(FLUSHALL|FLUSHDB|SWAPDB|FT\.DROPINDEX|ACL|CONFIG|FUNCTION (FLUSH|RESTORE)) /i
const AGAIN = 'Repeat the command to continue; no write is applied twice.'
const TEXT_BYTES = 64 * 1024

export async function lost(path: string, flags: LostFlags): Promise<number> {
  if (!flags.replay && (flags.force || flags.skip !== undefined))
    throw new Mistake('--skip and --force need --replay.')
  using file = await openInput(path)
  const title = titleOf(file)
  if (flags.replay) return await replay(file, title, flags)
  let text = ''
  try {
    for (const request of requestsOf(file)) {
      text += `${lineOf(request)}\n`
      if (text.length < TEXT_BYTES) continue
      await writeOut(text)
      text = ''
    }
  } finally {
    await writeOut(text)
  }
  return exitCodes.ok
}

/** Reads the whole file before anything is changed. */
function check(file: OpenFile, skips: ReadonlySet<string>, { force }: LostFlags): void {
  const sweeping = new Set<string>()
  const unused = new Set(skips)
  for (const { request } of writesOf(file)) {
    const [name, first = ''] = request
    unused.delete(name)
    if (!skips.has(name) && SWEEPING.test(`${name} ${first} `)) sweeping.add(name)
  }
  if (unused.size > 0)
    throw new Mistake(`Nothing was changed: the file has no ${[...unused].join(' or ')} to skip.`)
  if (force || sweeping.size === 0) return
  throw new Mistake(
    `Nothing was changed: the file has ${[...sweeping].join(', ')}, which would affect more than single ` +
      `keys. Leave that out with --skip ${[...skips, ...sweeping].join(',')}, or replay it with --force.`,
  )
}

async function replay(file: OpenFile, title: string, flags: LostFlags): Promise<number> {
  const skips = new Set(upperCase(flags.skip ?? '').match(/[^, ]+/g))
  check(file, skips, flags)
  const target = readCertainTarget(undefined, flags, 'server')
  return Session.with((await locate(target)).address, 'server', target, async session => {
    session.limitPatience(target.patienceMs)
    const replay = new Replay(session, title, skips)
    warnOnInterrupt(`Interrupted. ${AGAIN}`)
    const failure = await attempt(replay.run(writesOf(file)))
    const { applied, earlier, failed, skipped } = replay.counts
    if (failure instanceof Mistake) {
      if (applied + failed === 0 && session.isOpen) throw failure
      throw new Mistake(`${failure.message} ${AGAIN}`)
    }
    const others = Object.entries({ failed, skipped, 'tried or skipped by an earlier run': earlier })
      .filter(([, n]) => n > 0)
      .map(([fate, n]) => `; ${count(n, fate, fate)}`)
    print(`Replayed ${count(applied, 'write')} on ${session.where}${others.join('')}.`)
    return failed > 0 ? exitCodes.problems : exitCodes.ok
  })
}
