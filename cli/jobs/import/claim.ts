/** One import at a time writes to a target: a forgotten one would undo what applications write later. */
import { randomUUID } from 'node:crypto'
import { errorIn } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { warn } from '../../core/output/output.ts'
import { Disturbed, type Side } from './side.ts'

/** Going on would destroy data, so the user is not told to repeat the command. */
export class Unsafe extends Mistake {}

const PREFIX = 'holdfast-importing-'
const NAME = PREFIX + randomUUID()

/** The claim is the name of a connection, so it ends with the process. Of two at once, one sees the other. */
export async function claim(target: Side): Promise<void> {
  await target.askAll('CLIENT', 'SETNAME', NAME)
  const lists = await target.askAll('CLIENT', 'LIST')
  if (lists.some(list => typeof list !== 'string'))
    warn('The target refuses CLIENT LIST; make sure that no other import writes to it.')
  const clients = lists.join('\n').split('\n')
  const other = clients.find(line => line.includes(` name=${PREFIX}`) && !line.includes(NAME))
  if (other !== undefined)
    throw new Unsafe(`Another import writes to the target (${other.split(' ', 2).join(' ')}); end it first.`)
}

/** From here on a Holdfast refuses other writers, for as long as this process stays connected. */
export async function lockOut(target: Side): Promise<boolean> {
  const replies = await target.askAll('REPLCONF', 'RESTORE-LOCK', '')
  const delay = replies.map(errorIn).find(error => error?.startsWith('TRYAGAIN'))
  if (delay) throw new Disturbed(sentence(`The target is not ready: ${delay}`))
  return replies.every(reply => reply === 'OK')
}

/** @param id null if nothing was announced */
export async function expectAnnounced(target: Side, id: string | null): Promise<void> {
  if (id === null) return
  const records = await target.askAll('REPLCONF', 'RESTORE-PENDING', '')
  if (!records.some(record => String(record).split(' ')[1] === id))
    throw new Unsafe(
      'The target no longer knows of this import: another one or a restore has taken over, or the target ' +
        'has lost data. It may be in use, so this import stops.',
    )
}
