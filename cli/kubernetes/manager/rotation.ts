/**
 * Takes a release to the password in its Secret. The state is always one step ahead of the processes, so a
 * pod that restarts at any moment takes all passwords that another may use:
 *
 * 1. The state lists the new password, and all processes take it.
 * 2. The state makes it the one in use. The binding Secret has it, and all processes log in with it.
 * 3. When the applications have had their time, the state lists no other, and the processes drop the old.
 */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { answers, type Member } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { operate } from '../../core/operation/operation.ts'
import { directiveOf } from '../../jobs/settings/everywhere.ts'
import { addPasswords, removePasswords, usePasswords } from '../../jobs/settings/rotation.ts'
import { releaseTarget } from '../access.ts'
import { nodeSecretOf, readCredentials } from '../pod.ts'
import type { State } from '../state/state.ts'
import type { Next } from './next-state.ts'
import { type PodsPlan, planForPods } from './password-plan.ts'
import type { ReleasePod } from './workloads.ts'

/** Between two looks for processes that have missed a step. */
const LOOK_EVERY_MS = 10_000

export class Rotation {
  private readonly env: NodeJS.ProcessEnv
  /** Each step that a run of a process has had. A sentinel connects anew at each, so none is repeated. */
  private readonly taken = new Set<string>()
  private lookedAt = 0

  constructor(env: NodeJS.ProcessEnv) {
    this.env = env
  }

  /** Null if there is nothing to do now. Rejects with a Mistake if a step has to wait. */
  async next(state: State, wanted: string, oldMs: number, pods: readonly ReleasePod[]): Promise<Next | null> {
    const { passwords = [state.password], since = null } = state.rotation ?? {}
    const stepTo = (changes: Partial<State>, step: string): Next => {
      this.lookedAt = 0
      return { state: { ...state, ...changes }, steps: [step], waits: null }
    }
    if (wanted !== passwords.at(-1)) {
      this.taken.clear()
      const rotation = { passwords: [...passwords.filter(each => each !== wanted), wanted], since: null }
      return stepTo({ rotation }, 'The Secret has a new password, and its rotation begins.')
    }
    if (state.rotation === null) return null
    const isDue = since === null || passwords.length === 1 || Date.now() >= since + oldMs
    if (!isDue && Date.now() - this.lookedAt < LOOK_EVERY_MS) return null
    const ofNodes = (password: string): string => nodeSecretOf({ ...readCredentials(this.env), password })
    const spareLogins = passwords.flatMap(password => [
      { user: '', password },
      { user: NODE_USER, password: ofNodes(password) },
    ])
    return operate({ ...releaseTarget(this.env), spareLogins }, { title: 'rotate-password' }, async op => {
      const plan = await planForPods(op, wanted, ofNodes(wanted))
      const own = { ...plan, processes: plan.processes.filter(({ session }) => plan.own.has(session.where)) }
      if (passwords.length === 1) {
        expectAll(plan, pods)
        await removePasswords(own)
        return stepTo({ rotation: null }, 'The old password is no longer valid.')
      }
      await this.once('add', plan, addPasswords)
      if (since === null) {
        const end = new Date(Date.now() + oldMs).toISOString()
        const step = `The new password is valid, and the old one until ${end}.`
        return stepTo({ password: wanted, rotation: { passwords, since: Date.now() } }, step)
      }
      // The other site logs in with what its own Secret has.
      await this.once('use', own, usePasswords)
      this.lookedAt = Date.now()
      if (!isDue) return null
      expectAll(plan, pods)
      for (const { isServer, session } of plan.processes) {
        if (isServer && (await directiveOf(session, 'masterauth')) !== ofNodes(wanted))
          throw new Mistake(`${session.where} still uses the old password. Change that site's Secret too.`)
      }
      return stepTo({ rotation: { passwords: [wanted], since } }, 'The time of the old password is over.')
    })
  }

  private async once(step: string, plan: PodsPlan, take: (plan: PodsPlan) => Promise<void>): Promise<void> {
    const infos = await Promise.all(plan.processes.map(({ session }) => session.info('server')))
    const keys = infos.map(({ runId }) => `${step} ${runId}`)
    const processes = plan.processes.filter((_, at) => !this.taken.has(keys[at]!))
    if (processes.length > 0) await take({ ...plan, processes })
    for (const key of keys) this.taken.add(key)
  }
}

/** The sentinels may remember a process that is no pod any more. A node of a cluster may have no name. */
function expectAll({ members, own }: PodsPlan, pods: readonly ReleasePod[]): void {
  const isPod = ({ host }: Member): boolean => pods.some(({ name }) => host.startsWith(`${name}.`))
  const isNeeded = (each: Member): boolean => !own.has(each.where) || isPod(each) || 'line' in each
  const absent = members.find(each => !answers(each) && isNeeded(each))
  if (absent !== undefined) throw new Mistake(`The old password stays until ${absent.where} answers.`)
}
