/*
 * Quorum writes in `holdfast up`. The mode of an existing directory is changed on the running servers, like
 * that of any deployment, because their state files count for more than their configuration.
 */

import { Mistake } from '../mistake.ts'
import { warn } from '../tools/output.ts'
import { explainLock } from './logins.ts'
import type { Supervisor } from './supervisor.ts'
import { commandFor, type Settings, setting, type Words } from './wording.ts'

interface Wishes {
  readonly quorumWrites?: string | undefined
  readonly acceptLoss?: boolean
  /** The servers are meant to come back without their keys, so that is no loss to ask or tell about. */
  readonly startsEmpty: boolean
  readonly standbyOf?: string
}

/** @throws Mistake if the appliance does not become healthy in the mode that is wished */
export async function startInMode(
  supervisor: Supervisor,
  wishes: Wishes,
  settings: Settings,
  words: Words,
): Promise<void> {
  const mode = wishes.quorumWrites
  const acceptsLoss = wishes.acceptLoss === true || wishes.startsEmpty
  let whyNot = await supervisor.start(acceptsLoss)
  if (supervisor.locked) throw new Mistake(explainLock(supervisor.locked, settings, words))
  if (supervisor.halted) {
    if (!acceptsLoss) throw new Mistake(explainHalt(settings, words))
    await supervisor.observer.acceptLoss(wishes.startsEmpty ? () => {} : warn)
    whyNot = await supervisor.settle()
  }
  if (whyNot === undefined && mode !== undefined && mode !== supervisor.mode) {
    if (supervisor.takesWrites) await supervisor.observer.switchMode(mode)
    else console.log(`${setting(words, 'quorumWrites', mode)} has no effect, since this site is not active.`)
    whyNot = await supervisor.settle()
  }
  whyNot ??= await supervisor.adopt()
  if (wishes.standbyOf !== undefined) whyNot ??= await supervisor.becomeStandby(wishes.standbyOf)
  if (whyNot !== undefined) throw new Mistake(whyNot)
}

function explainHalt(settings: Settings, words: Words): string {
  return [
    'The servers may have lost acknowledged writes, so they take no new ones. That happens when the machine',
    'goes down while the appliance runs (about the last second may be missing), or when files are removed.',
    'If a server\'s log says "Damage found", it lacks all that follows the damage, which may be everything.',
    'Backups can be restored after the next step.',
    'Nothing was changed. To go on with the latest data that is left:',
    '',
    `  ${commandFor(words, 'up', settings)} ${words.acceptLoss}`,
    '',
    `With ${setting(words, 'quorumWrites', 'fsync')} writes wait for the disk, and outlast a power failure.`,
  ].join('\n')
}

export function describeMode(mode: string, words: Words): string {
  const flag = (other: string) => setting(words, 'quorumWrites', other)
  if (mode === 'no') return `A failover may lose the last writes; with ${flag('receipt')} it loses none.`
  if (mode === 'optional') return 'A failover loses no write of a connection that has sent CLIENT QUORUM ON.'
  return `Quorum writes (${mode}): a failover loses no acknowledged write. ${flag('no')} turns them off.`
}
