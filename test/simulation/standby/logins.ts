/* The secret with which the nodes of two sites log in, and the steps of `rotate-password` that change it. */
import type { Host } from '../world/host.ts'
import { Machine } from '../world/machine.ts'
import type { Side, TwoSites } from './two-sites.ts'

export interface Secrets {
  readonly used: string
  readonly accepted: readonly string[]
}

const RETRY_MS = 100
const TIMEOUT_MS = 1000

const rulesOf = ({ accepted }: Secrets): string => accepted.map(each => `>${each}`).join(' ')

/** The clients need no password, so it is their rights that keep out a node with a wrong one. */
export function loginLines(host: Host, secrets: Secrets): string[] {
  if (!(host instanceof Machine))
    return ['sentinel auth-user m holdfast-node', `sentinel auth-pass m ${secrets.used}`]
  return [
    'user default on nopass ~* &* +@all -replconf -psync',
    `user holdfast-node on ${rulesOf(secrets)} ~* &* +@all`,
    'masteruser holdfast-node',
    `masterauth ${secrets.used}`,
  ]
}

export class Rotation {
  /** What it waits for; null if none is under way. */
  work: string | null = null
  private readonly sites: TwoSites

  constructor(sites: TwoSites) {
    this.sites = sites
  }

  begin(sides: Side[], secret: string): void {
    const { used } = sides[0]!.secrets
    const accepted = [used, secret]
    const steps = [
      { used, accepted },
      { used: secret, accepted },
      { used: secret, accepted: [secret] },
    ]
    this.take(sides, steps, new Set())
  }

  /** Each step is saved everywhere before the next. A new disk begins with the present one. */
  private take(sides: Side[], steps: Secrets[], done: Set<Host>): void {
    const { sites } = this
    const [step, ...later] = steps
    this.work = null
    if (step === undefined) return sites.world.note('*', 'the password is changed')
    for (const side of sides) side.secrets = step
    const host = sides.flatMap(side => [...side.servers, ...side.sentinels]).find(each => !done.has(each))
    if (host === undefined) return this.take(sides, later, new Set())
    this.work = `${host.host} lacks the new password`
    const user = `ACL SETUSER holdfast-node resetpass ${rulesOf(step)}`
    const lines =
      host instanceof Machine
        ? [user, `CONFIG SET masterauth ${step.used}`, 'CONFIG REWRITE']
        : [`SENTINEL SET m auth-pass ${step.used}`, 'SENTINEL FLUSHCONFIG']
    sites.commands(host, lines, TIMEOUT_MS, replies => {
      if (lines.every((_, at) => replies[at] === '+OK')) done.add(host)
      sites.world.time.after(done.has(host) ? 0 : RETRY_MS, () => this.take(sides, steps, done))
    })
  }
}
