/** `holdfast site lost`: prints the writes that a forced promotion has lost, or replays them. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { Session } from '../../core/connect/session.ts'
import { readCertainTarget } from '../../core/connect/target.ts'
import { Pipeline } from '../../core/connect/values.ts'
import { locate } from '../../core/deployment/locate.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { openInput } from '../../core/files/input-file.ts'
import type { OpenFile } from '../../core/files/rdb-file.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { count, print, warn, warnOnInterrupt, writeOut } from '../../core/output/output.ts'
import { lineOf, type Request, requestsOf, titleOf, type Write, writesOf } from './lost-file.ts'
import { isFlush } from './lost-groups.ts'
import { Replay } from './lost-replay.ts'

interface LostFlags extends TargetFlags {
  readonly replay?: boolean
  readonly skip?: string
  readonly force?: boolean
  readonly overwrite?: readonly string[]
  readonly split?: boolean
  readonly startOver?: boolean
  readonly dryRun?: boolean
}

/** These would undo much of what has happened since, or lock clients out. */
const SWEEPING = /^(FLUSHALL|FLUSHDB|SWAPDB|FT\.DROPINDEX|ACL|CONFIG|FUNCTION (FLUSH|RESTORE)) /i
const AGAIN = 'Repeat the command to continue; no write is applied twice.'
const TEXT_BYTES = 64 * 1024

export async function lost(path: string, flags: LostFlags): Promise<number> {
  if (
    !flags.replay &&
    (flags.force ?? flags.skip ?? flags.overwrite ?? flags.split ?? flags.startOver ?? flags.dryRun) !==
      undefined
  )
    throw new Mistake('--overwrite, --split, --start-over, --dry-run, --skip and --force need --replay.')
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

function check(writes: readonly Write[], skips: ReadonlySet<string>, { force, overwrite }: LostFlags): void {
  const sweeping = new Set<string>()
  const unused = new Set(skips)
  for (const { request } of writes) {
    const [name, first = ''] = request
    unused.delete(name)
    if (!skips.has(name) && SWEEPING.test(`${name} ${first} `)) sweeping.add(name)
  }
  if (unused.size > 0)
    throw new Mistake(`Nothing was changed: the file has no ${[...unused].join(' or ')} to skip.`)
  // A flush would also delete the keys that have changed since.
  const flushes = writes.some(write => isFlush(write) && !skips.has(write.request[0]))
  if (sweeping.size === 0 || (force && (!flushes || overwrite?.includes('*')))) return
  const consent = flushes ? "--force --overwrite '*'" : '--force'
  throw new Mistake(
    `Nothing was changed: the file has ${[...sweeping].join(', ')}, which would affect more than single ` +
      `keys. Leave that out with --skip ${[...skips, ...sweeping].join(',')}, or replay it with ${consent}.`,
  )
}

async function replay(file: OpenFile, title: string, flags: LostFlags): Promise<number> {
  const skips = new Set(upperCase(flags.skip ?? '').match(/[^, ]+/g))
  const writes = writesOf(file)
  check(writes, skips, flags)
  const target = readCertainTarget(undefined, flags, 'server')
  return Session.with((await locate(target)).address, 'server', target, async session => {
    session.limitPatience(target.patienceMs)
    const exchange = (requests: readonly Request[]) =>
      session.exchange(requests.reduce((all, each) => all.add(each), new Pipeline()))
    const replay = new Replay({ where: session.where, exchange }, title, { ...flags, skips, print, warn })
    warnOnInterrupt(`Interrupted. ${AGAIN}`)
    const failure = await attempt(replay.run(writes))
    const { applied, earlier, failed, held, skipped } = replay.counts
    if (failure instanceof Mistake) {
      if (applied + failed === 0 && session.isOpen) throw failure
      throw new Mistake(`${failure.message} ${AGAIN}`)
    }
    const others = Object.entries({
      'held back': held,
      failed,
      skipped,
      'tried or skipped by an earlier run': earlier,
    })
      .filter(([, n]) => n > 0)
      .map(([fate, n]) => `; ${count(n, fate, fate)}`)
    const verb = flags.dryRun ? 'Would replay' : 'Replayed'
    print(`${verb} ${count(applied, 'write')} on ${session.where}${others.join('')}.`)
    if (held > 0)
      print('To apply those on top of the present values, name their keys with --overwrite <pattern>.')
    return failed + held > 0 ? exitCodes.problems : exitCodes.ok
  })
}
